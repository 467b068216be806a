# Describes the fields of stored::run_record for the JSON schema of run.json. After a change to
# either, build the target run_schema and run it from the root of the repository.
#
# A key is the path of a field, without array indexes. It ends with "?" if files of earlier versions
# can lack the field. "$" is the document, and "$NAME" a struct that several fields have. A value is
# the description, or a map of JSON Schema keywords that are merged into the generated ones.

$:
  $schema: 'https://json-schema.org/draft/2020-12/schema'
  $id: 'run.schema.json'
  title: 'lockmark run.json, schema_version 1.x'
  description:
    The result of one lockmark run. Unknown values are null. Minor versions only add fields. A
    suffix such as _ns or _s gives the unit of a field.

schema_version:
  description: The version of this format, as major.minor.
  pattern: '^1\.[0-9]+$'

run: The configuration of the run and how it ended.
run.id: The run ID, which is part of the run folder's name and of the names on the server.
run.scenario: The job's name, which is its file name without the extension.
run.lock: The lock's name, as backend/algorithm.
run.implementation: The library or published recipe that the lock follows.
run.features: The lock's features, separated by commas.
run.workload: The workload's name.
run.topology_kind?:
  The topology label of the metrics. It differs from topology only if that is a URL. Since 1.22.
run.reimplements?: The library whose lock this built-in lock reimplements. Since 1.22.
run.topology: The server topology, or the target's name in a targets file.
run.target: The target URL, with passwords redacted.
run.arguments: The command line, with secrets redacted.
run.seed: The random seed.
run.loop:
  description: The load model.
  enum: [closed, open, poisson, partly_open]
run.instances: The number of simulated application processes.
run.clients_per_instance: The number of clients in each instance.
run.keys: The number of lock keys.
run.wait_ns:
  description: The acquire timeout. For a mixed job, the shortest one.
  minimum: 0
run.lease_ns:
  description: The length of the lease.
  minimum: 0
run.rtt_ns?:
  description:
    The delay that lockmark's proxies added to each round trip between clients and servers. Added in
    1.6.
  minimum: 0
run.rtt_jitter_ns?:
  description: The maximum random delay that was added on top of `rtt_ns`. Added in 1.11.
  minimum: 0
run.started_utc: The start of the measurement window, in ISO 8601 format.
run.window_s: The length of the measurement window.
run.warmup_s: The length of the warm-up.
run.status:
  description:
    How the run ended. A killed run keeps the status `running`. `server_lost` means that no server
    could be reached for the job's `give_up_after` time.
  enum: [running, complete, interrupted, server_lost, failed]
run.complete: True if the run ended normally. Tables do not rank incomplete runs.
run.why: The reason why the run is incomplete, or null.
run.connections?: >-
  The job's connection mode: `auto`, `per_client`, `pool(N)` or `shared`. Added in 1.12.
run.short_why?: >-
  `why` without the part about an incomplete clean-up. Added in 1.21.

verdict: The results of the safety, progress and validity checks.
verdict.held:
  True if the run tested the lock and found no safety violation, and false if it found a violation.
  Null if the run could not have detected a violation. Since 1.17, it is also null if the run found
  none but did not finish or fell short of its job.
verdict.untested?:
  The reason why the run could not have detected a violation. Null if the lock was tested. Added in
  1.4.
verdict.violations:
  The number of safety violations. Overlaps, stale tokens and guard findings often show the same
  failure, so only the largest of these three counts is used. Lost updates and reentrancy failures
  are added to it.
verdict.cause?: >-
  How the cluster may explain the violations: `cause_split`, `cause_resource_split`,
  `cause_failover` or `cause_unproven`. Null if there are no violations or nothing points to the
  cluster. Added in 1.16.
verdict.valid:
  False if the run is INVALID, which means that its performance results are unreliable. Since 1.17,
  it is also false if the run ended early.
verdict.bound:
  The string `>=` if the load generator limited a closed-loop run or other programs starved the run,
  and otherwise null. Throughput is then a lower bound, and latencies are upper bounds.
verdict.incomplete?: >-
  True if the requested experiment did not take place: a host or participant was lost, part of the
  load was not offered, a fault was not injected, or the code under test differed. The run is then
  INVALID, and the first `reasons` name the shortfall. Added in 1.14.
verdict.only_noise?:
  True if the run is INVALID only because of delays in the load generator or its host. The whole
  load was delivered, so an upper limit on latency can still pass. Added in 1.14.
verdict.saturated: True if the lock could not sustain the offered rate of an open-loop run.
verdict.reasons: Sentences that explain the validity verdict.
verdict.messages?: The entries of `reasons` in machine-readable form. Added in 1.3.
verdict.safety_class:
  description: The safety class that the lock declares. It is not measured.
  enum: [none, best-effort, lease+token, session, transaction]
verdict.exposure: How thoroughly the run tested mutual exclusion.
verdict.exposure.of:
  The unit of `chances`. It is `requests that met a hold`, or `commits that met another` for
  optimistic locks.
verdict.exposure.chances:
  The number of requests made while another client held the key, for which a wrong grant would have
  been detected. Before version 1.4, this field counted owner changes.
verdict.exposure.owner_changes?:
  The number of times that a key passed from one client to another. Null for optimistic locks. Added
  in 1.4.
verdict.exposure.violation_share_below_95:
  The 95% upper confidence limit for the violation rate, calculated as 3 / `chances`. Null if there
  was a violation or `chances` is 0.
verdict.starved_role?:
  A message, with an id and values, if the readers or the writers starved. Added in 1.23.
verdict.even_arrivals?:
  A message, with an id and values, if evenly spaced arrivals kept the clients from contending.
  Added in 1.22.
verdict.checked?:
  How much of the run was checked. lockmark drops keys from the check if it cannot keep up. Null
  while the run is in progress. Added in 1.14.
verdict.checked.all:
  True if every attempt was checked. Otherwise `held`, `progress`, `exposure`, `safety`, `handoff`,
  `faults` and the per-key values in `fairness` cover only the checked keys.
verdict.checked.keys:
  The number of keys that were checked until the end of the run, or until checking stopped.
verdict.checked.key_share: >-
  `keys` as a share of all keys, from 0 to 1.
verdict.checked.grant_share:
  The share of all grants that was checked, including the warm-up, from 0 to 1.
verdict.checked.sampled_from_s:
  When the first keys were dropped, relative to the start of the measurement. Null if none were.
verdict.checked.stopped_at_s:
  When the last keys were dropped, relative to the start of the measurement. Null if some keys were
  checked until the end.
verdict.checked.message:
  The same information as a sentence in machine-readable form. Null if every attempt was checked.
