"""The published bugs, and the clients that an audit could wrongly fail."""

from dataclasses import dataclass

from installers import HERE, GoModule, Library, Maven, Npm, PyPI, Shipped
from judge import NOTE, Pattern


@dataclass(frozen=True)
class Bug:
    """For each pattern, a matching case must break the rule on every buggy release."""

    name: str
    library: Library
    buggy: tuple[str, ...]
    controls: tuple[str, ...]
    report: str
    server: str
    patterns: tuple[Pattern, ...]
    options: tuple[str, ...] = ()

    @property
    def versions(self) -> tuple[str, ...]:
        return (*self.buggy, *self.controls)


@dataclass(frozen=True)
class FalseAlarm:
    """For each pattern, no matching case may break the rule."""

    name: str
    library: Library
    versions: tuple[str, ...]
    server: str
    patterns: tuple[Pattern, ...]
    options: tuple[str, ...] = ()


Row = Bug | FalseAlarm

MYSQL_POOL = ("com.zaxxer:HikariCP:6.3.3", "org.mariadb.jdbc:mariadb-java-client:3.5.11")
PGLOCK = GoModule("cirello.io/pglock", "pglock", also=("github.com/jackc/pgx/v5@v5.7.1",))
REDIS_SEMAPHORE = Npm("redis-semaphore", "redis_semaphore.js", also=("ioredis@5.9.2",))
SPRING_JDBC = Maven(
    "org.springframework.integration:spring-integration-jdbc", "SpringJdbcLock.java",
    also=MYSQL_POOL,
)

