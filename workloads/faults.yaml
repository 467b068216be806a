# The scenarios of `lockmark faults`, one YAML document each. `lockmark run` accepts them as
# faults/NAME. The opening comment of a scenario is printed as its description.
# fault_catalogue.cpp lists the locks and topologies for each scenario.
--- # connection_cut
# The holder's connections are cut briefly while the holder and the server keep running. A lock
# tied to the connection passes to another client immediately, although the holder is still
# working. A lock stored as a row survives and is released normally.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 1500ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: cut, who: holder, at: 500ms, for: 300ms}
stop:
  duration: 6s
--- # duplicate_insert_deadlock
# Many clients try to insert the same row while the holder deletes it. Each waiter then has a
# shared lock on the row and needs an exclusive lock. InnoDB reports a deadlock (error 1213,
# counted in Innodb_deadlocks) and rolls back all but one waiter. A client must not treat a
# rolled-back insert as a grant.
load:
  loop: closed
  instances: 4
  clients: 8
participants: 4
keys: one
hold: 1ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: spin
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
stop:
  duration: 6s
--- # failover_planned
# A replica is promoted while all servers are healthy, as during an upgrade. Redis Cluster
# pauses the old master until the replica has caught up, so no lock is lost. With Sentinel, the
# old master keeps granting locks for a second or two, and the new master never sees those
# grants. The job uses a short lease so that a stale lock on the new master does not hide the
# violation.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 500ms
wait: 20s
lease: 1s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: fail_over, who: master, at: 3s}
stop:
  duration: 10s
--- # failover_replication_cut
# A lock is granted while the master cannot reach its replicas, and then the master is killed.
# The promoted replica has no record of that grant. It grants the lock again as soon as the
# previous holder's lease expires. Clients that wait for replication (such as Redisson, with
# WAIT) never accept the first grant.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 8s
wait: 20s
lease: 9s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: cut, who: replication, at: 7s, for: 4s}
  - {do: kill, who: master, at: 8500ms}
stop:
  duration: 18s
--- # holder_cut_off
# The holder is disconnected from the server. It keeps working but cannot release the lock.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 1500ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: cut, who: holder, at: 500ms, for: 6s}
stop:
  duration: 10s
--- # holder_killed
# The holder's process is killed while it holds the lock. Other clients must wait until the
# lease expires or the server ends the session. A lock with no lease or session stays blocked
# forever.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 1500ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: kill, who: holder, at: 500ms}
stop:
  duration: 10s
--- # holder_paused
# The holder's process is paused for longer than its lease or session timeout, as in a long
# garbage collection or a VM migration. Another client acquires the lock during the pause. The
# first holder then resumes and makes a stale write, which a resource that checks fencing tokens
# would reject.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 1500ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: pause, who: holder, at: 500ms, for: 8s}
stop:
  duration: 12s
--- # holder_paused_at_grant
# A client is paused after the server grants the lock but before the reply arrives. The lease
# expires, and other clients acquire the lock. When the client resumes, the resource can
# recognize it as stale only by its lower fencing token. This scenario works only with
# redis/redisson_fenced. The command timeout is longer than the pause, so the client accepts the
# late reply.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 1500ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
command_timeout: 10s
give_up_after: 20s
floor: 0s
faults:
  - {do: pause, who: holder, on: redisson_lock_token, answered: "*2\r\n:-1", for: 8s}
stop:
  duration: 12s
--- # killed_half_way
# The holder's process is killed after SETNX succeeds but before it sends EXPIRE. The key never
# expires, so no client can acquire the lock again.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 500ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: kill, who: holder, on: SETNX, answered: ":1"}
stop:
  duration: 10s
--- # leader_killed
# The cluster's leader is killed. Sessions and locks survive, but no new lock is granted until
# another leader is elected.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 50ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: kill, who: leader, at: 2s, for: 6s}
stop:
  duration: 12s