verdict.drifting: Whether latency rose or fell during the run.
verdict.drifting.known: True if the run had enough data to test for a trend.
verdict.drifting.drifts:
  True if the median latency had a statistically significant trend of at least 2% per minute and 5%
  over the run.
verdict.drifting.change_per_minute:
  Always null after version 1.4. Earlier versions stored the relative change in median latency per
  minute.
verdict.drifting.first_p50_ns?:
  The median latency in the first fifth of the measurement window. Added in 1.5.
verdict.drifting.last_p50_ns?:
  The median latency in the last fifth of the measurement window. Added in 1.5.
verdict.stuck?:
  True if `progress.state` is `stuck`. This field is independent of `held`, and is null until the
  run ends. Added in 1.12.
verdict.progress?:
  Whether the lock served its clients, and whether every key could still be acquired at the end of
  the run. Null until the run ends. Added in 1.12.
verdict.progress.state:
  description: The state of the keys at the end of the run.
  enum: [ok, unconfirmed, expected, stuck]
verdict.progress.suspect_keys: The number of keys that may have stayed locked without a holder.
verdict.progress.probed_keys:
  The number of keys that a new client tried to acquire after the load ended.
verdict.progress.keys: Findings for up to 20 keys, with the most severe first.
verdict.progress.keys.key: The key's number.
verdict.progress.keys.state:
  description: The progress verdict for this key.
  enum: [ok, unconfirmed, expected, stuck]
verdict.progress.keys.blocked_ns:
  description: How long the key stayed locked after the last event that could explain the blockage.
  minimum: 0
verdict.progress.keys.allowed_ns:
  description: How long the key may stay locked, given the lock's lease, session timeout or sweeper.
  minimum: 0
verdict.progress.keys.text: A description of the finding.
verdict.progress.keys.message: The description in machine-readable form.
verdict.progress.unserved?:
  Up to 20 intervals without a grant that nothing excuses, with leaks first. Added in 1.21.
verdict.progress.unserved.kind:
  description: What the interval shows.
  enum: [leak, blocked_key, starvation, outage]
verdict.progress.unserved.server?:
  The cluster member that its clients were connected to, if that is known. Added in 1.23.
verdict.progress.unserved.key: The key's number, if the finding is about one key.
verdict.progress.unserved.client:
  The client's number among all clients, if the finding is about one client.
verdict.progress.unserved.from_s:
  The start of the interval, relative to the start of the measurement window.
verdict.progress.unserved.until_s: The last time at which a request failed or was still waiting.
verdict.progress.unserved.text: A description of the finding.
verdict.progress.unserved.message: The description in machine-readable form.
verdict.progress.stopped_ns?:
  The length of an unexcused outage at the end of the measurement, or 0. Added in 1.21.
verdict.probe?:
  The result of the lock probe before the load. Null if the run did not get that far. Added in 1.17.
verdict.probe.state:
  description: >-
    `granted_twice` counts as one violation, and `never_freed` as a stuck key.
  enum: [passed, 'off', inconclusive, granted_twice, never_freed]
verdict.probe.text: What the probe observed.
verdict.errors?:
  Calls that reached no server or had an unknown outcome, and lost sessions. Added in 1.12.
verdict.errors.total:
  The number of errors, including errors in the warm-up and in calls that were retried.
verdict.errors.failed_operations: The number of operations that ended as unavailable or in doubt.
verdict.errors.operations: The number of measured attempts, plus their renewals and releases.
verdict.errors.unexpected: True if there were errors that no fault excuses.
verdict.errors.many: True if there were enough unexpected errors to make the run INVALID.
verdict.errors.from_s:
  The start of the first interval with errors, relative to the start of the measurement window.
verdict.errors.until_s: The end of the last interval with errors.
verdict.errors.texts: Up to 16 error messages, with the most common first.
verdict.errors.texts.text: The error message.
verdict.errors.texts.count: The number of occurrences.
verdict.errors.message: A summary of the errors in machine-readable form.
verdict.errors.logged?:
  Up to 16 groups of errors that an external client wrote to `adapter.log` during the load, with the
  most common first. Added in 1.18.
verdict.errors.logged.text: The first message of the group.
verdict.errors.logged.count: The number of messages.
verdict.bottleneck?:
  The cause that limited the run. Null if no attempt reached the lock, unless a hang or deadlocks
  explain that. Added in 1.12.
