# Runs Prometheus, a Pushgateway and Grafana. Each profile adds a set of lock servers.
# See docs/local-servers.md for commands and target URLs.
#
# Ports are published only on 127.0.0.1. Sentinel and Redis Cluster announce their container
# addresses to clients. These addresses are fixed so that nat= in a target URL can translate them.
name: lockmark

x-redis: &redis
  image: redis:7.0.15
  command: [redis-server, /lockmark/redis.conf]
  volumes:
    - ./redis:/lockmark:ro
  sysctls:
    net.core.somaxconn: 2048
  ulimits:
    nofile: 65536
  healthcheck: &redis-health
    test: [CMD-SHELL, "redis-cli ping | grep -q PONG"]
    interval: 2s
    timeout: 2s
    retries: 30

x-sentinel: &sentinel
  image: redis:7.0.15
  user: redis
  command:
    - sh
    - -c
    - >-
      [ -e /data/sentinel.conf ] || cp /lockmark/sentinel.conf /data/sentinel.conf;
      exec redis-server /data/sentinel.conf --sentinel
  volumes:
    - ./redis:/lockmark:ro
  depends_on:
    redis-sentinel-1: {condition: service_healthy}
    redis-sentinel-2: {condition: service_healthy}
    redis-sentinel-3: {condition: service_healthy}
  healthcheck:
    test: [CMD-SHELL, "redis-cli -p 26379 sentinel ckquorum lockmark | grep -q ^OK"]
    interval: 2s
    timeout: 2s
    retries: 30

x-cluster-node: &cluster-node
  <<: *redis
  command: [redis-server, /lockmark/cluster.conf]

x-zookeeper: &zookeeper
  image: zookeeper:3.8.4
  healthcheck:
    # ZooKeeper reports its mode only after it has joined a quorum.
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/2181 && echo srvr >&3 && grep -q Mode <&3
    interval: 3s
    timeout: 3s
    retries: 30

x-zookeeper-settings: &zookeeper-settings
  ZOO_SERVERS: >-
    server.1=zookeeper-1:2888:3888;2181
    server.2=zookeeper-2:2888:3888;2181
    server.3=zookeeper-3:2888:3888;2181
  ZOO_TICK_TIME: 500
  ZOO_INIT_LIMIT: 20
  ZOO_SYNC_LIMIT: 10
  ZOO_MAX_CLIENT_CNXNS: 0
  ZOO_STANDALONE_ENABLED: "false"
  ZOO_ADMINSERVER_ENABLED: "false"
  ZOO_4LW_COMMANDS_WHITELIST: "*"
  ZOO_CFG_EXTRA: forceSync=yes snapCount=100000000 maxSessionTimeout=40000

x-etcd: &etcd
  image: quay.io/coreos/etcd:v3.5.16
  healthcheck:
    # This check succeeds only if the cluster has a leader.
    test: [CMD, etcdctl, endpoint, health]
    interval: 2s
    timeout: 2s
    retries: 30

x-etcd-settings: &etcd-settings
  ETCD_DATA_DIR: /var/etcd
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: "etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,\
    etcd-3=http://etcd-3:2380"
  ETCD_HEARTBEAT_INTERVAL: 100
  ETCD_ELECTION_TIMEOUT: 1000
  ETCD_AUTO_COMPACTION_MODE: revision
  ETCD_AUTO_COMPACTION_RETENTION: "100000"

x-galera: &galera
  image: mariadb:10.11.6
  profiles: [mysql-galera]
  entrypoint: [sh, /lockmark/start.sh]
  command: [mariadbd]
  volumes:
    - ./galera/galera.cnf:/etc/mysql/conf.d/lockmark.cnf:ro
    - ./galera/start.sh:/lockmark/start.sh:ro
  healthcheck:
    test:
      - CMD-SHELL
      - >-
        mariadb -h 127.0.0.1 -u lockmark -plockmark -N -e "SHOW STATUS LIKE 'wsrep_ready'"
        | grep -q ON
    interval: 3s
    timeout: 3s
    retries: 60

x-galera-settings: &galera-settings
  MARIADB_ROOT_PASSWORD: lockmark
  MARIADB_DATABASE: lockmark
  MARIADB_USER: lockmark
  MARIADB_PASSWORD: lockmark

