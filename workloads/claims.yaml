# Common claims about distributed locks. `lockmark claims` tests each claim with an experiment.
#
# says          The claim.
# predicts      The result to expect if the claim is true, decided before any run.
# mind          An explanation of when the claim applies and when it does not.
# runs          The experiments by label: a built-in job, a lock, a topology and settings.
#               Repetitions are interleaved, so that a slow machine affects all experiments alike.
#               A control shortens its fault to 1 ms, because a run that skips a fault is INVALID.
# true_if       Conditions that must all be met in every repetition:
#                 falls           The metric decreases from label to label, with no overlap.
#                 steady          The second result is less than `limit` times the first.
#                 above, below    The metric is above or below `limit`.
#                 never           The metric is 0.
#                 two_hold        Mutual exclusion was violated.
#                 one_holds       Mutual exclusion held.
#                 recovers        The lock was granted again after the last fault.
#                 never_recovers  The lock was not granted again after the last fault.
# partly        The verdict if only some conditions are met. The default is refuted.
# cores         The claim is inconclusive on a machine with fewer cores.
# explained_if  Conditions of the same form that test the explanation in `mind`.

- claim: "1a"
  says: >-
    Without contention, Redis is faster than ZooKeeper, and ZooKeeper is faster than MySQL
  predicts: >-
    With 16 clients and one key per client, redis/lua has the highest throughput, followed by
    zookeeper/sequential and then mysql/for_update.
  mind: >-
    The ranking depends on disk writes rather than on the product. Redis keeps the lock in memory. A
    MySQL transaction that only runs SELECT FOR UPDATE does not flush to disk either. ZooKeeper
    syncs its log on every acquire and release. MySQL is slowest only if each acquisition commits a
    change, as mysql/unique_key does.
  runs:
    redis/lua: {job: uncontended, lock: redis/lua, topology: redis}
    zookeeper/sequential: {job: uncontended, lock: zookeeper/sequential, topology: zookeeper}
    mysql/for_update: {job: uncontended, lock: mysql/for_update, topology: mysql}
  true_if:
    - {falls: [redis/lua, zookeeper/sequential, mysql/for_update], figure: tps}

- claim: "1b"
  says: >-
    On one contended key, Redis is faster than ZooKeeper, and ZooKeeper is faster than MySQL
  predicts: >-
    16 clients share one key, with a hold time of 5 ms and a think time of 20 ms. redis/lua has the
    highest throughput, followed by zookeeper/sequential and then mysql/for_update.
  mind: >-
    The hold time limits one key to 200 grants per second. The locks differ only in hand-off time,
    which is shortest if the server queues waiters without writing to disk. With no hold or think
    time, a polling lock usually returns to the client that just released it, so such a test
    measures only one client.
  runs:
    redis/lua: {job: contended, lock: redis/lua, topology: redis}
    zookeeper/sequential: {job: contended, lock: zookeeper/sequential, topology: zookeeper}
    mysql/for_update: {job: contended, lock: mysql/for_update, topology: mysql}
  true_if:
    - {falls: [redis/lua, zookeeper/sequential, mysql/for_update], figure: tps}
  explained_if:
    - above: [redis/lua, zookeeper/sequential, mysql/for_update]
      figure: owner_changes
      limit: 0.9
    - {falls: [zookeeper/sequential, redis/lua, mysql/for_update], figure: handoff_p50}

- claim: "1c"
  says: >-
    Pessimistic MySQL locks have the highest success rate, followed by ZooKeeper and then Redis
  predicts: >-
    Requests for one key arrive at random at 60 per second, hold the key for 20 ms, and time out
    after 100 ms. mysql/for_update has the highest success rate, followed by zookeeper/sequential
    and then redis/lua.
  mind: >-
    One key can serve at most 50 of these requests per second with any lock. Hand-off time reduces
    that number further. If clients retry as soon as they fail, an unfair lock has an even lower
    success rate, because starved clients make the most attempts. Success rates from such a closed
    loop therefore mainly measure fairness.
  runs:
    redis/lua:
      {job: short_wait, lock: redis/lua, topology: redis,
       set: [load.loop=poisson, load.rate=60/s, participants=4]}
    zookeeper/sequential:
      {job: short_wait, lock: zookeeper/sequential, topology: zookeeper,
       set: [load.loop=poisson, load.rate=60/s, participants=4]}
    mysql/for_update:
      {job: short_wait, lock: mysql/for_update, topology: mysql,
       set: [load.loop=poisson, load.rate=60/s, participants=4]}
  true_if:
    - {falls: [mysql/for_update, zookeeper/sequential, redis/lua], figure: success_rate}
  explained_if:
    - {falls: [mysql/for_update, zookeeper/sequential, redis/lua], figure: held}

