"""The backends that generic tests iterate over. The list is that of drivers/backends.hpp."""
import re
from pathlib import Path

_LIST = Path(__file__).resolve().parents[2] / "drivers/backends.hpp"
# Each name is also a URL scheme, and the local topology with one server.
BACKENDS = tuple(re.findall(r"(\w+)::backend_description", _LIST.read_text()))
assert BACKENDS, f"{_LIST} lists no backend"


def per_backend(**entries):
    """Returns a test's data for each backend as a dict, and fails unless it has all of them."""
    missing = [name for name in BACKENDS if name not in entries]
    assert not missing, f"add an entry for {', '.join(missing)} to this table"
    unknown = [name for name in entries if name not in BACKENDS]
    assert not unknown, f"{_LIST} does not list {', '.join(unknown)}"
    return entries
