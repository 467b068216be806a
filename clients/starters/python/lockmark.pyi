# The types of lockmark's helper library, for editors and type checkers.
# lockmark provides the library itself when it runs an adapter.
# ruff: noqa: ANN401, N818, RUF100
import threading
from typing import Any, NoReturn

class Refused(Exception):
    why: str
    def __init__(self, why: str) -> None: ...

class Setup:
    url: str
    scheme: str
    hosts: list[str]
    host: str
    port: int
    user: str
    password: str
    path: str
    sentinel_user: str
    sentinel_password: str
    tls: bool
    tls_verify: bool
    tls_ca: str
    tls_names: dict[str, str]
    nat: dict[str, str]
    options: dict[str, str]
    run: str
    prefix: str
    instance: str
    clients: int
    lease: float
    session_timeout: float
    connect_timeout: float
    features: set[str]
    version: str
    label: str
    fixed_lease: float | None
    def alive(self, alive: bool) -> None: ...

class Call:
    key: str
    name: str
    client: int
    shared: bool
    lease: float
    wait: float
    grace: float
    cancelled: threading.Event
    handle: Any
    token: int | None
    valid: float | None
    def lost(self) -> None: ...

class Adapter:
    not_held: type[BaseException] | tuple[type[BaseException], ...]
    def connect(self, setup: Setup) -> object: ...
    def acquire(self, call: Call) -> object: ...
    def release(self, handle: Any, call: Call) -> object: ...
    def hold(self, call: Call) -> object: ...
    def renew(self, handle: Any, call: Call) -> object: ...
    def wipe(self, names: list[str]) -> object: ...
    def close(self) -> object: ...

def run(adapter: Adapter) -> NoReturn: ...