- claim: "1d"
  says: >-
    Without contention, Lua is the fastest Redis lock, followed by Redisson and then SETNX
  predicts: >-
    With one key per client, redis/lua has the highest throughput, followed by redis/redisson and
    then redis/setnx.
  mind: >-
    Safety features cost server time. SETNX is one simple command with no lease or owner check. The
    Lua script adds both features, and Redisson also updates a hash and notifies waiters.
    Comparisons that rank Lua first send SETNX and EXPIRE as two separate commands.
  runs:
    redis/lua: {job: uncontended, lock: redis/lua, topology: redis}
    redis/redisson: {job: uncontended, lock: redis/redisson, topology: redis}
    redis/setnx: {job: uncontended, lock: redis/setnx, topology: redis}
  true_if:
    - {falls: [redis/lua, redis/redisson, redis/setnx], figure: tps}

- claim: "1e"
  says: >-
    On one contended key, Lua is the fastest Redis lock, followed by Redisson and then SETNX
  predicts: >-
    16 clients share one key, with a hold time of 5 ms and a think time of 20 ms. redis/lua has the
    highest throughput, followed by redis/redisson and then redis/setnx.
  mind: >-
    Under contention, the way clients wait matters more than the cost of the commands. A client that
    is notified of a release retries immediately, while a polling client sleeps until its next
    retry. Higher throughput does not imply better fairness.
  runs:
    redis/lua: {job: contended, lock: redis/lua, topology: redis}
    redis/redisson: {job: contended, lock: redis/redisson, topology: redis}
    redis/setnx: {job: contended, lock: redis/setnx, topology: redis}
  true_if:
    - {falls: [redis/lua, redis/redisson, redis/setnx], figure: tps}
  explained_if:
    - {above: [redis/lua, redis/redisson, redis/setnx], figure: owner_changes, limit: 0.9}
    - {falls: [redis/lua, redis/redisson], figure: handoff_p50}
    - {falls: [redis/setnx, redis/redisson], figure: handoff_p50}

- claim: "2a"
  says: >-
    If a lock has no expiry, a crashed holder blocks all other clients forever
  predicts: >-
    After the holder is killed, no client acquires redis/setnx or zookeeper/persistent again. The
    same happens to redis/setnx_expire if the holder is killed between SETNX and EXPIRE.
  mind: >-
    This applies to locks that have neither a lease nor a session. Other locks are released
    automatically.
  runs:
    redis/setnx: {job: faults/holder_killed, lock: redis/setnx, topology: redis}
    redis/setnx_expire half-way:
      {job: faults/killed_half_way, lock: redis/setnx_expire, topology: redis}
    zookeeper/persistent:
      {job: faults/holder_killed, lock: zookeeper/persistent, topology: zookeeper}
  true_if:
    - {never_recovers: [redis/setnx, redis/setnx_expire half-way, zookeeper/persistent]}

- claim: "2b"
  says: >-
    A crashed holder blocks mysql/unique_key until the sweeper deletes its row
  predicts: >-
    Without the sweeper, no client acquires the lock again. With a sweeper that deletes rows older
    than 3 s, the lock recovers.
  mind: >-
    The sweeper has the same weakness as a lease: it also deletes the row of a holder that is slow
    but still running.
  runs:
    without sweeper:
      {job: faults/holder_killed, lock: mysql/unique_key, topology: mysql,
       set: [options.sweep=off]}
    with sweeper:
      {job: faults/holder_killed, lock: mysql/unique_key, topology: mysql,
       set: [options.sweep=3s]}
  true_if:
    - {never_recovers: [without sweeper]}
    - {recovers: [with sweeper]}