verdict.bottleneck.kind:
  description:
    The [cause](../../docs/design/measurement.md#bottleneck). The values after `none` were added in
    1.18, and `starvation` in 1.23.
  enum: [hot_key, server, pool, clients, load_generator, outage, none, slow_acquire, slow_release,
    late_wake, hidden_pool, starvation, deadlock, errors, hang, unknown]
verdict.bottleneck.text: The finding, and what to change if a remedy is known.
verdict.bottleneck.message: The same text in machine-readable form.
verdict.bottleneck.key_wait_share:
  The share of the clients' busy time that they spent waiting for held keys.
verdict.bottleneck.pool_wait_share:
  The share of the clients' busy time that they spent waiting for a pooled connection.
verdict.bottleneck.server_cpu_share:
  The CPU use of the busiest server's main thread, as a share of one core. Redis only.
verdict.bottleneck.server_fsync_share:
  The share of the time that the busiest server spent syncing its log. ZooKeeper and etcd only.
verdict.bottleneck.second?: A second cause with a similar share of the time. Added in 1.21.
verdict.bottleneck.second.kind: As for the first cause.
verdict.bottleneck.second.text: The finding.
verdict.bottleneck.second.message: The same text in machine-readable form.
verdict.bottleneck.tail?:
  The cause of the slowest 1% of the attempts, if it is another one. Added in 1.21.
verdict.bottleneck.tail.kind: As for the first cause.
verdict.bottleneck.tail.text: The finding.
verdict.bottleneck.tail.message: The same text in machine-readable form.
verdict.bottleneck.account?:
  The causes of the clients' waiting time, the largest first. Added in 1.21.
verdict.bottleneck.account.kind: As for the first cause.
verdict.bottleneck.account.share: Of the waiting time.
verdict.bottleneck.account.text: The finding.
verdict.unexcused?: What the faults of the run do not excuse. Null without faults. Added in 1.21.
verdict.unexcused.errors?: The number of errors.
verdict.unexcused.release_not_owner?: The number of locks that were gone at their release.
verdict.unexcused.renewals_lost?: The number of failed renewals.
verdict.unexcused.success_rate?:
  The success rate while no fault had an effect, or null if there were too few attempts.
verdict.unexcused.top_error?: The most common of these errors.
verdict.noise?:
  How much [noise](../../docs/design/measurement.md#noise) could have changed the metrics. Added in
  1.21.
verdict.noise.source: >-
  `host` if this machine was busy, or `load_generator` if lockmark was the limit. Null if no value
  is marked.
verdict.noise.marks_tps: True if TPS is a lower bound.
verdict.noise.marks_from_quantile: This quantile and all higher latencies are upper bounds.
verdict.noise.changes_answer: True if TPS or the median could be far better.
verdict.noise.tps_gain: The factor by which TPS could be higher.
verdict.noise.failed_share: The share of the attempts that noise may have made fail.
verdict.noise.best_latencies: The lowest percentiles that a quiet host could have given.
verdict.noise.best_latencies.q: The quantile.
verdict.noise.best_latencies.value_ns:
  description: The latency.
  type: integer
verdict.noise.time_factor: The factor by which more CPU time could have shortened a wait.
verdict.noise.stalls_ns: The most that stalls can have added to one time.
verdict.noise.backlog_ns: The most that their backlog can have added to one wait.

conclusion?: The verdict of the run, which every other output shows too. Added in 1.17.
conclusion.grade:
  description: The worst grade of any obligation.
  enum: [pass, qualified, undecided, error, fail]
conclusion.exit_status: The exit status that follows from the grade.
conclusion.headline: The verdict and its reason.
conclusion.obligations: What the run had to show.
conclusion.obligations.kind: For example, `exclusion` or `limit`.
conclusion.obligations.subject: The limit or row that the obligation is about.
conclusion.obligations.state:
  description: An obligation starts as `unknown`.
  enum: [unknown, proven, refuted]
conclusion.obligations.observations: The number of observations that prove it.
conclusion.obligations.text: What was found.
conclusion.obligations.cause: One word for programs, such as `server_lost`.

counts: Counts for the attempts that were scheduled to start in the measurement window.
counts.attempts:
  All attempts. This is the sum of the eight fields from `granted` to `in_flight_at_end`.
counts.granted: Attempts that acquired the lock. For optimistic locks, attempts that committed.
counts.refused_busy:
  Attempts that were refused before the timeout and not retried. Before 1.17, an early refusal by a
  waiting lock counted as `refused_deadline`.
counts.refused_deadline: Attempts that timed out while waiting for the key.
counts.refused_conflict:
  Attempts on an optimistic lock that failed because other clients committed first.
counts.unavailable: Attempts that could not reach a server before the timeout.
counts.doubt_deadline: Attempts with an unknown outcome because the server did not reply in time.
counts.doubt_lost:
  Attempts with an unknown outcome because the connection was lost or the client threw an exception.
counts.in_flight_at_end: Attempts that were still waiting when the run ended.
counts.dropped:
  Open-loop arrivals that were discarded because the backlog was full. They do not count as
  attempts.
counts.tries: Acquire calls, including the retries of polling locks.
counts.release_not_owner: Releases that failed because the client no longer held the lock.
counts.release_doubt: Releases with an unknown outcome.
counts.release_unavailable: Releases that could not reach a server.
counts.renewals: Successful lease renewals.
counts.renewals_lost: Failed lease renewals. The client continued its work without the lock.
counts.renewals_late?:
  Renewals made after the lease could have expired, including renewals by a lock's watchdog. Older
  files lack this field.
counts.broken_promises: >-
  Reentrancy failures: nested acquires or releases that the lock refused to its current holder.
counts.holds_stopped?: >-
  Holds that a client with `holder: careful` ended early because it might have lost the lock. Added
  in 1.7.

success_rate:
  The fraction of attempts that were granted, from 0 to 1. Since 1.14, dropped attempts count as not
  granted. If the job writes, an attempt must also commit or find its row sold out.
tps:
  The throughput, in grants per second of the measurement window. If the job writes, commits per
  second of `writes.selling_s`.
samples: The number of attempts in the measurement window.

longest_gap?:
  description:
    The longest period in the measurement window in which no key was granted. Added in 1.1.
  additionalProperties: false
longest_gap.length_ns: The length of the period.
longest_gap.began_ns: The start of the period, relative to the start of the measurement window.

faults?:
  description: An array that describes the effect of each fault on the lock. Added in 1.2.
  items: {additionalProperties: false}
faults.kind: The fault's action and target, such as `kill_master`.
faults.text: A description of the fault.
faults.at_s: The start of the fault, relative to the start of the measurement window.
faults.for_s:
  description: The duration of the fault, or 0 for an instantaneous fault.
  minimum: 0
faults.recovery_ns:
  The time from the fault until grants resumed, or null if they never resumed. Since version 1.6,
  this is the time for the key that recovered last.
faults.keys?: The number of requested keys whose grants were interrupted. Added in 1.6.
faults.keys_never?: The number of interrupted keys that were never granted again. Added in 1.6.
faults.violations: The number of safety violations attributed to this fault.
faults.violations_among_others:
  The number of these violations that did not involve the hold targeted by the fault.
faults.predicted:
  The expected recovery time, as a range from `least_ns` to `most_ns`, with an explanation in `why`.
  `most_ns` is null if no recovery is expected. The whole field is null if there is no prediction.
faults.predicted.least_ns: The shortest expected time.
faults.predicted.most_ns: The longest expected time. Null if no recovery is expected.
faults.predicted.why: An explanation.
faults.agrees:
  True if the measured recovery time matches the prediction. Null if there is no prediction or the
  run ended too early to compare.
faults.blocked_ns?:
  description:
    How long after the fault requests still showed that a key was blocked. The lock recovered
    between this time and `recovery_ns`. Always 0 for a standby job. Added in 1.21.
  minimum: 0
faults.harmless?:
  True if the fault only delayed calls briefly, so that it excuses nothing. Added in 1.21.

cluster?:
  An object with the results of inspecting the lock's cluster and that of `resource.target`, before
  and during the run. It is null if there are only temporary `local:` servers and targets that
  lockmark cannot inspect. Added in 1.16.
cluster.unproven:
  Why lockmark could not confirm that the target is one writable cluster. Null if it could.
cluster.events:
  The changes of the cluster that the job's faults did not cause, up to 50 of each kind. Each is
  also in `marks`.
cluster.events.kind: >-
  `failover`, `split_target` or `read_only`.
cluster.events.from_s:
  The last inspection before the change, relative to the start of the measurement window.
cluster.events.until_s: The inspection that found the change.
cluster.events.text: A description that names the servers.
cluster.events.message: The description in machine-readable form.

marks?:
  description:
    An array of events on the run's timeline, such as injected faults and stalls of the load
    generator. Added in 1.2.
  items: {additionalProperties: false}
marks.at_s: The start of the event, relative to the start of the measurement window.
marks.for_s:
  description: The duration of the event, or 0 for an instantaneous event.
  minimum: 0
marks.kind: The type of event, such as `kill_master` or `host_lost`.
marks.text: A description of the event.

quantiles:
  Latency over all attempts, including failed attempts. Since 1.20, the latency of an optimistic
  lock ends with the read that led to its commit.
quantiles.response: The time from the scheduled start of an attempt to the grant.
quantiles.service:
  The time from the first request of an attempt to the grant. Attempts that never left the backlog
  are left out.

durations: Distributions of the other durations that lockmark measures.
durations.hold: The time from the grant until the release was sent.
durations.release: The time from sending a release to receiving its reply.
durations.timer_lag: How late the load generator started attempts for which a client was free.
durations.thread_lag?:
  How long due attempts and replies waited because their load thread was busy. The wait of a reply
  is estimated from the times at which the thread polled its connections. Added in 1.25.
durations.queue_lag: How long attempts waited because all clients were busy.
durations.loop_lag: How late the load threads woke up for their periodic timer.
durations.hiccup: How late an idle thread woke up. This measures the machine's scheduling delays.
durations.pipe?:
  The IPC overhead per call to an external client, which is subtracted from response and service
  times. The overhead is 0 if the client's replies have no timestamps. The distribution is empty if
  the client ran planned cycles. Added in 1.1.
durations.renewal?: The time from when a renewal was due until the server replied. Added in 1.2.
durations.pool_wait?:
  How long requests waited for a pooled connection. Response and service times include this wait.
  Added in 1.12.

waits?:
  The [wait profile](../../docs/design/measurement.md#wait-profile) of the measured attempts,
  including failed ones. Times are relative to the start of the measurement window. Added in 1.18.
waits.all: The parts of all attempts' latency.
waits.slowest: The same for the slowest 1 % of the attempts.
waits.mean_ns: The mean latency. A failed attempt counts with the time that it really took.
waits.when?:
  The period in which the attempts with three quarters of the wait ended, if it is shorter than a
  third of the window. Added in 1.23.
waits.when.from_s?: Its start.
waits.when.until_s?: Its end.
waits.when.share?: Its share of the whole wait.
waits.slowest_mean_ns: The same for the slowest 1 %.
waits.lone_acquire_ns: The time of an acquire without other load. Null if it was not measured.
waits.lone_release_ns: The same for a release.
waits.keys:
  Up to 5 keys with the most waiting. Empty if agents checked their own keys. For more than 2,048
  keys, the sums of rarely used keys may be too low.
waits.keys.name: The key.
waits.keys.attempts: Its attempts.
waits.keys.wait_ns: Their total wait after they got a client.
waits.keys.blocked_ns: The part of it in which the key was held or being released.
waits.slow_attempt:
  An attempt whose wait is within 10 % of the longest. Null if there is none, or if agents checked
  their own keys.
waits.slow_attempt.key: Its key.
waits.slow_attempt.client: Its client, counted over all instances.
waits.slow_attempt.due_ns: Its scheduled start.
waits.slow_attempt.began_ns: Its first request.
waits.slow_attempt.ended_ns: Its grant or failure.
waits.slow_attempt.granted: True if it got the lock.
waits.slow_attempt.parts: The parts of its latency.
waits.slow_attempt.other_grants: Grants of its key to other clients during its wait.
waits.slow_attempt.holders:
  The last 100 holds of its key during its wait, as columns of equal length.
waits.slow_attempt.holders.client: The holders.
waits.slow_attempt.holders.granted_ns: Their grants.
waits.slow_attempt.holders.release_sent_ns: The starts of their releases, or null if later.
waits.slow_attempt.holders.release_ended_ns: The ends of their releases, or null if later.
waits.hang: Null unless calls of an external client never returned.
waits.hang.server_replies:
  Whether the server replied to lockmark after the load. Null if lockmark cannot ask it.
waits.hang.text: A summary.
waits.hang.keys: Up to 5 keys with the most clients, when the window ended.
waits.hang.keys.name: The key.
waits.hang.keys.holders: The clients that held it.
waits.hang.keys.releasers: The clients that were releasing it.
waits.hang.keys.waiters: The clients that waited for it.
waits.hang.of_client?:
  True if most calls never returned, although the server replies. Added in 1.21.
waits.requests:
  Null unless `lockmark run` recorded requests, because calls were slow or waiters woke late.
waits.requests.text: Where the time went, or why the traffic cannot be read.
waits.requests.lone: One cycle without contention.
waits.requests.handoff: A holder's release and a waiter's acquire.

handoff:
  The time from a release to the next grant of the same key. All fields are null for optimistic
  locks and for locks with several holders.
handoff.transfer: Hand-offs to a different client.
handoff.self_reacquire: Hand-offs in which the same client acquired the key again.
handoff.idle_while_wanted_share:
  The fraction of time in which a key was free while a client waited for it, averaged over all keys.
handoff.held_share: The fraction of time in which a key was held, averaged over all keys.
handoff.saturated_identity: >-
  A consistency check for runs with one key: throughput times the sum of mean hold time and mean
  hand-off time. It should be close to 1.

fairness: How evenly the grants were distributed among the clients.
fairness.jain_run: Jain's fairness index of the grants per client, over the whole run.
fairness.jain_windowed:
  The mean of Jain's index over fairness windows. A window is 4n consecutive grants of a key with n
  competing clients.
fairness.windows: The number of complete fairness windows.
fairness.owner_change_share:
  The fraction of grants that went to a different client than the previous grant of the key.
fairness.working_set_size:
  The mean number of different clients that acquired the key in a fairness window.
fairness.grants_to_reacquire_median:
  description: The median number of grants until the same client acquired the key again.
  minimum: 0
fairness.bypass_p99:
  description: The p99 of the number of later arrivals that overtook a waiting client.
  minimum: 0
fairness.bypass_max:
  description: The largest number of later arrivals that overtook a waiting client.
  minimum: 0
fairness.longest_wait_ns:
  The longest wait that overlaps the measurement window, from the first request. It includes failed
  attempts.
fairness.grants_per_client_min: The lowest number of grants to any client.
fairness.clients_without_grant?:
  The number of clients without a grant in the measurement window. Since 1.22.
fairness.grants_per_client_max: The highest number of grants to any client.
fairness.grants_per_client?:
  The number of grants to each client, indexed by client number. Null if there were no grants or
  more than 1,000 clients. Added in 1.2.
fairness.worst_success?:
  The client with the lowest success rate, among clients with at least five attempts. Null if no
  client qualifies. Added in 1.5.
fairness.worst_success.client: The client's number.
fairness.worst_success.attempts: The number of attempts by this client.
fairness.worst_success.granted: The number of grants to this client.
fairness.worst_success.rate:
  description: The client's success rate, from 0 to 1.
  minimum: 0
fairness.worst_response?:
  The client with the highest p99 latency. It is measured only in runs with up to 400 clients. Added
  in 1.5.
fairness.worst_response.client: The client's number.
fairness.worst_response.quantiles: The client's p99, accurate to two significant digits.
fairness.worst_response.quantiles.q: The quantile, 0.99.
fairness.worst_response.quantiles.n:
  description: The number of attempts by this client.
  minimum: 0
fairness.worst_response.quantiles.supported:
  True if the client made enough attempts to estimate the p99, or to show that it exceeds the
  acquire timeout.
fairness.worst_response.quantiles.value_ns: The latency at this quantile.
fairness.worst_response.quantiles.refused?:
  True if the quantile falls among attempts that were refused before their timeout. Added in 1.20.
fairness.worst_response.why_unknown:
  The reason why the worst client could not be determined, or null.
fairness.starvation?: Notes about starved clients, in machine-readable form. Added in 1.5.

server_cpu_ns_per_cycle?:
  The [CPU time](../../docs/design/measurement.md#server-cpu-time) of all the lock's nodes per
  cycle, without their idle cost. Added in 1.24.

server_cpu?: How that CPU time was measured. Null without a server. Added in 1.24.
server_cpu.unknown:
  A message, with an id and values, that says why `server_cpu_ns_per_cycle` is null.
server_cpu.source?:
  description:
    Where the CPU time comes from. This and the following fields are missing if none was read.
  enum: [process, statistics]
server_cpu.cycles_per_s?: The rate at which the cost was measured.
server_cpu.connections?: The connection mode in effect. Empty for an external client.
server_cpu.nodes?: The number of nodes, including those that were not read.
server_cpu.busiest_node?: The node with the highest cost.
server_cpu.busiest_node_ns_per_cycle?: Its CPU time per cycle.
server_cpu.cores?: The cores that the nodes used under load.
server_cpu.idle_cores?: The cores that they used before the load.
server_cpu.main_thread_share?:
  The share of a core that a local server's thread used, if it did most of the work. Otherwise 0.
server_cpu.core_wait_share?:
  The share of their runnable time in which the threads of local servers waited for a core.

cost_per_acquire:
  The traffic per grant, including the warm-up and the drain. Client-side traffic is null for
  external clients.
cost_per_acquire.grants:
  description: The number of grants, including the warm-up and the drain.
  minimum: 0
cost_per_acquire.client_commands_per_grant: Commands sent by the clients, per grant.
cost_per_acquire.round_trips_per_grant: Round trips to the servers, per grant.
cost_per_acquire.bytes_out_per_grant: Bytes sent by the clients, per grant.
cost_per_acquire.bytes_in_per_grant: Bytes received by the clients, per grant.
cost_per_acquire.wakeups_per_grant: Waiting clients woken by the server, per grant.
cost_per_acquire.reconnects: The total number of reconnections.
cost_per_acquire.server_commands_per_grant:
  Commands per grant according to the server's counters. This includes commands inside scripts and
  commands from other applications.
cost_per_acquire.server: The increase in each server counter during the run.

nodes?:
  The [latency and errors](../../docs/design/measurement.md#server-nodes) of each server node. Empty
  for an external client. Added in 1.25.
nodes.address: >-
  `HOST:PORT`, or the path of a Unix socket.
nodes.requests: The requests that were timed. They did not fail, and did not wait for a key.
nodes.errors: The requests that got an error or no reply, and the connections that failed.
nodes.mean_ns: The mean latency of the timed requests.
nodes.p50_ns: The median latency of the timed requests.
nodes.p99_ns: The 99th percentile of the latency of the timed requests.
nodes.max_ns: The highest latency of the timed requests.

resources?:
  description:
    The [resources](../../docs/design/measurement.md#server-resources) that the servers report.
    Added in 1.18.
  properties:
    connections:
      $ref: '#/$defs/resource'
      description: Open connections. Not for etcd.
    subscriptions:
      $ref: '#/$defs/resource'
      description: Subscribed channels and patterns. Redis only.
    watches:
      $ref: '#/$defs/resource'
      description: Watches. ZooKeeper and etcd only.

safety: Details of the safety check, which also covers the warm-up and the drain.
safety.holders_allowed?:
  The number of clients that may hold a key at the same time, or null if there is no limit. Added in
  1.1.
safety.certain_violations:
  The number of overlaps between holds that lasted longer than the clock error.
safety.possible_violations:
  The number of overlaps that clock error could explain. They do not affect the verdict.
safety.stale_tokens: The number of grants whose fencing token did not increase.
safety.lost_updates:
  The number of commits that an optimistic lock confirmed but lost, or the unexpected lost updates
  of a job that writes.
safety.broken_promises: >-
  Reentrancy failures: nested acquires or releases that the lock refused to its current holder.
safety.orphaned?: Holds whose client died before releasing the lock. Added in 1.2.
safety.orphaned.holds: The number of orphaned holds.
safety.orphaned.longest_ns: The longest time from a holder's death to the next grant of its key.
safety.guard?: >-
  Results from the guard register. Null unless the job sets `guard: register`. Added in 1.2.
safety.guard.writes: The number of writes to the register.
safety.guard.lost_updates: The number of writes that overwrote another holder's update.
safety.guard.stale_accesses:
  The number of reads and writes that a fencing token check would have rejected.
safety.guard.writes_without_token: The number of writes by holders that had no fencing token.
safety.guard.misjudged_without_order?:
  The number of writes that would be wrongly accepted or rejected if the resource checked only for
  the most recently seen token, instead of the highest token. Added in 1.10.
safety.guard.fenced: True if the lock issues fencing tokens.
safety.examples: The first overlaps between holds.
safety.holds?:
  Samples of the hold history, which the HTML report draws. `client`, `granted_ns` and
  `release_sent_ns` are parallel arrays, ordered by the end of each hold. Added in 1.9.
safety.holds.which:
  description:
    The type of sample. `first` has the first 200 measured holds of the first key that changed
    owner. `violation` has the holds around the first certain violation, unless `first` already
    includes it.
  enum: [first, violation]
safety.holds.key: The key's number.
safety.holds.client: The holder's client number, counted across all instances.
safety.holds.granted_ns: The start of each hold, relative to the start of the measurement window.
safety.holds.release_sent_ns: The end of each hold, relative to the start of the measurement window.
safety.holds.overlaps: Periods in which the key certainly had too many holders.
safety.holds.overlaps.from_ns: The start of the overlap.
safety.holds.overlaps.to_ns: The end of the overlap.

harness: Measurements of the load generator itself.
harness.workers: The number of load threads.
harness.participants?:
  The number of participant processes, or 0 if all instances ran in the main process. Added in 1.2.
harness.cpu_cores_used: The load generator's average CPU usage, in cores.
harness.busiest_worker_share: The CPU usage of the busiest load thread, as a fraction of one core.
harness.proxies_share?:
  The CPU usage of lockmark's proxies, as a fraction of one core. Added in 1.6.
harness.steal_share: The fraction of the machine's CPU time that the hypervisor took.
harness.times_throttled: The number of times that a CPU quota throttled the load generator.
harness.offered_per_s: The attempt rate that the job requested. Null for a closed loop.
harness.achieved_per_s: The rate at which attempts actually started. Null for a closed loop.
harness.floor:
  The load generator's performance with an in-memory lock, measured before the run. Null if this
  measurement was skipped.
harness.floor.cycles_per_s: Acquire and release cycles per second with the in-memory lock.
harness.floor.response_p50_ns: The median latency with the in-memory lock.
harness.floor.response_p99_ns: The p99 latency with the in-memory lock.
harness.littles_law:
  A consistency check that compares the sampled number of attempts in progress with the number
  calculated from timestamps.
harness.littles_law.clients_in_flight_mean:
  The mean number of attempts in progress, calculated from timestamps.
harness.littles_law.relative_difference:
  The relative difference between the sampled and calculated means.
harness.littles_law.fails:
  True if the difference exceeds both 5% and four standard errors, which makes the run INVALID.
harness.cpu_waiting_share?:
  The fraction of the measurement window in which any task on the machine waited for a CPU. Null if
  the kernel does not provide `/proc/pressure/cpu`. Added in 1.5.
harness.other_programs_cores?:
  The mean number of cores that other programs used during the window, among those that lockmark may
  use. Servers, adapters and agents of the run do not count. Null if it could not be measured. Added
  in 1.17.
harness.run_queue_cores?:
  The mean number of the run's threads on this machine that waited for a core during the window,
  including those of local servers and adapters. Null if it could not be measured. Added in 1.17.

limits?:
  The verdict on `--fail` and `--require`. Absent if there were none. Added in 1.14; before 1.17, it
  was also absent if a valid run met them.
limits.verdict:
  description: The result of the limit that is worst off.
  enum: [PASSED, FAILED, UNDECIDED]
limits.text: The reason.

client?: The code that an external client ran. Null for a built-in lock. Added in 1.14.
client.name: The adapter file, the included client, or the program and files of the command.
client.fingerprint:
  description:
    A digest of all parts. It depends on their contents, and not on the location of a checkout or on
    file times.
  pattern: '^[0-9a-f]{16}$'
client.partial:
  Whether the client may run code that the parts do not cover. Equal partial fingerprints do not
  prove identical code.
client.gaps: The reasons why the fingerprint is partial.
client.parts: The files and dependencies. Beyond 200 of one kind, the rest form one part.
client.parts.kind:
  description: The adapter itself, another local file, or a library.
  enum: [adapter, source, dependency]
client.parts.name: A path relative to the adapter's folder, or the name of a library.
client.parts.version: The version of a library, if it has one.
client.parts.digest: A digest of the contents.

provenance: The build, machine, server and job that produced the run.
provenance.lockmark_version: The version of lockmark.
provenance.git_revision: The commit from which lockmark was built.
provenance.git_dirty: True if the source tree had uncommitted changes.
provenance.compiler: The compiler's name and version.
provenance.build_type: The CMake build type.
provenance.sanitizers: The sanitizers enabled in the build.
provenance.assertions: True for a debug build. Tables do not rank runs from debug builds.
provenance.libraries: The versions of the libraries that lockmark uses.
provenance.host: The machine on which lockmark ran.
provenance.host.name: The host name.
provenance.host.kernel: The kernel version.
provenance.host.cpu_model: The CPU model.
provenance.host.cores: The number of CPU cores.
provenance.host.clock_source: The kernel's clock source.
provenance.host.load_average_before: The load average before the run started.
provenance.server: The version and settings that the server reported.
provenance.lock_options: The lock's options, including defaults.
provenance.job: The complete job, as YAML.
provenance.preflight?:
  Warnings from the checks before the load, and about unexplained reconnections or an incomplete
  clean-up. Added in 1.1.

hosts?: An array with one entry for each agent. It is empty if the run used no agents.
hosts.agent: The agent's name.
hosts.host: The agent's host name.
hosts.cores: The number of CPU cores available to the agent.
hosts.participants: The numbers of the participants that ran on this agent.
hosts.relayed?:
  True if the agent's clients reached the servers through the coordinator. Added in 1.13.
hosts.clock: The comparison between the agent's clock and the coordinator's clock.
hosts.clock.offset_ns: The agent's clock minus the coordinator's clock.
hosts.clock.exchanges: The number of message exchanges used to measure the offset.
hosts.clock.breaks:
  The number of times that the offset changed faster than normal clock drift allows.
hosts.clock.error_p50_ns:
  The median uncertainty of the agent's timestamps, sampled after each exchange.
hosts.clock.error_p99_ns: The p99 uncertainty of the agent's timestamps.
hosts.clock.error_max_ns: The maximum uncertainty of the agent's timestamps.
hosts.late_ns:
  description:
    The longest time by which a command from the coordinator arrived after it was due to take
    effect.
  minimum: 0
hosts.lost:
  True if the coordinator lost contact with the agent. The run has no data from this agent after its
  `host_lost` mark.

stages?:
  The results of each load stage, or of each step of a capacity search. Added in 1.12. If the job
  writes, their results are those of the whole operation.
stages.at_s: The start of the stage within the measurement window.
stages.length_s: The length of the stage.
stages.from_per_s: The offered rate at the start.
stages.to_per_s: The offered rate at the end.
stages.attempts: The attempts that were due during the stage.
stages.dropped: The arrivals that were dropped because the backlog was full.
stages.success_rate: The share of those attempts that were granted.
stages.tps: Grants per second during the stage, whenever they were due.
stages.response_p50_ns: The median latency.
stages.response_p99_ns: The p99 latency.
stages.follows_spike:
  True if the stage has a constant rate of at most two thirds of a preceding peak, and a comparable
  stage came before that peak.
stages.recovery_ns:
  The time until latencies returned to normal after the spike. Null if they did not, or if there was
  no spike.
stages.response_p50_refused?:
  True if the p50 falls among attempts that were refused before their timeout. Added in 1.20.
stages.response_p99_refused?:
  True if the p99 falls among attempts that were refused before their timeout. Added in 1.20.
stages.granted_p50_ns?: The median latency of the successful attempts alone. Added in 1.20.
stages.from_clients?:
  The clients at the start. Only in a closed loop, whose rates are 0. Added in 1.21.
stages.to_clients?: The clients at the end. Only in a closed loop, whose rates are 0. Added in 1.21.

trace?: The trace that the run replayed, or null. Added in 1.12.
trace.file: The path of the trace.
trace.rows: The number of requests in the whole trace.
trace.span_s: The time from its first request to its last.
trace.speed: The replay speed. Null in a capacity search, which varies it.
trace.hottest_keys: The most requested keys.
trace.hottest_keys.name: >-
  The key's rank, such as #1. Before version 1.25, the key as it appears in the trace.
trace.hottest_keys.requests:
  Its number of requests. In a trace with many keys, this can be too low by 0.1% of the rows.
trace.hottest_keys.share: Its share of all requests.
trace.distinct_keys?:
  The number of different keys. Above 10,000, it is an estimate within 2%. Added in 1.15.
trace.median_hold_ns?: The median hold time, or null if the trace has no hold times. Added in 1.15.
trace.read_as?: How the file was understood, in words. Added in 1.15.
trace.read_as.format?: The file format.
trace.read_as.time?: The source of the arrival times.
trace.read_as.key?: The source of the keys.
trace.read_as.hold?: The source of the hold times, or null if the job's hold time was used.
trace.skipped?: The rows that were not replayed, by reason. Added in 1.15.
trace.skipped.reason?: Why they were skipped.
trace.skipped.rows?: Their number.
trace.skipped.first_line?: The line of the first one.
trace.warnings?: Messages about rows that were not replayed as recorded. Added in 1.15.

operations?:
  The operations of a [mixed job](../../docs/application-workloads.md#mixed-operations), by name.
  Empty for other jobs. Added in 1.19.
roles?:
  The readers and the writers of a job with `read_share`, with the fields of `operations`. Empty for
  other jobs. Added in 1.23.

what_if?:
  The results of [`--what-if`](../../docs/explain-a-wait.md#try-changes-with---what-if). Added in
  1.23.
what_if.changes: The changes that were tried.
what_if.changes.id?:
  description: What it relieves.
  enum: [clients, pool, keys, hold, retry, rtt]
what_if.changes.name?: A description.
what_if.changes.settings?: The change as values for `--set`.
what_if.changes.outcome?:
  description: What the intervals show.
  enum: [helps, hurts, no_effect, unclear, failed]
what_if.changes.why?: Why it failed, or empty.
what_if.changes.rounds?: The number of pairs of runs.
what_if.changes.tps?: Throughput.
what_if.changes.success_rate?: The success rate.
what_if.changes.p99_ns?: The headline p99.
what_if.best: The `id` of the change that helps most.
what_if.text: The conclusion.
what_if.method: The number and length of the runs.

burst?: Null unless the job has `load.burst`. Added in 1.19.
burst.requests: The size of the burst.
burst.per_s: The arrival rate. Null if all requests arrive at once.
burst.length_ns: The time from the start to the end of the last request. Null if not all have ended.

standby?: Null unless every hold outlasts the run. Added in 1.19.
standby.takeover_ns:
  The longest time from a fault to the grant of its victim's keys. A lower bound if a dead holder
  was not replaced, and null if no takeover was due.
standby.holder_died: Whether a holder's process died.
standby.text: A summary.

deadlocks?:
  Null unless clients waited for each other in a cycle, or a built-in lock's server aborted an
  attempt as a deadlock. Added in 1.19.
deadlocks.cycles: The cycles among the checked keys that ended after the warm-up.
deadlocks.aborted_attempts: Measured attempts that the server aborted. They count as `refused_busy`.
deadlocks.cycle: The shortest cycle. Each client waits for the key that the next one holds.
deadlocks.cycle.client: The client's number in the run.
deadlocks.cycle.holds: The key that it held.
deadlocks.cycle.awaits: The key that it waited for.
deadlocks.text: A summary, with advice.

writes?: Null unless the job has `resource.write`. Added in 1.21.
writes.mode: The job's `resource.write`.
writes.target: The database that had the rows, without its password.
writes.has_lock: False for a strategy that consists only of its statements on the rows.
writes.control: Whether overwritten updates were expected, and are not violations.
writes.stock: The items in each row. Null if unlimited.
writes.counts: How the writes of the granted attempts ended.
writes.counts.committed?: The commit was acknowledged.
writes.counts.sold_out?: A row had no item left, which counts as a success.
writes.counts.rejected?: The fence or the server rejected the write.
writes.counts.timed_out?: No connection or row became free in time.
writes.counts.stopped?: A careful holder did not write.
writes.counts.failed?: An error prevented the commit.
writes.counts.in_doubt?: The commit got no reply.
writes.selling_s: >-
  The time that `tps` covers: the window, or the time until the last commit if a row sold out.
writes.retries_per_attempt:
  Retries after a busy lock or a conflict. Null if only an external client could know them. Attempts
  that found their row sold out are left out.
writes.write_p50_ns:
  The median time to read, write and commit under the lock. Null for optimistic strategies.
writes.operation:
  The time from the scheduled start until the commit and the release had both ended. Attempts that
  found their row sold out are left out.
writes.acknowledged_updates:
  Row updates whose commit was acknowledged. This and the following counts include the warm-up and
  the drain.
writes.doubtful_updates: Row updates whose commit got no reply.
writes.stored_updates: Row updates that the database counted. Null if it could not be asked.
writes.lost_updates: Updates that were overwritten, or acknowledged but not stored.
writes.oversold: Items sold beyond a finite stock.
writes.message: Describes the losses. Null if there were none.
writes.causes?:
  description: The causes of lost updates that the run has evidence for. Added in 1.22.
  items: {enum: [failover, no_lock, ended_lease, two_holders, early_release, stale_read]}
writes.protection?:
  Explains why a control, an early release or a lock with two holders lost no update. Null if the
  run has no evidence. Added in 1.22.
writes.conflicts?:
  The errors with which the server rejected statements because of concurrent transactions, including
  those of the warm-up. The most common one is first. Added in 1.22.
writes.conflicts.text: The server's error code and message.
writes.conflicts.count: The number of times that it occurred.
writes.server: The database's version and settings.
writes.overwritten_in_doubt: Further overwritten updates, which commits in doubt can explain.
writes.pool_wait_mean_ns: A holder's mean wait for a connection of the resource's own pool.
writes.fell_behind: Whether a queue of uncommitted attempts built up in an open loop.

late_grants?: Grants that came after the acquire timeout. They count as successful. Added in 1.20.
late_grants.count:
  Their number. With a timeout below 1 ms, only the grants that show that the timeout was ignored.
late_grants.max_overrun_ns: The longest time from a timeout to its grant.
late_grants.timeout_ignored:
  True if an external client was later than a last try in flight can explain.

server?:
  What the servers [reported](../../docs/explain-a-wait.md#causes-inside-the-server) about the time
  of the load. Added in 1.21.
server.work: Their work, whether or not it delayed the lock.
server.work.kind: >-
  `other_clients`, `log_sync`, `replication` or `background`.
server.work.name: A fixed phrase, or the name of a command.
server.work.server: The source of the report.
server.work.events: How often it happened. Null if it was sampled.
server.work.total_ns: Its total time.
server.item_unit: The items that the servers count, such as `nodes`.
server.items_per_grant: The items left for each grant. Null if they are few.
server.costs: Sentences about large costs to the server.

$time_ns:
  description:
    A duration in nanoseconds, or null if it is unknown. The string `"> N"` means that the duration
    is only known to exceed N nanoseconds.
  type: [integer, string, 'null']
  pattern: '^> [0-9]+$'

$quantile: A latency quantile over all attempts, with its 95% confidence interval.
$quantile.q: The quantile, from 0 to 1.
$quantile.n:
  description: The number of attempts.
  minimum: 0
$quantile.supported:
  False if there were too few attempts for a confidence interval. The three durations are then null.
$quantile.value_ns:
  The latency at this quantile. Among failed attempts it is `"> N"`, where N is the longest time
  that an attempt up to this rank took. Before 1.20, N was at least the acquire timeout.
$quantile.low_ns: The lower limit of the confidence interval.
$quantile.high_ns: The upper limit of the confidence interval.
$quantile.refused?:
  True if the quantile falls among attempts that were refused before their timeout. Added in 1.20.

$attempts: A latency distribution that includes failed attempts.
$attempts.n:
  description: The number of attempts.
  minimum: 0
$attempts.granted:
  description: The number of successful attempts.
  minimum: 0
$attempts.not_granted:
  The number of failed attempts. Quantiles treat them as slower than every successful attempt.
$attempts.mean_ns:
  The mean latency. It is a lower bound if any attempt failed. Since 1.20, a failed attempt counts
  with its own time.
$attempts.max_ns:
  The maximum latency. It is a lower bound if any attempt failed. Since 1.20, it covers every wait
  that overlaps the measurement window.
$attempts.quantiles: The p50, p90, p95, p99, p99.9 and p99.99 latencies.
$attempts.of_grants?: The latency of the successful attempts alone. Added in 1.20.
$attempts.of_failures?:
  How long the failed attempts took. Dropped arrivals have no time. Added in 1.20.

$distribution:
  A summary of measured durations. A percentile is null if there are too few samples to estimate it.
$distribution.count: The number of samples.
$distribution.mean_ns: The mean.
$distribution.p50_ns: The median.
$distribution.p90_ns: The 90th percentile.
$distribution.p99_ns: The 99th percentile.
$distribution.p999_ns: The 99.9th percentile.
$distribution.max_ns: The maximum.

$hold:
  A period in which one client held a key. Times are relative to the start of the measurement
  window.
$hold.client: The client's number, counted across all instances.
$hold.who: The client's name, such as `instance 0 client 1`. Both numbers start at 0.
$hold.granted_ns: The time of the grant.
$hold.release_sent_ns:
  The time at which the release was sent, or the end of the run if there was no release.
$hold.token: The fencing token, or 0 if the lock has no tokens.
$hold.open_at_end: True if the client never released the lock.

$violation: Two overlapping holds of the same key.
$violation.key: The key's number.
$violation.overlap_ns: The length of the overlap.
$violation.certain: True if the overlap is longer than the clock error.
$violation.first: The earlier hold.
$violation.second: The later hold.
$violation.clock_error_ns?:
  description:
    The maximum error between the two clients' clocks. It is 0 if they ran on the same host.
  minimum: 0

$message: A message in machine-readable form.
$message.id: The ID of the message template, or null for free text.
$message.values: The values to insert into the template.

$effect: A metric over the short runs. p99 is a geometric mean, and null if it fell among refusals.
$effect.before?: Its mean without the change.
$effect.after?: Its mean with the change.
$effect.low?: The lower end of the 95 % interval of `after`, relative to `before`.
$effect.high?: The upper end.
$effect.before_is_bound?: True if attempts timed out at this percentile, so `before` is too low.
$effect.after_is_bound?: The same for `after`.

$wait_shares:
  The shares of the four parts of a wait, which add up to 1. Null if there was no attempt.
$wait_shares.queued: The attempt had no client or pooled connection yet.
$wait_shares.held: Another client held the key.
$wait_shares.releasing: That client's release was in progress.
$wait_shares.free: Nobody held the key, but the attempt was not granted.

$resource: A level that the servers report. It includes changes that other programs cause.
$resource.before:
  The level on all servers before the run's clients connected, or before a later block of a gate.
$resource.peak: The highest reading, less `before`.
$resource.end: The last reading, less `before`.
$resource.growth: The change from the start of the load to the last reading.

$operation: The results of one operation of a mixed job, or of one role.
$operation.name: The operation's name.
$operation.share: Its weight as a share of all weights.
$operation.keys_per_attempt: The number of keys that it takes.
$operation.wait_ns: Its acquire timeout.
$operation.counts:
  description: Its part of the run's `counts`, from `attempts` to `dropped`.
  additionalProperties: {type: integer}
$operation.counts.attempts: As in the run's `counts`.
$operation.counts.granted: As in the run's `counts`.
$operation.counts.refused_busy: As in the run's `counts`.
$operation.counts.refused_deadline: As in the run's `counts`.
$operation.counts.refused_conflict: As in the run's `counts`.
$operation.counts.unavailable: As in the run's `counts`.
$operation.counts.doubt_deadline: As in the run's `counts`.
$operation.counts.doubt_lost: As in the run's `counts`.
$operation.counts.in_flight_at_end: As in the run's `counts`.
$operation.counts.dropped: As in the run's `counts`.
$operation.success_rate: As for the whole run. Null if it had no attempt.
$operation.tps: Its granted attempts per second of the window.
$operation.samples: Its attempts.
$operation.response: Its latencies.

$request: A message between a client and a server. A list has up to 30 of them, in order.
$request.call: >-
  `acquire` or `release`.
$request.at_ns: The start, relative to the first call.
$request.duration_ns: The time until the reply. Null if there was none.
$request.notification: True for a message that the server sent without a request.
$request.server: The server's address.
$request.text: The message, shortened and without credentials.