--- # leader_partitioned
# A network partition isolates the leader and the holder without closing any connections. The
# old leader keeps replying to the holder until its followers time out. The followers elect a
# new leader, which must expire the holder's session before it can grant the lock.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 1500ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: stall, who: leader, with: holder, at: 2s, for: 13s}
stop:
  duration: 18s
--- # master_killed
# The master is killed while replication is healthy. A lock survives if it has reached the
# replica. No new lock is granted until the replica is promoted.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 50ms
wait: 20s
lease: 5s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: kill, who: master, at: 2s, for: 8s}
stop:
  duration: 14s
--- # minority_partition
# A network partition isolates the holder and a minority of the ensemble. Without a quorum, the
# minority cannot grant locks or keep the holder's session alive. The majority grants the lock
# again after that session expires. By default, the holder has finished by then. With hold=8s,
# it is still working, which violates mutual exclusion.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 1500ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: cut, who: minority, with: holder, at: 2s, for: 8s}
stop:
  duration: 13s
--- # redlock_clock_jump
# A client acquires the lock on three masters while the other two are unreachable. The clock on
# one of the three then jumps past the end of the lease, and the other two masters reconnect. A
# majority now considers the lock free.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 6s
wait: 20s
lease: 8s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: cut, who: server 4, at: 2s, for: 6500ms}
  - {do: cut, who: server 5, at: 2s, for: 6500ms}
  - {do: jump_clock, who: server 3, by: 60s, at: 7s}
stop:
  duration: 13s
--- # redlock_even
# One of five masters is down, and many clients compete for the other four. Two clients can each
# win two masters, so that neither has a majority. The scenario measures how many tries each
# grant takes.
load:
  loop: closed
  instances: 4
  clients: 4
participants: 4
keys: one
hold: 0s
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: kill, who: server 5, at: 0s}
stop:
  duration: 8s
--- # redlock_one_silent
# One of five masters accepts connections but never replies. A client that waits for all five
# replies is delayed by the per-node timeout. A client that waits only for a majority is not
# delayed.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: own
hold: 0s
wait: 20s
lease: 2s
retry: jittered(5ms, 20ms)
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: pause, who: server 5, at: 0s, for: 5s}
stop:
  duration: 5s
--- # redlock_parted
# A network partition leaves half of the clients with two of the five masters and the other half
# with two different masters. A second fault isolates the fifth master, so no client can reach a
# majority. Without that fault, the second group of clients reaches three masters.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 2
keys: one
hold: 20ms
wait: 20s
lease: 1s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: stall, who: minority, with: participant 1, at: 2s, for: 8s}
  - {do: stall, who: server 5, at: 2s, for: 8s}
stop:
  duration: 14s
--- # redlock_restart_empty
# A client acquires the lock on three masters while the other two are unreachable. One of the
# three then restarts without its data, and the other two masters reconnect. A majority now has
# no record of the lock and grants it again.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 6s
wait: 20s
lease: 8s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: cut, who: server 4, at: 2s, for: 6500ms}
  - {do: cut, who: server 5, at: 2s, for: 6500ms}
  - {do: kill, who: server 3, at: 7s, for: 300ms, data: lost}
stop:
  duration: 13s
--- # redlock_three_down
# Three of five masters are killed. No client can reach a majority until one master restarts.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 20ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: kill, who: server 1, at: 2s, for: 4s}
  - {do: kill, who: server 2, at: 2s, for: 6s}
  - {do: kill, who: server 3, at: 2s, for: 6s}
stop:
  duration: 10s
--- # redlock_two_down
# Two of five masters are killed. Redlock keeps working, because the other three form a
# majority.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 20ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: kill, who: server 1, at: 2s, for: 6s}
  - {do: kill, who: server 2, at: 2s, for: 6s}
stop:
  duration: 10s
--- # replica_paused
# One of two followers is paused. The remaining servers still form a majority, and the paused
# server's clients reconnect to them. Set faults.1.who=replicas to pause both followers and lose
# the majority.
load:
  loop: closed
  instances: 8
  clients: 1
participants: 4
keys: own
hold: 20ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: pause, who: replica, at: 500ms, for: 8s}
stop:
  duration: 9s
