"""The ten bugs. README.md says how they were chosen and what counts as finding each one."""
# mypy: disable-error-code="import-not-found"

from dataclasses import dataclass
from pathlib import Path

from installers import Cache, Client, GoModule, Library, Npm, PyPI, Shipped
from judge import Pattern
from table import Bug


@dataclass(frozen=True)
class Entry:
    name: str
    library: Library
    buggy: str
    control: str | None
    report: str
    server: str
    rules: tuple[str, ...]  # a failed case must break at least one
    options: tuple[str, ...] = ()

    @property
    def row(self) -> Bug:
        controls = (self.control,) if self.control else ()
        patterns = tuple(Pattern("*", rule) for rule in self.rules)
        return Bug(
            self.name, self.library, (self.buggy,), controls, self.report, self.server, patterns,
            self.options,
        )


def adapter(name: str) -> str:
    return str(Path(__file__).resolve().parent / "adapters" / name)


class GoPglock:
    """The fix changed the module's path and its API, so the control uses the shipped adapter."""

    def install(self, version: str, cache: Cache) -> Client:
        if version.startswith("2."):
            module = GoModule("github.com/allisson/go-pglock/v2", adapter("go_pglock"))
            return module.install(version, cache)
        return Shipped("go_pglock").install(version, cache)


ENTRIES = (
    Entry(
        "python-redis-lock",
        PyPI("python-redis-lock", adapter("python_redis_lock.py"), ("redis==2.10.6",), "3.7"),
        "2.3.0", "3.0.0", "ionelmc/python-redis-lock#35", "redis", ("early-refusal", "wake-up"),
    ),
    Entry(
        "aioredlock",
        PyPI(
            "aioredlock", adapter("aioredlock_lock.py"), ("aioredis==1.3.1", "attrs==18.2.0"),
            "3.7",
        ),
        "0.2.1", "0.3.0", "joanvila/aioredlock#43", "redis",
        ("recovery", "early-refusal", "leftover"),
    ),
    Entry(
        "python-etcd3",
        PyPI(
            "etcd3", adapter("etcd3_lock.py"),
            ("grpcio==1.62.3", "protobuf==3.20.3", "tenacity==6.1.0"), "3.7",
        ),
        "0.12.0", None, "kragniz/python-etcd3#1107", "etcd", ("wake-up",),
    ),
    Entry(
        "tooz", PyPI("tooz", adapter("tooz_lock.py"), ("redis==3.5.3",), "3.7"),
        "2.0.0", "2.1.0", "openstack/tooz@20bda6e", "redis", ("leftover", "wake-up"),
    ),
    Entry(
        "redis-py", PyPI("redis", adapter("redis_py_lock.py"), python="3.7"),
        "2.10.6", "3.0.0", "redis/redis-py#554", "redis", ("leftover",),
    ),
    Entry(
        "sherlock", PyPI("sherlock", adapter("sherlock_lock.py"), ("redis==2.10.6",), "3.7"),
        "0.3.2", "0.4.0", "py-sherlock/sherlock#60", "redis", ("timeout",),
    ),
    Entry(
        "redis-semaphore", Npm("redis-semaphore", "redis_semaphore.js", ("ioredis@5.9.2",)),
        "5.3.0", "5.3.1", "swarthy/redis-semaphore#177", "redis", ("renewal", "exclusion"),
    ),
    Entry(
        "node-redlock", Shipped("node_redlock"),
        "5.0.0-beta.1", "5.0.0-beta.2", "mike-marcacci/node-redlock#149", "redis",
        ("early-refusal", "wake-up"),
    ),
    Entry(
        "go-pglock", GoPglock(),
        "2.0.1", "3.0.0", "allisson/go-pglock#9", "postgres", ("release", "leftover"),
    ),
    Entry(
        "curator", Shipped("curator"),
        "4.0.1", "5.9.0", "apache/curator#1015", "zookeeper", ("wake-up", "timeout", "recovery"),
        ("kind=semaphore_mutex",),
    ),
)