- claim: "3a"
  says: >-
    If the work takes longer than the lease, a second client can acquire the lock
  predicts: >-
    With 3 s of work and a lease of 1 s, every run violates mutual exclusion.
  mind: >-
    This applies to any lease that is not renewed.
  runs:
    redis/lua: {job: faults/work_outlives_lease, lock: redis/lua, topology: redis}
    redis/redisson: {job: faults/work_outlives_lease, lock: redis/redisson, topology: redis}
  true_if:
    - {two_hold: [redis/lua, redis/redisson]}

- claim: "3b"
  says: >-
    Releasing with DEL, or with GET and then DEL, can delete another client's lock, but an atomic
    script cannot
  predicts: >-
    A paused holder resumes and releases after a second client has acquired the lock. With DEL, a
    third client then acquires the lock while the second still holds it. With GET and DEL, this
    happens if the pause falls between the two commands. With the script, it never happens.
  mind: >-
    GET followed by DEL fails only if the lease expires between the two commands. A plain DEL fails
    after any pause that outlasts the lease.
  runs:
    release=del:
      {job: faults/stale_release, lock: redis/set_nx_px, topology: redis,
       set: [options.release=del]}
    release=compare_then_del:
      {job: faults/stale_release_between, lock: redis/set_nx_px, topology: redis,
       set: [options.release=compare_then_del]}
    release=script:
      {job: faults/stale_release, lock: redis/set_nx_px, topology: redis,
       set: [options.release=script]}
  true_if:
    - {above: [release=del, release=compare_then_del], figure: overlaps_among_others, limit: 0}
    - {never: [release=script], figure: overlaps_among_others}

- claim: "4a"
  says: >-
    A watchdog that renews the lease keeps a long hold safe
  predicts: >-
    With 3 s of work and a lease of 1 s, mutual exclusion is violated without renewal and holds with
    renewal.
  mind: >-
    The watchdog protects long-running work. It does not help if the whole process is paused,
    because the watchdog is paused too (see claim 6).
  runs:
    without watchdog: {job: faults/work_outlives_lease, lock: redis/redisson, topology: redis}
    with watchdog:
      {job: faults/work_outlives_lease, lock: redis/redisson, topology: redis,
       set: [options.watchdog=true]}
  true_if:
    - {two_hold: [without watchdog]}
    - {one_holds: [with watchdog]}

- claim: "4b"
  says: >-
    A watchdog reduces throughput
  predicts: >-
    With 16 clients on one key and a hold time of 5 ms, throughput is lower when the watchdog is
    enabled.
  mind: >-
    The watchdog sends one command after each third of the lease. Its cost is visible only if the
    hold time is a large fraction of the lease. Here the lease is 30 s and the hold time is 5 ms.
  runs:
    without watchdog:
      {job: contended, lock: redis/redisson, topology: redis,
       set: [hold=5ms, load.think=0s]}
    with watchdog:
      {job: contended, lock: redis/redisson, topology: redis,
       set: [hold=5ms, load.think=0s, options.watchdog=true]}
  true_if:
    - {falls: [without watchdog, with watchdog], figure: tps}

- claim: "5"
  says: >-
    Asynchronous replication loses locks on failover (Sentinel, Cluster)
  predicts: >-
    A lock granted while the master is cut off from its replicas is granted again after the
    failover. This does not happen if the client waits for a replica with WAIT.
  mind: >-
    A lock is lost only if it had not reached the promoted replica. WAIT prevents this when the
    replication link is cut, but it does not make every failover safe. A planned Sentinel failover
    can still produce two holders (see lockmark faults failover_planned).
  runs:
    Sentinel: {job: faults/failover_replication_cut, lock: redis/lua, topology: redis-sentinel}
    Cluster: {job: faults/failover_replication_cut, lock: redis/lua, topology: redis-cluster}
    "Sentinel, with WAIT":
      {job: faults/failover_replication_cut, lock: redis/redisson, topology: redis-sentinel}
    "Cluster, with WAIT":
      {job: faults/failover_replication_cut, lock: redis/redisson, topology: redis-cluster}
  true_if:
    - {two_hold: [Sentinel, Cluster]}
    - {one_holds: ["Sentinel, with WAIT", "Cluster, with WAIT"]}