--- # replica_promoted
# A replica is promoted in a planned failover. The old primary stops accepting writes, and the
# replica catches up before it takes over. A lock stored as a row is replicated, but releasing
# it on the old primary fails. That row then blocks other clients until a sweeper deletes it.
# Locks taken with SELECT FOR UPDATE are not replicated, so the new primary can grant them
# again.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 500ms
wait: 20s
lease: 5s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: fail_over, who: master, at: 3s}
stop:
  duration: 10s
--- # replica_promoted_cut
# Replication is cut, the primary is killed, and a replica is promoted. MariaDB's
# semi-synchronous replication stops waiting for replicas after two seconds, so the current
# holder's row is lost. The previous holder's row remains on the replica and blocks other
# clients until a sweeper deletes it. PostgreSQL waits for its standbys and commits no grants
# while replication is cut. With synchronous_commit=local, PostgreSQL also loses the lock.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 4s
wait: 20s
lease: 5s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: cut, who: replication, at: 1s, for: 8s}
  - {do: kill, who: master, at: 7s}
  - {do: fail_over, who: master, at: 7200ms}
stop:
  duration: 14s
--- # server_killed
# A server is killed and restarts with the data it had saved to disk. A client that held a lock
# before the crash still believes that it holds the lock.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 50ms
wait: 20s
lease: 5s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: kill, who: server 1, at: 2s, for: 2s}
stop:
  duration: 10s
--- # server_paused
# The only server is paused for longer than the session timeout. When it resumes, it expires all
# sessions and releases their locks, although the holders are still working.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 12s
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: pause, who: server 1, at: 500ms, for: 8s}
stop:
  duration: 14s
--- # stale_release
# The holder is paused until its lease expires, and then releases a lock that now belongs to a
# second client. If the release does not check the owner, a third client can acquire the lock
# too. The paused holder causes a violation with every release method. Only an unsafe release
# also causes violations between the other clients.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 1500ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  # It resumes at 2.75 s, in the middle of the second client's hold.
  - {do: pause, who: holder, at: 500ms, for: 2250ms}
stop:
  duration: 8s
--- # stale_release_between
# The holder releases with two commands: GET to check the owner, and then DEL. It is paused
# between them until its lease expires, so it deletes the next holder's lock. The command
# timeout is longer than the pause, because a client that timed out would not send DEL.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 1500ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
command_timeout: 10s
give_up_after: 20s
floor: 0s
faults:
  - {do: pause, who: holder, on: GET, for: 3s}
stop:
  duration: 10s
--- # two_writers
# Clients connect to different nodes of a multi-primary cluster. Row locks are local to each
# node, so two clients can hold the same row lock at once. The cluster detects conflicts only
# between writes.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 20ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
stop:
  duration: 6s
--- # unindexed_for_update
# Each client uses a different key, and one client is paused for three seconds while holding its
# lock. With an index on the key column, the other clients are unaffected. Without an index,
# SELECT FOR UPDATE locks every row that it scans, so all clients wait for the paused holder.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: own
hold: 100ms
wait: 20s
lease: 2s
session_timeout: 4s
retry: jittered(5ms, 20ms)
warmup: 0s
give_up_after: 20s
floor: 0s
faults:
  - {do: pause, who: holder, at: 2s, for: 3s}
stop:
  duration: 8s
--- # work_outlives_lease
# Each holder works for 3 s with a lease of 1 s and does not renew it. Another client acquires
# the lock while the holder is still working.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 3s
wait: 20s
lease: 1s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
stop:
  duration: 10s
--- # work_outlives_lease_renewed
# Each holder works for 3 s with a lease of 1 s and renews it three times per second. No other
# client should acquire the lock during that time.
load:
  loop: closed
  instances: 4
  clients: 1
participants: 4
keys: one
hold: 3s
wait: 20s
lease: 1s
session_timeout: 4s
retry: jittered(5ms, 20ms)
guard: register
warmup: 0s
give_up_after: 20s
floor: 0s
renew: true
stop:
  duration: 10s
