"""Takes over standard output, and writes the protocol's messages to it."""

from __future__ import annotations

import json
import os
import sys
import threading
from typing import Any

_encode = json.JSONEncoder(check_circular=False, separators=(",", ":")).encode
_writing = threading.Lock()
_replies = os.fdopen(os.dup(1), "wb")
os.dup2(2, 1)
sys.stdout = sys.stderr


def send(message: dict[str, Any]) -> None:
    line = _encode(message).encode() + b"\n"
    with _writing:
        try:
            _replies.write(line)
            _replies.flush()
        except BrokenPipeError:
            os._exit(0)