- claim: "6"
  says: >-
    A pause that outlasts the lease produces two holders, and a fencing token lets the resource
    reject the stale holder
  predicts: >-
    The holder is paused for 8 s with a lease of 2 s. Every run violates mutual exclusion, and the
    protected resource receives a write with an outdated fencing token.
  mind: >-
    A fencing token gives no protection by itself. The resource must check the token on every
    access.
  runs:
    redis/lua: {job: faults/holder_paused, lock: redis/lua, topology: redis}
    redis/redisson_fenced: {job: faults/holder_paused, lock: redis/redisson_fenced, topology: redis}
  true_if:
    - {two_hold: [redis/redisson_fenced, redis/lua]}
    - {above: [redis/redisson_fenced], figure: late_writes_refused, limit: 0}

- claim: "6b"
  says: >-
    Checking the lease before each access protects against a pause that occurs before the check
  predicts: >-
    The holder is paused for 8 s with a lease of 2 s. Mutual exclusion is violated in every run if
    the holder simply resumes ("careless"). It holds if the holder checks its lease first
    ("careful").
  mind: >-
    The check does not make the lock safe. A pause between the check and the access still causes a
    violation, and this experiment does not inject such a pause. The check also fails if the
    client's clock runs slower than the server's, or if a write is delayed in a network or queue. A
    fencing token protects the resource in all of these cases.
  runs:
    careless: {job: faults/holder_paused, lock: redis/lua, topology: redis}
    careful:
      {job: faults/holder_paused, lock: redis/lua, topology: redis, set: [holder=careful]}
  true_if:
    - {two_hold: [careless]}
    - {one_holds: [careful]}

- claim: "6c"
  says: >-
    During a network partition, Redlock can be unavailable to every client
  predicts: >-
    Five masters are partitioned for 8 s. Half of the clients reach two masters, the other half
    reach two different masters, and no client reaches the fifth. No lock is granted for at least 3
    s.
  mind: >-
    Grants resume within one lease period after the partition ends. Redlock is unavailable to
    everyone only if no client can reach a majority. Clients that reach three of the five masters
    continue as soon as the previous holder's lease expires.
  runs:
    two and two: {job: faults/redlock_parted, lock: redis/redlock, topology: redis-independent}
    two and three:
      {job: faults/redlock_parted, lock: redis/redlock, topology: redis-independent,
       set: [faults.2.for=1ms]}
  true_if:
    - {above: [two and two], figure: longest_gap, limit: 3s}
  explained_if:
    - {recovers: [two and two]}
    - {below: [two and three], figure: longest_gap, limit: 3s}

- claim: "6d"
  says: >-
    A fencing token only needs to be unique, not ordered
  predicts: >-
    The holder is paused for 8 s with a lease of 2 s, either while working ("at work") or before it
    receives the grant ("before it knew"). A resource that accepts only the most recently presented
    token rejects the same writes as a resource that compares token order.
  mind: >-
    Comparing tokens for equality protects a read-modify-write sequence, because only the most
    recent reader may write. It does not identify the current lock holder. If a stale holder
    presents its token last, the resource accepts its write and rejects the current holder's write.
    That is acceptable if rejected writes can be retried, but such an application does not need the
    lock.
  runs:
    at work:
      {job: faults/holder_paused, lock: redis/redisson_fenced, topology: redis}
    before it knew:
      {job: faults/holder_paused_at_grant, lock: redis/redisson_fenced, topology: redis}
  true_if:
    - {never: [at work], figure: misjudged_without_order}
    - {never: [before it knew], figure: misjudged_without_order}
  partly: depends
  explained_if:
    - {above: [at work, before it knew], figure: late_writes_refused, limit: 0}

- claim: "7a"
  says: >-
    Redlock keeps working when two of five nodes are down
  predicts: >-
    While two of five masters are down, mutual exclusion holds and every gap between grants is
    shorter than 1 s.
  mind: >-
    No redundancy is left. Every acquisition must succeed on all three remaining nodes.
  runs:
    two down: {job: faults/redlock_two_down, lock: redis/redlock, topology: redis-independent}
  true_if:
    - {one_holds: [two down]}
    - {below: [two down], figure: longest_gap, limit: 1s}

