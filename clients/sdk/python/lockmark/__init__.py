"""Connect a lock client to lockmark: subclass Adapter and pass an instance to run().

Importing this package redirects standard output to standard error, because the protocol needs
standard output for itself. See docs/reference/adapter-helpers.md.
"""

from __future__ import annotations

import json
import os
import sys
from typing import NoReturn

from ._api import Adapter, Call, Refused, Setup
from ._errors import Errors
from ._session import Session

__all__ = ["Adapter", "Call", "Refused", "Setup", "run"]

for _public in (Adapter, Call, Refused, Setup):
    _public.__module__ = __name__


def run(adapter: Adapter) -> NoReturn:
    """Serve lockmark's requests until it closes the adapter, then exit the process."""
    line = sys.stdin.buffer.readline()
    if not line:
        os._exit(0)
    hello = json.loads(line)
    setup = Setup(hello)
    errors = Errors(adapter, setup, sys._getframe(1).f_code.co_filename)
    try:
        session = Session(adapter, setup, errors)
        if session.is_async:
            from ._tasks import serve
        else:
            from ._threads import serve
        serve(session)
    except Exception as error:
        errors.abort(error)
    os._exit(0)