BUGS = (
    Bug(
        "sherlock", PyPI("sherlock", "sherlock_lock.py", also=("redis==4.6.0",)),
        buggy=("0.4.0",), controls=("0.4.1",), report="py-sherlock/sherlock#66",
        server="redis", patterns=(Pattern("renew.keeps", "renewal"),),
    ),
    Bug(
        "node-redlock", Shipped("node_redlock"),
        buggy=("5.0.0-beta.2",), controls=("4.2.0",), report="mike-marcacci/node-redlock#296",
        server="redis", patterns=(Pattern("validity.after-wait", "validity"),),
    ),
    Bug(
        "go-zero", GoModule("github.com/zeromicro/go-zero", "go_zero"),
        buggy=("1.3.1",), controls=("1.3.2",), report="zeromicro/go-zero#1704",
        server="redis", patterns=(Pattern("renew.extends", "renewal"),),
    ),
    Bug(
        "walrus", PyPI("walrus", "walrus_lock.py", also=("redis==3.5.3",), python="3.7"),
        buggy=("0.8.0",), controls=("0.8.1",), report="coleifer/walrus#110",
        server="redis", patterns=(Pattern("holder.killed", "wake-up"),),
    ),
    Bug(
        "redis-py", PyPI("redis", "redis_py_lock.py", python="3.7"),
        buggy=("2.10.1",), controls=("2.10.2",), report="redis/redis-py#498",
        server="redis", patterns=(Pattern("timeout.kept", "timeout"),),
    ),
    Bug(
        "python-redis-lock",
        PyPI("python-redis-lock", "python_redis_lock.py", also=("redis==4.6.0",)),
        buggy=("3.3.1",), controls=("3.4.0",), report="ionelmc/python-redis-lock#71",
        server="redis", patterns=(Pattern("wait.race.*", "wake-up"),),
    ),
    Bug(
        "redisson-replicated", Shipped("redisson"), options=(f"config={HERE / 'redisson.yaml'}",),
        buggy=("3.52.0", "4.7.0"), controls=(), report="redisson/redisson#7367",
        server="redis", patterns=(Pattern("acquire.late-reply.*", "leftover"),),
    ),
    Bug(
        "redisson-watchdog", Shipped("redisson"), options=("watchdog=true",),
        buggy=("3.16.2", "3.52.0", "4.7.0"), controls=("3.16.3",), report="redisson/redisson#2714",
        server="redis", patterns=(Pattern("acquire.cancel.*", "leftover"),),
    ),
    Bug(
        "spring", Shipped("spring"),
        buggy=("6.1.2",), controls=("6.1.3",), report="spring-projects/spring-integration#8699",
        server="redis", patterns=(Pattern("release.delayed-reply.*", "harm"),),
    ),
    Bug(
        "redsync", Shipped("redsync"),
        buggy=("4.0.3",), controls=("4.0.4",), report="go-redsync/redsync#61", server="redis",
        patterns=(
            Pattern("renew.after-takeover", "renewal"),
            Pattern("release.after-takeover", "release"),
        ),
    ),
    Bug(
        "etcd", Shipped("etcd"),
        buggy=("3.4.3",), controls=("3.5.9",), report="etcd-io/etcd#11456",
        server="etcd", patterns=(Pattern("wait.delayed-reply.*", "exclusion"),),
    ),
    Bug(
        "go-zookeeper", Shipped("go_zookeeper", has_lock_name=False),
        buggy=("1.0.4",), controls=(), report="samuel/go-zookeeper#229",
        server="zookeeper", patterns=(Pattern("acquire.reset.*", "leftover"),),
    ),
    Bug(
        "redis-py-asyncio", PyPI("redis", "redis_py_async_lock.py"),
        buggy=("7.1.0",), controls=("7.2.0",), report="redis/redis-py#3847",
        server="redis", patterns=(Pattern("release.cancel.*", "leftover"),),
    ),
    Bug(
        "kazoo", PyPI("kazoo", "kazoo_read_write_lock.py", also=("six==1.16.0",)),
        buggy=("2.8.0",), controls=("2.9.0",), report="python-zk/kazoo#649",
        server="zookeeper", patterns=(Pattern("shared.queue", "wake-up"),),
    ),
    Bug(
        "go-mysql-lock", GoModule("github.com/sanketplus/go-mysql-lock", "go_mysql_lock"),
        buggy=("0.0.6",), controls=("0.0.7",), report="sanketplus/go-mysql-lock#9",
        server="mysql", patterns=(Pattern("leak.refusals", "leak"),),
    ),
    Bug(
        "pglock", PGLOCK,
        buggy=("1.12.0",), controls=("1.13.0",), report="cirello-io/pglock#40",
        # The fix repeats a heartbeat only after a serialization failure, which the COMMIT gets.
        server="postgres", patterns=(Pattern("renew.error-reply.5", "false-loss"),),
    ),
    Bug(
        "redis-semaphore", REDIS_SEMAPHORE,
        buggy=("5.5.0",), controls=("5.5.1",), report="swarthy/redis-semaphore#206",
        server="redis", patterns=(Pattern("watchdog.overlaps-release", "false-loss"),),
    ),
    Bug(
        "redisson-outage", Maven("org.redisson:redisson", "RedissonWatchdog.java"),
        buggy=("3.13.6",), controls=("3.14.0",), report="redisson/redisson#3194",
        server="redis", patterns=(Pattern("watchdog.after-outage", "exclusion"),),
    ),
    Bug(
        "spring-waiters",
        Maven(
            "org.springframework.integration:spring-integration-redis", "SpringRedisLock.java",
            also=("io.lettuce:lettuce-core:6.1.6.RELEASE",),
        ),
        buggy=("5.5.7",), controls=("5.5.8",), report="spring-projects/spring-integration#3700",
        server="redis", patterns=(Pattern("waiter.competes", "early-refusal"),),
    ),
    Bug(
        "spring-jdbc", SPRING_JDBC,
        buggy=("6.3.4",), controls=("6.4.0",), report="spring-projects/spring-integration#9292",
        server="mysql", patterns=(Pattern("release.after-takeover", "release"),),
    ),
    Bug(
        "tooz", PyPI("tooz", "tooz_lock.py", also=("PyMySQL==1.1.1",)),
        buggy=("9.0.0",), controls=("9.0.1",), report="Launchpad 2162085",
        server="mysql", patterns=(Pattern("waiter.competes", "error"),),
    ),
    Bug(
        "pals",
        PyPI("pals", "pals_lock.py", also=("SQLAlchemy==2.0.36", "psycopg2-binary==2.9.10")),
        buggy=("0.3.4",), controls=("0.3.5",), report="level12/pals#40",
        server="postgres", patterns=(Pattern("generated.threads.*", "error"),),
    ),
    Bug(
        "redisson-fair", Shipped("redisson"), options=("kind=fair",),
        buggy=("4.6.1",), controls=("4.7.0",), report="redisson/redisson#7223",
        server="redis", patterns=(Pattern("wait.late-reply.3", "leftover"),),
    ),
    Bug(
        "spring-zookeeper",
        Maven(
            "org.springframework.integration:spring-integration-zookeeper",
            "SpringZookeeperLock.java",
        ),
        buggy=("4.3.1.RELEASE",), controls=("4.3.2.RELEASE",),
        report="spring-projects/spring-integration#1863",
        # The fix limits the time of the first request only.
        server="zookeeper", patterns=(Pattern("acquire.outage.1", NOTE),),
    ),
    Bug(
        "aiozk", PyPI("aiozk", "aiozk_lock.py", python="3.7"),
        buggy=("0.20.0",), controls=("0.21.0",), report="micro-fan/aiozk#48",
        server="zookeeper", patterns=(Pattern("acquire.close.*", "leftover"),),
    ),
    Bug(
        "spring-jdbc-retry",
        Maven(SPRING_JDBC.artifact, "Spring5JdbcLock.java", also=MYSQL_POOL),
        buggy=("5.4.2",), controls=("5.4.3",), report="spring-projects/spring-integration#3445",
        server="mysql",
        patterns=(
            Pattern("release.error-1205.*", "release"),
            Pattern("release.error-1213.*", "release"),
        ),
    ),
    Bug(
        "medusa", Npm("@medusajs/locking-redis", "medusa_lock.js"),
        buggy=("2.9.0",), controls=("2.10.0",), report="medusajs/medusa#13221",
        server="redis", patterns=(Pattern("holder.killed", "leftover"),),
    ),
    Bug(
        "shedlock",
        Maven(
            "net.javacrumbs.shedlock:shedlock-provider-jdbc-template", "ShedLockDbTime.java",
            also=MYSQL_POOL,
        ),
        buggy=("4.9.2",), controls=("4.9.3",), report="lukas-krecan/ShedLock#243",
        server="mysql", patterns=(Pattern("exclusion.key-isolation", "leftover"),),
    ),
    Bug(
        "kazoo-semaphore", PyPI("kazoo", "kazoo_semaphore.py", also=("six==1.16.0",), python="3.7"),
        buggy=("2.0",), controls=("2.2.1",), report="python-zk/kazoo#213",
        server="zookeeper", patterns=(Pattern("try.leaves-nothing", "leftover"),),
    ),
    Bug(
        "redsync-slow-renewal", Shipped("redsync"),
        buggy=("4.3.0",), controls=("4.5.0",), report="go-redsync/redsync#71",
        server="redis", patterns=(Pattern("renew.delayed-reply.1", "renewal"),),
    ),
    Bug(
        "pglock-pgx", PGLOCK, options=("driver=pgx",),
        buggy=("1.16.0",), controls=(), report="cirello-io/pglock#175",
        server="postgres", patterns=(Pattern("renew.overlap*", "release"),),
    ),
    Bug(
        "curator-index", Shipped("curator"), options=("kind=write",),
        buggy=("2.7.1",), controls=("2.8.0",), report="apache/curator#732",
        server="zookeeper", patterns=(Pattern("shared.reader-paused", "error"),),
    ),
    Bug(
        "spring-jdbc-deadlock",
        Maven(SPRING_JDBC.artifact, "Spring5JdbcLock.java", also=MYSQL_POOL),
        options=("transactions=true",), buggy=("5.0.5.RELEASE",), controls=("5.0.6.RELEASE",),
        report="spring-projects/spring-integration#2467",
        server="mysql", patterns=(Pattern("exclusion.stress", "error"),),
    ),
    Bug(
        "redisson-nested", Maven("org.redisson:redisson", "RedissonWatchdog.java"),
        buggy=("3.45.1",), controls=("3.46.0",), report="redisson/redisson#6144",
        server="redis", patterns=(Pattern("watchdog.after-nested", "exclusion"),),
    ),
)