- claim: "7b"
  says: >-
    Redlock is slower than a lock on a single node
  predicts: >-
    With one key per client, redis/set_nx_px on one master has higher throughput than redis/redlock
    on five masters.
  mind: >-
    The five local servers share one machine's cores, which exaggerates the difference. With
    dedicated cores, a client would still wait for the slowest of five replies.
  runs:
    one node: {job: uncontended, lock: redis/set_nx_px, topology: redis}
    five nodes: {job: uncontended, lock: redis/redlock, topology: redis-independent}
  true_if:
    - {falls: [one node, five nodes], figure: tps}

- claim: "7c"
  says: >-
    Competing Redlock clients can split the vote so that no client gets a majority
  predicts: >-
    With four masters running and 16 clients on one key, each grant takes more commands than it does
    with one key per client.
  mind: >-
    An even number of nodes makes ties likely, and random retry delays resolve them quickly. Ties
    are rare with five nodes and few competing clients.
  runs:
    redlock: {job: faults/redlock_even, lock: redis/redlock, topology: redis-independent}
    "redlock, a key each": {job: uncontended, lock: redis/redlock, topology: redis-independent}
  true_if:
    - {falls: [redlock, "redlock, a key each"], figure: commands}

- claim: "7d"
  says: >-
    Redlock can have two holders if one node's clock jumps or one node restarts without its data
  predicts: >-
    A client acquires the lock on three nodes while the other two are unreachable. One of the three
    then loses the lock. Every run violates mutual exclusion.
  mind: >-
    This needs two faults at once: some nodes are unreachable, and another node loses the lock. A
    crashed node is harmless if it stays down for longer than the longest lease.
  runs:
    clock jump: {job: faults/redlock_clock_jump, lock: redis/redlock, topology: redis-independent}
    restart without data:
      {job: faults/redlock_restart_empty, lock: redis/redlock, topology: redis-independent}
  true_if:
    - {two_hold: [clock jump, restart without data]}

- claim: "7e"
  says: >-
    An unresponsive Redlock node adds its timeout to every attempt
  predicts: >-
    Requests arrive at random at 20 per second. The median acquire time is clearly higher when one
    of the five masters is paused.
  mind: >-
    The client contacts all nodes in parallel and waits for the per-node timeout (50 ms here) if a
    node does not reply. A node that refuses connections adds almost no delay.
  runs:
    all up:
      {job: faults/redlock_one_silent, lock: redis/redlock, topology: redis-independent,
       set: [load.loop=poisson, load.rate=20/s, faults.1.for=1ms]}
    one silent:
      {job: faults/redlock_one_silent, lock: redis/redlock, topology: redis-independent,
       set: [load.loop=poisson, load.rate=20/s]}
  true_if:
    - {falls: [one silent, all up], figure: p50}

- claim: "7f"
  says: >-
    A client must stop working when Redlock's validity time ends
  predicts: >-
    With 3 s of work and a lease of 1 s, every run violates mutual exclusion unless holders stop at
    the end of the validity time.
  mind: >-
    The validity time is the lease minus the acquire time and an allowance for clock drift. The lock
    does not protect any work done after that time.
  runs:
    works on:
      {job: faults/work_outlives_lease, lock: redis/redlock, topology: redis-independent}
    stops:
      {job: faults/work_outlives_lease, lock: redis/redlock, topology: redis-independent,
       set: [holder=careful]}
  true_if:
    - {two_hold: [works on]}
    - {one_holds: [stops]}

- claim: "7g"
  says: >-
    Redlock is unavailable while no client can reach a majority of the nodes
  predicts: >-
    No lock is granted during the 4 s in which three of five masters are down. Grants resume when
    one of those masters restarts.
  mind: >-
    The outage lasts only until a majority is reachable again. Like other quorum systems, Redlock
    chooses safety over availability.
  runs:
    three down: {job: faults/redlock_three_down, lock: redis/redlock, topology: redis-independent}
  true_if:
    - {above: [three down], figure: longest_gap, limit: 3s}
    - {recovers: [three down]}

