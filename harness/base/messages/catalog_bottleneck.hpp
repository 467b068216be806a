// What limited a run, what its calls cost the server, and why its CPU time is unknown.
#pragma once

#include "harness/base/messages/pattern.hpp"

namespace lockmark {

// clang-format off
inline constexpr auto bottleneck_catalog = std::to_array<catalog_entry>({
    {"bottleneck_hot_key",
     "a hot key: {percent} % of the wait was behind holders, mostly of {text}. Split that key or "
     "hold it for less time",
     "热点键：{} % 的等待时间在等待持有者，主要是 {}。请拆分该键或缩短持有时间",
     finding_type::key_queue},
    {"bottleneck_hot_keys",
     "hot keys: {percent} % of the wait was behind holders. Use more keys or hold them for less "
     "time",
     "热点键：{} % 的等待时间在等待持有者。请增加键的数量或缩短持有时间",
     finding_type::key_queue},
    {"bottleneck_full_keys",
     "hot keys: they were held {percent} % of the time, so more clients would only wait. Hold "
     "them for less time, or use more keys and more clients",
     "热点键：键有 {} % 的时间被持有，增加客户端只会增加等待。请缩短持有时间，"
     "或同时增加键和客户端"},
    {"bottleneck_slow_on_hot_key",
     "slow calls on a hot key: {percent} % of the wait was behind holders and their releases. "
     "Even without other load, an acquire takes {time} and a release {time}",
     "热点键上的调用缓慢：{} % 的等待时间在等待持有者及其释放。即使没有其他负载，"
     "加锁也需要 {}，释放需要 {}"},
    {"bottleneck_slow_acquire",
     "slow calls: every acquire is slow. Even without other load it takes {time}, and a "
     "release takes {time}",
     "调用缓慢：每次加锁都很慢。即使没有其他负载也需要 {}，释放需要 {}"},
    {"bottleneck_slow_release",
     "a slow release: it takes {time}, even without other load, and an acquire takes {time}",
     "释放缓慢：即使没有其他负载也需要 {}，而加锁需要 {}"},
    {"bottleneck_late_wake",
     "late hand-offs: after a release, nobody gets the key for {time} on average, although "
     "clients wait for it",
     "交接过晚：释放之后，虽有客户端等待，平均 {} 内无人获得该键"},
    {"bottleneck_late_retry",
     "waiters retry late: after a release, the key stays free for {time} on average. Shorten "
     "the job's retry delay",
     "等待者重试过晚：释放之后，键平均空闲 {}。请缩短任务的重试间隔（retry）",
     finding_type::late_retry},
    {"bottleneck_hidden_pool",
     "a hidden pool or a shared local lock in the client: waits for free keys end when the "
     "same process releases another key. Enlarge that pool, or use more instances",
     "客户端内有隐藏的池或共享的本地锁：对空闲键的等待在同一进程释放另一个键时结束。"
     "请扩大该池，或使用更多实例"},
    {"bottleneck_deadlocks", "deadlocks: the server reported {count} during the run",
     "死锁：服务器在运行期间报告了 {} 次"},
    {"bottleneck_deadlocked", "deadlocks: the run had {count}",
     "死锁：客户端相互阻塞了 {} 次"},
    {"bottleneck_gap_locks",
     "probably deadlocks: {percent} % of the attempts timed out while inserting rows that nobody "
     "held. Use options.isolation: read_committed, or create the rows first",
     "可能是死锁：{} % 的尝试在插入无人持有的行时超时。请使用 options.isolation: "
     "read_committed，或预先创建这些行"},
    {"bottleneck_unindexed",
     "a table scan: without an index, each client locks every row. Use "
     "options.indexed: true",
     "全表扫描：没有索引时，每个客户端都会锁住所有行。请使用 options.indexed: true"},
    {"bottleneck_gave_up",
     "hot keys: {percent} % of the attempts gave up before their timeout because a key was taken. "
     "Let the lock wait for its keys, or use more keys",
     "热点键：{} % 的尝试因某个键被占用而在超时前放弃。请让锁等待这些键，或增加键的数量"},
    {"bottleneck_timed_out_on_free_keys",
     "unknown: attempts timed out although their keys mostly had no holder",
     "未知：尽管键大多无人持有，尝试仍然超时"},
    {"bottleneck_second_connection",
     "the connection pool: holders spent {percent} % of their time waiting for a second "
     "connection, because other clients were using all {count}. Take it from another pool "
     "(work: other_pool)",
     "连接池：持有者有 {} % 的时间在等待第二个连接，因为全部 {} 个连接都被其他客户端占用。"
     "请从另一个连接池获取（work: other_pool）"},
    {"bottleneck_long_operation",
     "long holds: {text} makes {percent:.2g} % of the attempts but causes {percent} % of the "
     "waiting behind holders. Shorten its holds, or give it its own keys",
     "长时间持有：{} 只占尝试的 {} %，却造成了 {} % 的排队等待。"
     "请缩短其持有时间，或让它使用独立的键"},
    {"bottleneck_logged",
     "errors inside the client: {percent} % of the attempts failed, and its log names a cause",
     "客户端内部错误：{} % 的尝试失败，其日志给出了原因"},
    {"bottleneck_hang", "a hang: the client's calls do not return",
     "挂起：客户端的调用没有返回"},
    {"hang_server_replies", "the server still replies; {text}", "服务器仍在回复；{}"},
    {"hang_server_silent", "the server does not reply to lockmark either; {text}",
     "服务器也没有回复 lockmark；{}"},
    {"hang_server_unknown", "lockmark cannot ask this server whether it replies; {text}",
     "lockmark 无法确认该服务器是否仍在回复；{}"},
    {"bottleneck_server_cpu", "the server's CPU, which was {percent} % busy",
     "服务器 CPU，使用率为 {} %"},
    {"bottleneck_other_client",
     "the server stalled: {text} from another client took {time} each time, and {percent:.2g} % "
     "of all the time. Move that work to another server",
     "服务器停顿：其他客户端的 {} 每次耗时 {}，共占 {} % 的时间。请将其移"
     "到其他服务器"},
    {"bottleneck_server_stall",
     "the server stalled: {text} took {time} each time, and {percent:.2g} % of all the time",
     "服务器停顿：{} 每次耗时 {}，共占 {} % 的时间"},
    {"bottleneck_server_step",
     "the server: {text} takes about {time} of each call's {time}",
     "服务器：{} 耗时约 {}，而每次调用共 {}"},
    {"bottleneck_server_steps",
     "the server: {text} takes about {time}, and a call of {time} waits for it several times",
     "服务器：{} 耗时约 {}，而一次 {} 的调用要多次等待它"},
    {"bottleneck_some_client",
     "the server stalled: {text} from another client or from the lock's library took {time} "
     "each time, and {percent:.2g} % of all the time",
     "服务器停顿：其他客户端或锁库的 {} 每次耗时 {}，共占 {} % 的时间"},
    {"bottleneck_server_wait",
     "the server: {text} took about {percent} % of the time in calls",
     "服务器：{} 约占调用时间的 {} %"},
    {"bottleneck_server_blocked",
     "the server: {text} from another client blocked the calls for about {percent} % of their time",
     "服务器：其他客户端的 {} 使调用阻塞了约 {} % 的时间"},
    {"bottleneck_server_shared",
     "other clients: the server was {percent} % busy, and ran {number:.0f} times as many commands "
     "as this run sent. Move that work to another server",
     "其他客户端：服务器繁忙度为 {} %，执行的命令数是本次运行所发的 {} 倍。请"
     "将其移到其他服务器"},
    {"bottleneck_both_cpus",
     "the CPUs of lockmark and the server, which wait for each other and were {percent} % and "
     "{percent} % busy",
     "lockmark 与服务器的 CPU：二者互相等待，繁忙度分别为 {} % 和 "
     "{} %"},
    {"bottleneck_machine_cpu",
     "this machine's CPU: the clients and any local servers used {number:.1f} of its {count} cores",
     "本机 CPU：客户端和本地服务器使用了 {} 个核（共 {} 个）"},
    {"bottleneck_host_stalls",
     "this machine: it stalled the load generator. Measure on a quieter one",
     "本机：压测程序被停顿。请在更空闲的机器上测量"},
    {"bottleneck_refusals",
     "refusals: {percent} % of the tries were refused although no client of this run held their "
     "key. The server gave no reason",
     "拒绝：{} % 的尝试被拒绝，但本次运行中没有客户端持有其键。服务器未说明原因"},
    {"bottleneck_stalled_calls",
     "unknown: a call usually takes {time}, but sometimes up to {time}. The client, the network "
     "or the server pauses, and the statistics that lockmark could read show no cause",
     "未知：调用通常耗时 {}，但有时长达 {}。客户端、网络或服务器出现停顿，而 l"
     "ockmark 能读取的统计信息未显示原因"},
    {"bottleneck_thinking",
     "none: nothing is saturated, and the clients think for {percent} % of their time",
     "无：没有资源饱和，客户端 {} % 的时间在思考"},
    {"bottleneck_burst",
     "a hot key: {count} holds of {time} do not fit into a wait of {time}. Use more keys, shorter "
     "holds or a longer wait",
     "热点键：{} 次、每次 {} 的持有无法在 {} 的等待内完成。请使用更多键、缩"
     "短持有或延长等待"},
    {"tail_behind_holders",
     "the slowest attempts waited for other holders of their key",
     "最慢的请求在等待其键的其他持有者"},
    {"cost_polling",
     "polling: waiters sent {number:.0f} commands per grant, or {rate:.0f}/s. A longer retry "
     "delay needs fewer",
     "轮询：每次授予对应等待者发送的 {} 条命令，即 {}/s。延长重试间隔可以减少"
     "命令"},
    {"cost_commands",
     "the server received {number:.0f} commands per grant, or {rate:.0f}/s",
     "服务器对每次授予收到 {} 条命令，即 {}/s"},
    {"cost_unseen_sync",
     "it syncs its log for each change, but does not report how long that takes",
     "它对每次修改都同步日志，但不报告其耗时"},
    {"cost_items",
     "the server gained {number:.1f} {text} per grant, and still had these {count} after the load",
     "每次授予使服务器增加 {} {}，负载结束后仍保留 {} 个"},
    {"bottleneck_server_disk", "the server's disk, which spent {percent} % of the time in fsync",
     "服务器磁盘，有 {} % 的时间用于 fsync"},
    {"bottleneck_server",
     "the server or the network: attempts spent {percent} % of their time waiting for replies, "
     "and the server does not report its CPU use",
     "服务器或网络：尝试有 {} % 的时间在等待回复，而服务器未报告其 CPU 使用率"},
    {"bottleneck_slower_under_load",
     "unknown: acquiring a free key takes {time} under this load and {time} alone, but no resource "
     "that lockmark measures was saturated",
     "未知：在此负载下获取空闲键需要 {}，单独获取需要 {}，但 lockmark 测量的资源均未饱和"},
    {"bottleneck_unheld_keys",
     "unknown: {percent} % of the wait was for contended keys that nobody held",
     "未知：{} % 的等待时间在等待无人持有的争用键"},
    {"bottleneck_clients_slow_down",
     "too few clients for this rate, but more may not help: an acquire takes {time} under this "
     "load and {time} alone",
     "客户端不足以达到该速率，但增加客户端未必有效：此负载下加锁需要 {}，单独加锁需要 {}"},
    {"bottleneck_unserved",
     "unknown: {count} of the clients got no lock at all, although keys were rarely contended",
     "未知：尽管键很少发生争用，仍有 {} 个客户端完全没有获得锁"},
    {"bottleneck_unknown", "unknown: no resource that lockmark measures was saturated",
     "未知：lockmark 测量的资源均未饱和"},
    {"bottleneck_pool",
     "the connection pool: {percent} % of the wait was for a connection from a pool of {count}. "
     "Raise the size in connections=pool(SIZE)",
     "连接池：{} % 的等待时间在等待大小为 {} 的连接池。请增大 connections=pool(SIZE)"},
    {"bottleneck_clients",
     "too few clients: nothing was saturated with {count}. Raise --clients for more TPS",
     "客户端太少：{} 个客户端未使任何资源饱和。增大 --clients 可提高吞吐量"},
    {"bottleneck_overloaded_key",
     "a hot key: the hottest key needs {rate}/s, and its holds allow {rate}/s. Split that key or "
     "hold it for less time",
     "热点键：最热的键需要 {}/s，而其持有时间只允许 {}/s。请拆分该键或缩短持有时间"},
    {"bottleneck_waiters_in_pool",
     "a hot key: the waiters for {text} occupied the pool of {count} connections, so attempts on "
     "free keys queued too. Use more keys or shorter holds",
     "热点键：等待 {} 的客户端占满了 {} 个连接的连接池，因此空闲键上的尝试也在排队。"
     "请增加键的数量或缩短持有时间"},
    {"bottleneck_sleeping_waiters",
     "waiters retry late: keys were free for {percent} % of the time in which they were wanted, "
     "while their waiters slept for {time} between tries. Shorten the job's retry delay",
     "等待者重试过晚：键在被需要的时间里有 {} % 空闲，而等待者在两次尝试之间休眠 {}。"
     "请缩短作业的重试间隔",
     finding_type::late_retry},
    {"bottleneck_clients_rate",
     "too few clients: {count} cannot deliver this rate. Use --clients {count}",
     "客户端过少：{} 个无法达到该速率。请使用 --clients {}"},
    {"bottleneck_chosen_clients",
     "too few clients: lockmark chose {count}, and {percent:.3g} % of the attempts waited for "
     "one. Use --clients {count}",
     "客户端过少：lockmark 选择了 {} 个，{} % 的尝试在等待客户端。请使用 --clients {}",
     finding_type::waited_for_client},
    {"bottleneck_passing_stall",
     "one passing stall: no lock was granted for {s} s, from {s} s, and then every attempt "
     "was served",
     "一次短暂的停顿：{} s 内未授予任何锁，始于 {} s，之后所有尝试均得到处理"},
    {"bottleneck_server_outage",
     "an outage of one server: no lock was granted for {s} s, from {s} s, and the errors "
     "({count}) name only {text}",
     "单台服务器故障：{} s 内未授予任何锁，始于 {} s，错误（{} 个）只指向 {}"},
    {"bottleneck_failing_server",
     "one server, {text}: {count} of the {count} errors name it, such as: {text}",
     "单台服务器 {}：{}/{} 个错误指向它，例如：{}"},
    {"bottleneck_slow_server",
     "one server, {text}: calls to it took {time} on average, and at most {time} on the other "
     "servers",
     "单台服务器 {}：对它的调用平均耗时 {}，而其他服务器上最多 {}"},
    {"bottleneck_slow_servers",
     "some servers, {text}: calls to each took at least {time} on average, and at most {time} on "
     "the other servers",
     "部分服务器 {}：对每台的调用平均至少耗时 {}，而其他服务器上最多 {}"},
    {"bottleneck_paused_server",
     "one server, {text}: it pauses, and a request to it took {time}. Requests to the other "
     "servers took at most {time}",
     "单台服务器 {}：出现停顿，对它的一个请求耗时 {}，而对其他服务器的请求最多 {}"},
    {"bottleneck_paused_server_outage",
     "an outage of one server: no lock was granted for {s} s, from {s} s, and only {text} did "
     "not reply, for {time}",
     "单台服务器故障：{} s 内未授予任何锁，始于 {} s，只有 {} 没有响应，持续 {}"},
    {"bottleneck_fault_stall",
     "one passing stall after the injected fault at {s:.1f} s: no lock was granted for {s} s, "
     "and then every attempt was served",
     "在 {} s 注入故障后出现一次短暂停顿：{} s 内未授予任何锁，之后所有尝试均获得锁"},
    {"bottleneck_fault_outage",
     "an outage after the injected fault at {s:.1f} s: no lock was granted for {s} s",
     "在 {} s 注入故障后服务中断：{} s 内未授予任何锁"},
    {"bottleneck_dead_waiters",
     "a dead process: its waiters kept their places in the queue, and the other clients "
     "waited behind them from {s} s to {s} s",
     "已终止的进程：其等待者仍占着队列中的位置，其他客户端从 {} s 到 {} s 排在其后等待"},
    {"bottleneck_dead_holders",
     "a dead process: it kept its lock or its permits, and the other clients waited for "
     "them from {s} s to {s} s",
     "已终止的进程：其锁或许可未被释放，其他客户端从 {} s 到 {} s 一直在等待"},
    {"bottleneck_stopped",
     "lockmark itself: it was stopped or got no CPU time for {s:.2f} s of the {s:.2f} s measured. "
     "Run it again",
     "lockmark 自身：被暂停或未获得 CPU 时间达 {} s（测量共 {} s）。请重新运行",
     finding_type::freeze},
    {"starved_writers",
     "writers starved: {count} of {total} got the lock, and they waited {time} at the median, "
     "while readers waited {time}",
     "写者饥饿：{}/{} 次获得锁，等待时间中位数为 {}，而读者只等待 {}"},
    {"starved_readers",
     "readers starved: {count} of {total} got the lock, and they waited {time} at the median, "
     "while writers waited {time}",
     "读者饥饿：{}/{} 次获得锁，等待时间中位数为 {}，而写者只等待 {}"},
    {"bottleneck_clients_and_pool",
     "too few clients: there were {count}, and they kept their pool of {count} busy. Raise both "
     "--clients and the size in connections=pool(SIZE)",
     "客户端过少：共 {} 个，且它们已占满 {} 个连接的连接池。"
     "请同时增大 --clients 和 connections=pool(SIZE)"},
    {"bottleneck_fault",
     "the injected fault at {s:.1f} s: attempts waited for keys that nobody held, for up to "
     "{s} s",
     "在 {} s 注入的故障：尝试等待无人持有的键，最长 {} s"},
    {"bottleneck_stalled_server",
     "one server, {text}: its clients waited for at least {s} s without a lock, unlike those "
     "of the other servers",
     "单台服务器 {}：其客户端至少等待 {} s 未获得锁，其他服务器的客户端则正常"},
    {"bottleneck_stalled_period",
     "unknown: calls stalled in one period, which ended at {s:.1f} s, and no single server "
     "stood out",
     "未知：调用在一段时间内停顿，该时段结束于 {} s，且没有哪台服务器特别突出"},
    {"bottleneck_hot_key_calls",
     "a hot key: {percent} % of the wait was behind holders and their releases, mostly of {text}. "
     "Calls, writes or retry delays take longer than the job's hold. Use more keys",
     "热点键：{} % 的等待时间在等待持有者及其释放，主要是 {}。"
     "调用、写入或重试间隔的耗时超过作业的持有时间。请增加键的数量",
     finding_type::key_queue},
    {"cpu_other_clients",
     "about {percent} % of the server's work was for other clients",
     "服务器约 {} % 的工作来自其他客户端"},
    {"cpu_busy_before",
     "the server used {percent} % of a core even before the load",
     "施压之前，服务器已占用 {} % 的核心"},
    {"cpu_light_load",
     "the load was too light or too short to tell its cost from that of an idle server",
     "负载太轻或太短，无法与服务器空闲时的开销区分"},
    {"cpu_unread_nodes",
     "lockmark reads only {count} of the cluster's {count} nodes",
     "lockmark 只读取了 {} 个节点，而集群有 {} 个"},
    {"cpu_not_reported",
     "the server does not report its CPU time, or not to this user",
     "服务器未报告其 CPU 时间，或未向此用户报告"},
    {"cpu_other_requests",
     "other clients made requests whose cost the server does not report",
     "其他客户端发出了请求，而服务器未报告这些请求的开销"},
    {"cpu_not_counted",
     "the server could not be read throughout the load",
     "未能在整个施压期间读取服务器"},
    {"cpu_faults",
     "the job's faults add other work",
     "作业中的故障带来了其他开销"},
    {"bottleneck_key_and_pool",
     "a hot key and the connection pool: all {count} connections held the lock, and the other "
     "clients waited for one. Use shorter holds, or use more keys and more connections",
     "热点键与连接池：全部 {} 个连接都持有锁，其他客户端在等待连接。请缩短持有时间，"
     "或同时增加键和连接",
     finding_type::key_queue},
    {"bottleneck_generator", "the load generator, which ran out of CPU time",
     "压测程序，其 CPU 时间已耗尽"},
    {"bottleneck_starved", "this machine: other programs used CPU time that the run needed",
     "本机：其他程序占用了本次运行所需的 CPU 时间"},
    {"bottleneck_starved_failing",
     "{percent} % of the attempts were not granted, and this machine was too busy to tell why",
     "{} % 的尝试未获得锁，本机过于繁忙，无法判断原因"},
    {"bottleneck_leak",
     "leaked keys: check that a release or a failed acquire leaves no lock behind",
     "键泄漏：请检查释放或获取失败后是否留下了锁"},
    {"bottleneck_lease_gaps",
     "grants repeatedly paused for one lease ({time}): some releases seem to leave the key "
     "locked, or to wake no waiter",
     "授予多次暂停一个租约的时长（{}）：部分释放似乎未解锁，或未唤醒等待者"},
    {"bottleneck_clients_queued",
     "the rate was reached, but {percent:.3g} % of the attempts waited for an idle client. More "
     "--clients may lower the latency",
     "已达到设定速率，但 {} % 的尝试需等待空闲客户端。增大 --clients 可能降低延迟"},
    {"bottleneck_burst_with_fault",
     "unknown: the injected fault may have delayed the burst. Compare a run without it",
     "未知：注入的故障可能拖慢了这次突发。请与没有故障的运行对比"},
    {"bottleneck_kept_up", "none: the lock kept up with this load", "无：该锁能跟上此负载"},
    {"bottleneck_none",
     "none: the lock kept up with the offered load. lockmark capacity finds its limit",
     "无：锁跟得上所施加的负载。可用 lockmark capacity 找出其上限"},
    {"bottleneck_not_granted",
     "no resource was saturated, but {percent} % of the attempts were refused or failed",
     "没有资源达到饱和，但有 {} % 的尝试被拒绝或失败"},
    {"bottleneck_no_reply",
     "an outage: the server did not reply, and no lock was granted for {s} s",
     "服务中断：服务器没有回复，{} s 内未授予任何锁"},
    {"bottleneck_no_return",
     "an outage: the client library or its server failed or did not respond, and no lock "
     "was granted for {s} s",
     "服务中断：客户端库或其服务器出错或没有响应，{} s 内未授予任何锁"},
    {"bottleneck_stall",
     "an outage: no lock was granted for {s} s although clients were waiting. The server "
     "stalled, or a key stayed locked",
     "服务中断：虽有客户端等待，{} s 内未授予任何锁。服务器停顿，或键一直未释放"},
    {"bottleneck_no_grant",
     "no attempt succeeded for {s} s, although the server kept replying. The wait timeout "
     "is too short for this load, or a key stayed locked",
     "服务器一直有响应，但 {} s 内没有尝试成功。等待超时对该负载过短，或键一直未释放"},
    {"bottleneck_hot_row",
     "a hot row: on average, {number:.1f} updates of one row were queuing in the database. Split "
     "that row",
     "热点行：平均有 {} 个对同一行的更新在数据库中排队。请拆分该行"},
    {"bottleneck_sold_out",
     "the stock: most attempts found their row sold out",
     "库存：大多数尝试发现该行已售罄"},
    {"bottleneck_not_committed",
     "not the lock: {count} holders could not commit their write",
     "不在锁：{} 个持有者未能提交写入"},
    {"bottleneck_stage_clients",
     "too few clients: on average, stages of up to {count} saturated nothing. Raise their "
     "targets for more TPS",
     "客户端太少：最多 {} 个客户端的各阶段平均而言未使任何资源饱和。提高阶段目标可"
     "提高吞吐量"},
    {"bottleneck_write",
     "the write: attempts spent {percent} % of their time in the resource's database, {time} each",
     "写入：尝试有 {} % 的时间花在资源数据库上，每次 {}"},
    {"bottleneck_write_pool",
     "the resource's pool: holders spent {percent} % of the time waiting for a database "
     "connection. Use a larger pool",
     "资源连接池：持有者有 {} % 的时间在等待数据库连接。请增大连接池"},
});
// clang-format on

template <message_id Id>
  requires is_in_catalog<Id, bottleneck_catalog>
inline constexpr auto msg<Id> = pattern_in<Id, bottleneck_catalog>();

}  // namespace lockmark