services:
  # The three monitoring services start with every profile.
  prometheus:
    image: prom/prometheus:v2.42.0
    ports: ["127.0.0.1:9090:9090"]
    extra_hosts: ["host.docker.internal:host-gateway"]
    volumes:
      - ../prometheus/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/rules.yml:/etc/prometheus/rules.yml:ro
      - ../prometheus/alerts.yml:/etc/prometheus/alerts.yml:ro
      - ./targets:/etc/prometheus/targets:ro
    healthcheck: &http-health
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/ready"]
      interval: 3s
      timeout: 3s
      retries: 30
    networks: [lockmark]

  pushgateway:
    image: prom/pushgateway:v1.5.1
    ports: ["127.0.0.1:9091:9091"]
    healthcheck:
      <<: *http-health
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9091/-/ready"]
    networks: [lockmark]

  grafana:
    image: grafana/grafana:10.4.2
    ports: ["127.0.0.1:3000:3000"]
    environment:
      LOCKMARK_PROMETHEUS_URL: http://prometheus:9090
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
    volumes:
      - ../grafana/provisioning:/etc/grafana/provisioning:ro
      - ../../dashboards:/etc/lockmark/dashboards:ro
    depends_on:
      prometheus: {condition: service_healthy}
    healthcheck:
      <<: *http-health
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:3000/api/health"]
    networks: [lockmark]

  # One Redis server.
  redis:
    <<: *redis
    profiles: [redis]
    ports: ["127.0.0.1:6400:6379"]
    networks: [lockmark]

  # One Valkey server with the same settings as Redis.
  valkey:
    <<: *redis
    image: valkey/valkey:8.1.1
    profiles: [valkey]
    command: [valkey-server, /lockmark/redis.conf]
    ports: ["127.0.0.1:6401:6379"]
    healthcheck:
      <<: *redis-health
      test: [CMD-SHELL, "valkey-cli ping | grep -q PONG"]
    networks: [lockmark]

  # A Redis primary and two replicas, monitored by three sentinels.
  redis-sentinel-1:
    <<: *redis
    profiles: [redis-sentinel]
    ports: ["127.0.0.1:6411:6379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.21}

  redis-sentinel-2:
    <<: *redis
    profiles: [redis-sentinel]
    command: [redis-server, /lockmark/redis.conf, --replicaof, 172.30.77.21, "6379"]
    ports: ["127.0.0.1:6412:6379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.22}

  redis-sentinel-3:
    <<: *redis
    profiles: [redis-sentinel]
    command: [redis-server, /lockmark/redis.conf, --replicaof, 172.30.77.21, "6379"]
    ports: ["127.0.0.1:6413:6379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.23}

  sentinel-1:
    <<: *sentinel
    profiles: [redis-sentinel]
    ports: ["127.0.0.1:26411:26379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.27}

  sentinel-2:
    <<: *sentinel
    profiles: [redis-sentinel]
    ports: ["127.0.0.1:26412:26379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.28}

  sentinel-3:
    <<: *sentinel
    profiles: [redis-sentinel]
    ports: ["127.0.0.1:26413:26379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.29}

  # A Redis Cluster with three primaries and three replicas. redis-cluster-join creates it.
  redis-cluster-1:
    <<: *cluster-node
    profiles: [redis-cluster]
    ports: ["127.0.0.1:6421:6379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.31}

  redis-cluster-2:
    <<: *cluster-node
    profiles: [redis-cluster]
    ports: ["127.0.0.1:6422:6379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.32}

  redis-cluster-3:
    <<: *cluster-node
    profiles: [redis-cluster]
    ports: ["127.0.0.1:6423:6379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.33}

  redis-cluster-4:
    <<: *cluster-node
    profiles: [redis-cluster]
    ports: ["127.0.0.1:6424:6379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.34}

  redis-cluster-5:
    <<: *cluster-node
    profiles: [redis-cluster]
    ports: ["127.0.0.1:6425:6379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.35}

  redis-cluster-6:
    <<: *cluster-node
    profiles: [redis-cluster]
    ports: ["127.0.0.1:6426:6379"]
    networks:
      lockmark: {ipv4_address: 172.30.77.36}

  redis-cluster-join:
    image: redis:7.0.15
    profiles: [redis-cluster]
    init: true
    command:
      - sh
      - -c
      - >-
        redis-cli -h 172.30.77.31 cluster info | grep -q cluster_state:ok ||
        redis-cli --cluster create 172.30.77.31:6379 172.30.77.32:6379 172.30.77.33:6379
        172.30.77.34:6379 172.30.77.35:6379 172.30.77.36:6379
        --cluster-replicas 1 --cluster-yes && exec sleep infinity
    depends_on:
      redis-cluster-1: {condition: service_healthy}
      redis-cluster-2: {condition: service_healthy}
      redis-cluster-3: {condition: service_healthy}
      redis-cluster-4: {condition: service_healthy}
      redis-cluster-5: {condition: service_healthy}
      redis-cluster-6: {condition: service_healthy}
    healthcheck:
      <<: *redis-health
      test: [CMD-SHELL, "redis-cli -h 172.30.77.31 cluster info | grep -q cluster_state:ok"]
    networks: [lockmark]

  # Five independent Redis servers.
  redis-independent-1:
    <<: *redis
    profiles: [redis-independent]
    ports: ["127.0.0.1:6431:6379"]
    networks: [lockmark]

  redis-independent-2:
    <<: *redis
    profiles: [redis-independent]
    ports: ["127.0.0.1:6432:6379"]
    networks: [lockmark]

  redis-independent-3:
    <<: *redis
    profiles: [redis-independent]
    ports: ["127.0.0.1:6433:6379"]
    networks: [lockmark]

  redis-independent-4:
    <<: *redis
    profiles: [redis-independent]
    ports: ["127.0.0.1:6434:6379"]
    networks: [lockmark]

  redis-independent-5:
    <<: *redis
    profiles: [redis-independent]
    ports: ["127.0.0.1:6435:6379"]
    networks: [lockmark]

  # A ZooKeeper ensemble with three servers.
  zookeeper-1:
    <<: *zookeeper
    profiles: [zookeeper-3]
    environment:
      <<: *zookeeper-settings
      ZOO_MY_ID: 1
    ports: ["127.0.0.1:2181:2181"]
    networks: [lockmark]

  zookeeper-2:
    <<: *zookeeper
    profiles: [zookeeper-3]
    environment:
      <<: *zookeeper-settings
      ZOO_MY_ID: 2
    ports: ["127.0.0.1:2182:2181"]
    networks: [lockmark]

  zookeeper-3:
    <<: *zookeeper
    profiles: [zookeeper-3]
    environment:
      <<: *zookeeper-settings
      ZOO_MY_ID: 3
    ports: ["127.0.0.1:2183:2181"]
    networks: [lockmark]

  # An etcd cluster with three members.
  etcd-1:
    <<: *etcd
    profiles: [etcd-3]
    environment:
      <<: *etcd-settings
      ETCD_NAME: etcd-1
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-1:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-1:2379
    ports: ["127.0.0.1:3471:2379"]
    networks: [lockmark]

  etcd-2:
    <<: *etcd
    profiles: [etcd-3]
    environment:
      <<: *etcd-settings
      ETCD_NAME: etcd-2
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-2:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-2:2379
    ports: ["127.0.0.1:3472:2379"]
    networks: [lockmark]

  etcd-3:
    <<: *etcd
    profiles: [etcd-3]
    environment:
      <<: *etcd-settings
      ETCD_NAME: etcd-3
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-3:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-3:2379
    ports: ["127.0.0.1:3473:2379"]
    networks: [lockmark]

  # PostgreSQL.
  postgres:
    image: postgres:17.6
    profiles: [postgres]
    command:
      - postgres
      - --max-connections=2000
      - --fsync=on
      - --synchronous-commit=on
      - --full-page-writes=on
      - --checkpoint-timeout=1h
      - --max-wal-size=2GB
    environment:
      POSTGRES_DB: lockmark
      POSTGRES_USER: lockmark
      POSTGRES_PASSWORD: lockmark
    ports: ["127.0.0.1:3454:5432"]
    healthcheck:
      # Check over TCP, because the server accepts TCP connections only after initialization.
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, lockmark, -d, lockmark]
      interval: 3s
      timeout: 3s
      retries: 60
    networks: [lockmark]

  # MySQL 8.
  mysql:
    image: mysql:8.0.36
    profiles: [mysql]
    environment:
      MYSQL_RANDOM_ROOT_PASSWORD: "yes"
      MYSQL_DATABASE: lockmark
      MYSQL_USER: lockmark
      MYSQL_PASSWORD: lockmark
    volumes:
      - ./mysql/lockmark.cnf:/etc/mysql/conf.d/lockmark.cnf:ro
    ports: ["127.0.0.1:3410:3306"]
    healthcheck:
      # Check over TCP, because the server accepts TCP connections only after initialization.
      test: [CMD, mysql, -h, 127.0.0.1, -u, lockmark, -plockmark, -e, SELECT 1, lockmark]
      interval: 3s
      timeout: 3s
      retries: 60
    networks: [lockmark]

  # A Galera cluster with three MariaDB nodes, which join one at a time.
  mariadb-1:
    <<: *galera
    environment:
      <<: *galera-settings
      LOCKMARK_FOUNDS: "yes"
    ports: ["127.0.0.1:3421:3306"]
    networks: [lockmark]

  mariadb-2:
    <<: *galera
    environment:
      <<: *galera-settings
    depends_on:
      mariadb-1: {condition: service_healthy}
    ports: ["127.0.0.1:3422:3306"]
    networks: [lockmark]

  mariadb-3:
    <<: *galera
    environment:
      <<: *galera-settings
    depends_on:
      mariadb-2: {condition: service_healthy}
    ports: ["127.0.0.1:3423:3306"]
    networks: [lockmark]

networks:
  lockmark:
    ipam:
      config:
        - subnet: 172.30.77.0/24