- claim: "8a"
  says: >-
    ZooKeeper automatically releases the lock of a crashed client
  predicts: >-
    After the holder is killed, another client acquires the lock within the session timeout plus one
    server tick.
  mind: >-
    Recovery takes about one session timeout, which is typically several seconds. The servers round
    the expiry time up to their next tick.
  runs:
    zookeeper/sequential:
      {job: faults/holder_killed, lock: zookeeper/sequential, topology: zookeeper-3}
  true_if:
    - {recovers: [zookeeper/sequential]}

- claim: "8b"
  says: >-
    A paused ZooKeeper client loses its lock when its session expires
  predicts: >-
    If the holder is paused for longer than its session timeout, every run violates mutual
    exclusion.
  mind: >-
    A session has the same weakness as a lease (see claim 6). ZooKeeper's czxid can serve as a
    fencing token, but most lock recipes do not expose it.
  runs:
    zookeeper/sequential:
      {job: faults/holder_paused, lock: zookeeper/sequential, topology: zookeeper-3}
  true_if:
    - {two_hold: [zookeeper/sequential]}

- claim: "8c"
  says: >-
    ZooKeeper locks survive a leader change
  predicts: >-
    Mutual exclusion holds when the leader is killed.
  mind: >-
    Existing locks survive, but no new lock is granted until a leader is elected. A client loses its
    lock if it cannot reconnect within its session timeout.
  runs:
    zookeeper/sequential:
      {job: faults/leader_killed, lock: zookeeper/sequential, topology: zookeeper-3}
  true_if:
    - {one_holds: [zookeeper/sequential]}

- claim: "8d"
  says: >-
    A client that stops when it detects a lost session preserves mutual exclusion during a
    disconnection, but not after a pause
  predicts: >-
    The holder works for 8 s with a session timeout of 4 s and is disconnected for 6 s. Mutual
    exclusion is violated unless the holder checks its session ("careful"). If the holder is instead
    paused for 8 s, mutual exclusion is violated despite the check.
  mind: >-
    The client library tracks missed heartbeats, so it detects a disconnection before the server
    expires the session. After a pause, the session still appears valid until the server replies.
    The client keeps working during that interval.
  runs:
    "cut off, careless":
      {job: faults/holder_cut_off, lock: zookeeper/sequential, topology: zookeeper-3,
       set: [hold=8s, stop.duration=14s]}
    "cut off, careful":
      {job: faults/holder_cut_off, lock: zookeeper/sequential, topology: zookeeper-3,
       set: [hold=8s, stop.duration=14s, holder=careful]}
    "stopped, careful":
      {job: faults/holder_paused, lock: zookeeper/sequential, topology: zookeeper-3,
       set: [holder=careful]}
  true_if:
    - {two_hold: ["cut off, careless", "stopped, careful"]}
    - {one_holds: ["cut off, careful"]}

- claim: "8e"
  says: >-
    ZooKeeper has no split brain
  predicts: >-
    Mutual exclusion holds when a partition isolates the holder together with the leader or with a
    minority of the servers.
  mind: >-
    The ensemble stays consistent, but two clients can still believe that they hold the lock. In
    this experiment, the holder finishes before its session expires. An isolated holder that works
    longer without checking its session causes a violation (see claim 8d).
  runs:
    leader:
      {job: faults/leader_partitioned, lock: zookeeper/sequential, topology: zookeeper-3}
    minority:
      {job: faults/minority_partition, lock: zookeeper/sequential, topology: zookeeper-3}
  true_if:
    - {one_holds: [leader, minority]}

- claim: "8f"
  says: >-
    A pause of the ZooKeeper server drops all ephemeral nodes
  predicts: >-
    A standalone server is paused for 8 s with a session timeout of 4 s. When it resumes, a second
    client acquires the lock while the first is still working. A pause of 2 s causes no violation.
  mind: >-
    This happens only if a standalone server is paused for longer than the session timeout. A client
    that checks its session notices the outage and stops before the server resumes. In an ensemble,
    a paused leader is replaced, and the new leader restarts all session timeouts.
  runs:
    "8 s": {job: faults/server_paused, lock: zookeeper/sequential, topology: zookeeper}
    "2 s":
      {job: faults/server_paused, lock: zookeeper/sequential, topology: zookeeper,
       set: [faults.1.for=2s]}
    "8 s, careful":
      {job: faults/server_paused, lock: zookeeper/sequential, topology: zookeeper,
       set: [holder=careful]}
    "8 s, a leader":
      {job: faults/server_paused, lock: zookeeper/sequential, topology: zookeeper-3,
       set: [faults.1.who=leader]}
  true_if:
    - {two_hold: ["8 s"]}
    - {one_holds: ["2 s"]}
  explained_if:
    - {one_holds: ["8 s, careful", "8 s, a leader"]}