FALSE_ALARMS = (
    # The acquirer's own lease decides whether a lock has expired. An unlock that fails cannot be
    # repeated, which is a real leftover in the release cases.
    FalseAlarm(
        "spring-jdbc-expiry", SPRING_JDBC, versions=("6.3.4",), server="mysql",
        patterns=(
            *(Pattern("*", rule) for rule in ("exclusion", "harm", "wake-up")),
            *(Pattern(cases, "leftover") for cases in ("[!r]*", "re[!l]*")),
        ),
    ),
    # A waiter takes over only after it has watched the row for a whole lease.
    FalseAlarm(
        "pglock-takeover", PGLOCK, versions=("1.13.0",), server="postgres",
        patterns=(Pattern("*", "leftover"), Pattern("*", "wake-up")),
    ),
    # A writer cannot time out, so it stays queued and rightly blocks later readers.
    FalseAlarm(
        "etcd-rwmutex", Shipped("etcd"), options=("kind=write",), versions=("3.6.5",),
        server="etcd", patterns=(Pattern("shared.readers-block-writer", "*"),),
    ),
    # The library renews its lease, although the adapter does not declare a watchdog.
    FalseAlarm(
        "undeclared-watchdog", REDIS_SEMAPHORE, options=("declare_watchdog=false",),
        versions=("5.5.1",), server="redis",
        patterns=(
            Pattern("lease.expires", "*"),
            Pattern("release.after-takeover", "*"),
            Pattern("holder.*", "*"),
            Pattern("*", "wake-up"),
        ),
    ),
)