- claim: "8g"
  says: >-
    ZooKeeper acknowledges a write only after all servers have stored it
  predicts: >-
    One of two followers is paused for 8 s. No lock is granted for at least 2 s, because the leader
    waits 5 s before dropping that follower.
  mind: >-
    A write needs only a majority of the servers, including the leader. With one follower paused,
    grants continue at about the same latency. Grants stop only if both followers are paused. A
    lagging server can return stale data to readers.
  runs:
    none stopped:
      {job: faults/replica_paused, lock: zookeeper/sequential, topology: zookeeper-3,
       set: [faults.1.for=1ms]}
    one stopped: {job: faults/replica_paused, lock: zookeeper/sequential, topology: zookeeper-3}
    both stopped:
      {job: faults/replica_paused, lock: zookeeper/sequential, topology: zookeeper-3,
       set: [faults.1.who=replicas]}
  true_if:
    - {above: [one stopped], figure: longest_gap, limit: 2s}
  explained_if:
    - {steady: [none stopped, one stopped], figure: p50, limit: 4}
    - {above: [both stopped], figure: longest_gap, limit: 2s}

- claim: "9a"
  says: >-
    Polling makes contention worse, but waiting for a notification does not
  predicts: >-
    The number of clients on one key grows from 4 to 64, with a hold time of 5 ms. Commands per
    grant increase for redis/lua, which polls. They increase by less than 50 % for mysql/get_lock,
    which queues waiters on the server.
  mind: >-
    Each polling client adds load on the server. Longer retry delays reduce that load but increase
    the hand-off time.
  runs:
    "polling, few":
      {job: contended, lock: redis/lua, topology: redis,
       set: [hold=5ms, load.think=0s, load.instances=2, load.clients=2]}
    "polling, many":
      {job: contended, lock: redis/lua, topology: redis,
       set: [hold=5ms, load.think=0s, load.instances=8, load.clients=8]}
    "waiting, few":
      {job: contended, lock: mysql/get_lock, topology: mysql,
       set: [hold=5ms, load.think=0s, load.instances=2, load.clients=2]}
    "waiting, many":
      {job: contended, lock: mysql/get_lock, topology: mysql,
       set: [hold=5ms, load.think=0s, load.instances=8, load.clients=8]}
  true_if:
    - {falls: ["polling, many", "polling, few"], figure: commands}
    - {steady: ["waiting, few", "waiting, many"], figure: commands, limit: 1.5}

- claim: "9b"
  says: >-
    Releasing a plain ephemeral node wakes all waiters, but releasing a sequential node wakes only
    one
  predicts: >-
    With 100 clients on one key, each release wakes more than ten clients with zookeeper/ephemeral
    and one client with zookeeper/sequential.
  mind: >-
    The difference hardly matters if only a few clients are waiting.
  runs:
    zookeeper/ephemeral: {job: herd, lock: zookeeper/ephemeral, topology: zookeeper}
    zookeeper/sequential: {job: herd, lock: zookeeper/sequential, topology: zookeeper}
  true_if:
    - {above: [zookeeper/ephemeral], figure: wakeups, limit: 10}
    - {below: [zookeeper/sequential], figure: wakeups, limit: 2}

- claim: "10a"
  says: >-
    SELECT FOR UPDATE can lock the whole table if the column has no index
  predicts: >-
    With 16 clients, one key per client and a hold time of 5 ms, throughput is much lower without
    the index.
  mind: >-
    At the REPEATABLE READ isolation level, InnoDB locks every row that it scans. Without an index,
    it scans the whole table.
  runs:
    indexed: {job: uncontended, lock: mysql/for_update, topology: mysql, set: [hold=5ms]}
    not indexed:
      {job: uncontended, lock: mysql/for_update, topology: mysql,
       set: [hold=5ms, options.indexed=false]}
  true_if:
    - {falls: [indexed, not indexed], figure: tps}

- claim: "10b"
  says: >-
    Optimistic locking causes more conflicts as concurrency grows
  predicts: >-
    mysql/optimistic_version needs more commands per commit as the number of clients on one row
    grows from 4 to 16 to 64.
  mind: >-
    Conflicts cause retries, not lost updates. Optimistic locking remains safe under contention.
  runs:
    4 clients:
      {job: contended, lock: mysql/optimistic_version, topology: mysql,
       set: [hold=0s, load.think=0s, load.instances=2, load.clients=2]}
    16 clients:
      {job: contended, lock: mysql/optimistic_version, topology: mysql,
       set: [hold=0s, load.think=0s, load.instances=4, load.clients=4]}
    64 clients:
      {job: contended, lock: mysql/optimistic_version, topology: mysql,
       set: [hold=0s, load.think=0s, load.instances=8, load.clients=8]}
  true_if:
    - {falls: [64 clients, 16 clients, 4 clients], figure: commands}

- claim: "11"
  says: >-
    Redisson's success rate falls under contention with a short wait timeout
  predicts: >-
    16 clients in four processes each hold one shared key for 20 ms and immediately request it
    again. The success rate falls as the wait timeout drops from 1 s to 100 ms to 25 ms.
  mind: >-
    With any lock, the number of waiters that can succeed is about the wait timeout divided by the
    hold time. A timeout of 1 s is long enough for a fair lock to serve all 16 clients. Some
    Redisson attempts still time out, because each release wakes one waiter per process and the
    fastest waiter wins.
  runs:
    wait 1s:
      {job: short_wait, lock: redis/redisson, topology: redis, set: [wait=1s, participants=4]}
    wait 100ms:
      {job: short_wait, lock: redis/redisson, topology: redis, set: [wait=100ms, participants=4]}
    wait 25ms:
      {job: short_wait, lock: redis/redisson, topology: redis, set: [wait=25ms, participants=4]}
    fair lock at 1s:
      {job: short_wait, lock: redis/redisson_fair, topology: redis, set: [wait=1s, participants=4]}
  true_if:
    - {falls: [wait 1s, wait 100ms, wait 25ms], figure: success_rate}
  explained_if:
    - {above: [fair lock at 1s], figure: success_rate, limit: 0.99}
    - {falls: [fair lock at 1s, wait 1s], figure: success_rate}

- claim: "12"
  says: >-
    Sharding locks by key across several deployments increases total throughput
  predicts: >-
    With 16 clients and one key per client, redis/sharded on five masters has higher throughput than
    redis/set_nx_px on one master.
  mind: >-
    Sharding helps only if there are many keys and each deployment has its own cores and network.
    The experiment therefore needs a core for each of the five servers, and two for lockmark. A
    single hot key always stays on one shard.
  cores: 7
  runs:
    five deployments: {job: uncontended, lock: redis/sharded, topology: redis-independent}
    one deployment: {job: uncontended, lock: redis/set_nx_px, topology: redis}
  true_if:
    - {falls: [five deployments, one deployment], figure: tps}

- claim: "13"
  says: >-
    Redis handles about 100,000 operations per second and replies within a millisecond
  predicts: >-
    With 16 clients and one key per client, redis/set_nx_px exceeds 100,000 commands per second in
    every run. The p99 acquire time stays below 1 ms.
  mind: >-
    This assumes a dedicated core for the server and enough clients or pipelining. Clients on the
    same machine compete with the server for CPU time. Acquiring and releasing a lock takes at least
    two commands, so lock throughput is at most half the command rate.
  runs:
    redis/set_nx_px: {job: uncontended, lock: redis/set_nx_px, topology: redis}
  true_if:
    - {above: [redis/set_nx_px], figure: commands_per_second, limit: 100000}
    - {below: [redis/set_nx_px], figure: p99, limit: 1ms}
  explained_if:
    - {above: [redis/set_nx_px], figure: commands, limit: 1.95}
  partly: depends
