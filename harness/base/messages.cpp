#include "harness/base/messages.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "harness/base/lists.hpp"

namespace lockmark {
namespace {

// "{}" is a gap for a value.
struct sentence {
  std::string_view id, english, chinese;
};

// clang-format off
constexpr std::array sentences{
    sentence{"incomplete", "incomplete", "未完成"},
    sentence{"incomplete_because", "incomplete: {}", "未完成：{}"},
    sentence{"bottleneck_hot_key",
             "a hot key: clients spent {} % of their time queuing for keys, mostly for {}. Split "
             "that key or hold it for less time",
             "热点键：客户端有 {} % 的时间在排队等待键，主要是 {}。请拆分该键或缩短持有时间"},
    sentence{"bottleneck_hot_keys",
             "hot keys: clients spent {} % of their time queuing for keys. Use more keys or hold "
             "them for less time",
             "热点键：客户端有 {} % 的时间在排队等待键。请增加键的数量或缩短持有时间"},
    sentence{"bottleneck_server_cpu",
             "the server's CPU, which was {} % busy. Spread the keys over more servers, or send "
             "fewer commands or network packets per lock",
             "服务器 CPU，使用率为 {} %。请将键分散到更多服务器，或减少每次加锁的命令数或网络包数"},
    sentence{"bottleneck_server_disk",
             "the server's disk, which spent {} % of the time in fsync. Use a faster disk, or add "
             "clients so that each fsync covers more writes",
             "服务器磁盘，有 {} % 的时间用于 fsync。请使用更快的磁盘，或增加客户端以合并写入"},
    sentence{"bottleneck_server",
             "the server: clients spent {} % of their time waiting for replies. Its CPU use is "
             "unknown, so check its CPU, disk and network, and whether more clients add throughput",
             "服务器：客户端有 {} % 的时间在等待回复。其 CPU 使用率未知，请检查其 CPU、磁盘和网络，"
             "以及增加客户端能否提高吞吐量"},
    sentence{"bottleneck_pool",
             "the connection pool: clients spent {} % of their time waiting for one of {} "
             "connections. Raise the size in connections=pool(SIZE)",
             "连接池：客户端有 {} % 的时间在等待 {} 个连接之一。请增大 connections=pool(SIZE)"},
    sentence{"bottleneck_clients",
             "too few clients: nothing was saturated with {}. Raise --clients for more throughput",
             "客户端太少：{} 个客户端未使任何资源饱和。增大 --clients 可提高吞吐量"},
    sentence{"bottleneck_generator",
             "the load generator. Give it more cores (load.threads) or machines (--agents), or use "
             "connections=shared with Redis",
             "压测程序。请为其增加核心（load.threads）或机器（--agents），或对 Redis 使用 "
             "connections=shared"},
    sentence{"bottleneck_starved",
             "this machine: other programs used CPU time that the run needed. Stop them, or use "
             "another machine",
             "本机：其他程序占用了本次运行所需的 CPU 时间。请停止这些程序，或换一台机器"},
    sentence{"bottleneck_none",
             "none: the lock kept up with the offered load. lockmark capacity finds its limit",
             "无：锁跟得上所施加的负载。可用 lockmark capacity 找出其上限"},
    sentence{"bottleneck_not_granted",
             "no resource was saturated, but {} % of the attempts were refused or failed",
             "没有资源达到饱和，但有 {} % 的尝试被拒绝或失败"},
    sentence{"bottleneck_no_reply",
             "an outage: the server did not reply, and no lock was granted for {} s",
             "服务中断：服务器没有回复，{} s 内未授予任何锁"},
    sentence{"bottleneck_no_return",
             "an outage: the client library or its server failed or did not respond, and no lock "
             "was granted for {} s",
             "服务中断：客户端库或其服务器出错或没有响应，{} s 内未授予任何锁"},
    sentence{"bottleneck_stall",
             "an outage: no lock was granted for {} s although clients were waiting. The server "
             "stalled, or a key stayed locked",
             "服务中断：虽有客户端等待，{} s 内未授予任何锁。服务器停顿，或键一直未释放"},
    sentence{"too_few_clients",
             "the load was not delivered: {} clients are too few for {}/s; use --clients {}",
             "负载未达到：{} 个客户端不足以发出每秒 {} 次尝试；请使用 --clients {}"},
    sentence{"generator_fell_behind",
             "the load was not delivered: the load generator did not complete {} % of the attempts",
             "负载未达到：压测程序未完成 {} % 的尝试"},
    sentence{"waited_for_client", "{} % of the attempts found no idle client",
             "{} % 的尝试没有空闲客户端可用"},
    sentence{"locks_not_held",
             "{} of {} granted locks were not held at their release, although no fault was "
             "injected and the lease had not ended; check that the client takes the lock",
             "未注入故障且租约未到期，却有 {}/{} 个已授予的锁在释放时未被持有；请检查客户端是否真的加锁"},
    sentence{"failover",
             "a failover that lockmark did not cause moved the primary from {} to {}",
             "发生了并非由 lockmark 引起的故障转移，主节点从 {} 切换到 {}"},
    sentence{"failover_of_part",
             "a failover that lockmark did not cause moved a primary from {} to {} ({})",
             "发生了并非由 lockmark 引起的故障转移，主节点从 {} 切换到 {}（{}）"},
    sentence{"split_target", "the target stopped being one cluster: {}",
             "目标不再是同一个集群：{}"},
    sentence{"read_only", "the target stopped accepting writes: {}", "目标不再接受写入：{}"},
    sentence{"split_results",
             "the target was not one cluster, so the results do not describe one lock service",
             "目标不是同一个集群，因此结果不能代表单个锁服务"},
    sentence{"cause_split",
             "probable cause: the target was not one cluster, so different servers could grant "
             "the same lock",
             "可能的原因：目标不是同一个集群，不同的服务器可能授予同一把锁"},
    sentence{"cause_failover",
             "the first of them coincides with a failover, noticed at {} s, from {} to {}; "
             "repeat the run to tell whether the lock also fails without one",
             "首次违规与一次故障转移同时发生（第 {} s 发现，从 {} 切换到 {}）；"
             "请重新运行，以确认没有故障转移时锁是否也会失效"},
    sentence{"cause_unproven", "lockmark could not confirm that the target is one cluster: {}",
             "lockmark 无法确认目标是同一个集群：{}"},
    sentence{"agent_lost",
             "the load was not delivered: agent {} on {} was lost at {} s, with {} of {} "
             "participants",
             "负载未达到：代理 {}（主机 {}）在第 {} s 失联，带走 {}/{} 个参与进程"},
    sentence{"participant_died",
             "the load was not delivered: participant {} on {} died at {} s",
             "负载未达到：参与进程 {}（{}）在第 {} s 意外退出"},
    sentence{"debug_build", "debug build", "调试版本"},
    sentence{"client_changed",
             "the client's file {} changed during the run, so it is unknown which code ran",
             "客户端的文件 {} 在运行期间发生了变化，无法确定运行的是哪份代码"},
    sentence{"late_host",
             "agent {} received the start or stop time {} ms too late, so the hosts' measurement "
             "windows differ",
             "代理 {} 晚 {} ms 才得知开始或结束的时刻：各主机的测量时段不同"},
    sentence{"busy_worker", "a load thread used {} % of its core (limit {} %)",
             "一个负载线程用了其核心的 {} %（上限 {} %）"},
    sentence{"busy_harness", "the load generator used {} % of its cores (limit {} %)",
             "压测程序用了其全部核心的 {} %（上限 {} %）"},
    sentence{"busy_proxies", "lockmark's proxies used {} % of a core (limit {} %)",
             "压测程序的代理用了一个核心的 {} %（上限 {} %）"},
    sentence{"late_attempts",
             "attempts started {} ms late at p99 although a client was idle (limit {} ms)",
             "虽有空闲客户端，尝试在 p99 处仍晚开始 {} ms（上限 {} ms）"},
    sentence{"hiccups", "host stalls ({} ms at p99.9) exceed the measured p99 of {} ms",
             "空闲线程在 p99.9 处被推迟运行 {} ms，长于所报告的 p99（{} ms）"},
    sentence{"hiccups_of_time", "host stalls ({} ms or longer for 1 % of the time) exceed the "
             "measured p99 of {} ms",
             "有 1 % 的时间空闲线程被推迟运行 {} ms 或更久，长于所报告的 p99（{} ms）"},
    sentence{"lockmark_froze",
             "lockmark stalled unexpectedly for {} s of the {} s measured (longest stall: {} s, "
             "starting at {} s)",
             "lockmark 停顿 {} s（测量共 {} s；最长 {} s，始于第 {} s），并非作业注入的故障"},
    sentence{"thread_froze",
             "load thread {} stalled unexpectedly for {} s of the {} s measured (longest stall: "
             "{} s, starting at {} s)",
             "负载线程 {} 停顿 {} s（测量共 {} s；最长 {} s，始于第 {} s），并非作业注入的故障"},
    sentence{"participants_froze",
             "every participant stalled unexpectedly for {} s of the {} s measured (longest "
             "stall: {} s, starting at {} s)",
             "所有参与进程停顿 {} s（测量共 {} s；最长 {} s，始于第 {} s），并非作业注入的故障"},
    sentence{"participant_froze",
             "participant {} stalled unexpectedly for {} s of the {} s measured (longest stall: "
             "{} s, starting at {} s)",
             "参与进程 {} 停顿 {} s（测量共 {} s；最长 {} s，始于第 {} s），并非作业注入的故障"},
    sentence{"machine_suspended",
             "the machine was suspended for {} s, starting {} s into the measurement",
             "机器被挂起 {} s，始于测量的第 {} s"},
    sentence{"steal", "the hypervisor took {} % of the CPU time (limit {} %)",
             "虚拟机监控程序占用了机器的 {} %（上限 {} %）"},
    sentence{"throttled", "the CPU quota throttled the load generator {} times",
             "CPU 配额使压测程序停顿 {} 次"},
    sentence{"cpu_waiting", "too few CPU cores: tasks waited for a core {} % of the time",
             "CPU 核心不足：{} % 的时间有任务在等待核心"},
    sentence{"starved",
             "other programs used {} of this machine's {} cores, while on average {} of the run's "
             "threads waited for a core",
             "其他程序占用了本机 {} 个核心（共 {} 个），同时本次运行平均有 {} 个线程在等待核心"},
    sentence{"littles_law",
             "the sampled number of active clients differs by {} % from the number that the "
             "timestamps imply (Little's law)",
             "在途客户端数的采样值与时间戳推算值相差 {} %（利特尔法则）"},
    sentence{"dropped", "saturated: {} scheduled attempts were dropped",
             "饱和：丢弃了 {} 次到期的尝试"},
    sentence{"too_few_begun",
             "the load was not delivered: attempts arrived at {}/s instead of the requested {}/s",
             "负载未达到：每秒只发出 {} 次尝试，而要求为每秒 {} 次"},
    sentence{"near_floor",
             "the requested rate of {}/s is more than half of the load generator's maximum of {}/s",
             "每秒 {} 次的负载超过压测程序不带锁时（每秒 {} 次）的一半"},
    sentence{"held_less_by_handoffs",
             "the key was held only {} of the time because hand-offs are slow relative to the "
             "hold time (it was free with clients waiting {} of the time)",
             "锁仅有 {} 的时间被持有，{} 的时间空闲却有人等待：交接时间相对持有时间较长"},
    sentence{"held_less_by_demand",
             "the key was held only {} of the time because demand was low (it was free with "
             "clients waiting {} of the time)",
             "锁仅有 {} 的时间被持有，{} 的时间空闲却有人等待：客户端的需求不更多"},
    sentence{"runs_left_out", "{} of {} runs were excluded because they were INVALID or incomplete",
             "{}/{} 次运行无效或不完整，未计入"},
    sentence{"drifting", "no steady state: p50 changed over the run", "不平稳：p50 在运行期间有变化"},
    sentence{"p50_fell", "no steady state: p50 fell from {} to {} over the run",
             "不平稳：p50 在运行期间从 {} 降至 {}"},
    sentence{"p50_rose", "no steady state: p50 rose from {} to {} over the run",
             "不平稳：p50 在运行期间从 {} 升至 {}"},
    sentence{"untested_nothing", "not tested: {}", "未检验：{}"},
    sentence{"untested_shared",
             "not tested: this is a shared lock, and no client requested exclusive access",
             "未检验：任意多个客户端可同时持有，而没有与其互斥者参与"},
    sentence{"untested_one_client", "not tested: a single client cannot violate mutual exclusion",
             "未检验：只有一个客户端，无可互斥者"},
    sentence{"untested_own_keys", "not tested: each client used a different key",
             "未检验：每个客户端使用各自的键"},
    sentence{"untested_unique_keys", "not tested: each attempt used a different key",
             "未检验：每次尝试使用不同的键"},
    sentence{"untested_no_grant", "not tested: no client was granted the lock",
             "未检验：没有客户端获得锁"},
    sentence{"untested_no_hold",
             "not tested: the lock was held too briefly to observe an overlap (hold: 0s)",
             "未检验：每次持有都在能读到其他客户端的应答之前结束（hold: 0s）"},
    sentence{"untested_no_meeting",
             "not tested: no client requested a key while another client held it",
             "未检验：没有客户端在键被他人持有时请求该键"},
    sentence{"untested_overload",
             "not tested: checking could not keep up, and none of the checked requests competed "
             "for a key",
             "未检验：检查跟不上负载，且已检查的请求均未发生键竞争"},
    sentence{"checked_keys",
             "checking could not keep up, so safety, hand-offs and owner changes cover only {} of "
             "the keys and {} of the grants; latency and throughput count every attempt",
             "检查跟不上负载，安全性、交接和持有者变更仅覆盖 {} 的键和 {} 的授予；"
             "延迟和吞吐量仍统计所有尝试"},
    sentence{"checked_until",
             "checking could not keep up and stopped early, so safety, hand-offs and owner changes "
             "cover only {} of the grants, and a stuck key would have been missed; latency and "
             "throughput count every attempt",
             "检查跟不上负载并已提前停止，安全性、交接和持有者变更仅覆盖 {} 的授予，"
             "且无法发现卡住的键；延迟和吞吐量仍统计所有尝试"},
    sentence{"fault_unchecked",
             "checking could not keep up, so the recovery from the fault {} is unknown; lower the "
             "load",
             "检查跟不上负载，故障 {} 之后的恢复情况未知；请降低负载"},
    sentence{"untested_no_conflict", "not tested: no two updates ran concurrently",
             "未检验：没有提交与其他提交相遇"},
    sentence{"never_granted",
             "starvation: {} clients competed and {} never acquired the lock during the "
             "measurement",
             "饥饿：{} 个客户端中有 {} 个在测量期间从未获得锁"},
    sentence{"few_took_most",
             "starvation: {} clients competed and the top {} received {} % of the grants",
             "饥饿：{} 个客户端中最幸运的 {} 个占全部获取的 {} %"},
    sentence{"pipe", "external client: {} of IPC overhead per call, subtracted",
             "客户端在独立进程中：每次调用的管道开销为 {}，已扣除"},
    sentence{"pipe_and_p99",
             "external client: {} of IPC overhead per call (p99 {}), subtracted",
             "客户端在独立进程中：每次调用的管道开销为 {}（p99 为 {}），已扣除"},
    sentence{"long_pipe",
             "IPC overhead is high ({} ms at {}, limit {} ms) and may include queueing in the "
             "external client, so the corrected response time of {} ms is an estimate",
             "已从响应中扣除管道开销 {} ms（{} 处，上限 {} ms），余下 {} ms 只是估计值："
             "因为客户端未及时读取的请求也在管道中等待"},
    sentence{"pipe_unknown",
             "the external client does not timestamp its replies, so the times include IPC "
             "overhead",
             "客户端的应答不带时间戳：到其进程的管道开销计入各时间"},
    sentence{"pipe_limit",
             "IPC took {} % of the time, so the client alone would be faster; use a helper library "
             "or version 3 of the adapter protocol",
             "进程间通信占用了 {} % 的时间，客户端单独运行会更快；请使用辅助库或第 3 版适配器协议"},
    sentence{"pipe_limit_of_job",
             "IPC took {} % of the time, so the client alone would be faster; the job's setting "
             "'{}' needs a request for each call",
             "进程间通信占用了 {} % 的时间，客户端单独运行会更快；任务的设置 '{}' 要求每次调用都单独发送请求"},
    sentence{"late_plan",
             "the external client waited for planned cycles for {} % of the time",
             "外部客户端有 {} % 的时间在等待预先规划的周期"},
    sentence{"grants_without_requests",
             "the median acquire took {} ns, which is too short for a request to the server; check "
             "for a forgotten await",
             "获取锁的耗时中位数为 {} ns，不足以向服务器发送一次请求；请检查是否遗漏了 await"},
    sentence{"stuck",
             "STUCK: key {} could not be acquired for {} s although no client held it (lease or "
             "session expiry should take at most {} s)",
             "卡死：键 {} 无人持有，却有 {} s 无法获取（租约或会话最多可解释 {} s）"},
    sentence{"stuck_reentered",
             "STUCK: key {} stayed locked after its release; for {} s only its last owner could "
             "acquire it (lease or session expiry should take at most {} s)",
             "卡死：键 {} 释放后仍被锁定，{} s 内只有上一个持有者能够获取"
             "（租约或会话最多可解释 {} s）"},
    sentence{"stuck_expected",
             "stuck, as expected: key {} could not be acquired for {} s; this lock is known to "
             "stay locked after a crash or a lost request",
             "卡死（符合预期）：键 {} 有 {} s 无法获取；已知该锁在崩溃或请求丢失后不会自动释放"},
    sentence{"progress_not_due",
             "progress not confirmed: key {} was still locked after {} s, but its lease or "
             "session can take {} s to expire; shorten that timeout or run for longer",
             "进展未确认：键 {} 在 {} s 后仍被锁定，但租约或会话可解释 {} s；"
             "请将其缩短或延长运行时间"},
    sentence{"progress_undecided", "progress not confirmed: key {} may still be locked ({})",
             "进展未确认：键 {} 可能仍被锁定（{}）"},
    sentence{"failed_time", "failed or unanswered calls took {} % of the clients' time",
             "失败或未得到应答的调用占用了客户端 {} % 的时间"},
    sentence{"hung_clients", "{} of {} clients hung in a call that never returned",
             "{} 个客户端（共 {} 个）的调用始终没有返回"},
    sentence{"outage_with_errors",
             "calls failed, and no lock was granted for {} % of the measurement",
             "出现了失败的调用，且测量期间有 {} % 的时间没有授予任何锁"},
    sentence{"many_errors",
             "{} of {} operations failed or had an unknown outcome although no fault was injected; "
             "most common error: {} (count: {})",
             "未注入故障，却有 {}/{} 次操作失败或结果未知；最常见的错误：{}（{} 次）"},
    sentence{"some_errors", "most common error: {} ({} of {})", "最常见的错误：{}（{}/{} 次）"},
    sentence{"word_pass", "PASS", "通过"},
    sentence{"word_qualified", "PASS with reservations", "有保留地通过"},
    sentence{"word_undecided", "UNDECIDED", "未定"},
    sentence{"word_inconclusive", "INCONCLUSIVE", "无法判断"},
    sentence{"word_invalid", "INVALID", "无效"},
    sentence{"word_error", "ERROR", "出错"},
    sentence{"word_failed", "FAILED", "未通过"},
    sentence{"word_regression", "REGRESSION", "性能回退"},
    sentence{"word_stuck", "STUCK", "卡死"},
    sentence{"word_not_held", "NOT HELD", "未能互斥"},
    sentence{"verdict_more", "{} (and {} more)", "{}（另有 {} 项）"},
    sentence{"verdict_not_shown", "no result for the check {}", "检查 {} 没有结果"},
    sentence{"verdict_unfinished", "the command has not finished", "命令尚未结束"},
    sentence{"verdict_interrupted", "the command was interrupted", "命令被中断"},
    sentence{"verdict_exclusion_was", "mutual exclusion was {}", "互斥性{}"},
    sentence{"verdict_violation", "{} violation", "{} 次违例"},
    sentence{"verdict_violations", "{} violations", "{} 次违例"},
    sentence{"verdict_unproven_target", "the target could not be confirmed to be one cluster: {}",
             "无法确认目标是同一个集群：{}"},
    sentence{"verdict_bound", "the load generator or its machine limited the results",
             "结果受压测程序或其所在机器限制"},
    sentence{"verdict_noisy", "host noise made the timings worse than they are",
             "主机噪声使计时结果比实际更差"},
    sentence{"verdict_errors", "errors without an injected fault: {} in one run, mostly: {}",
             "未注入故障，一次运行中却出现 {} 次错误，主要是：{}"},
    sentence{"verdict_few_granted", "only {} % of the attempts were granted",
             "只有 {} % 的尝试获得了锁"},
    sentence{"verdict_lost_locks", "{} of {} locks in one run were no longer held at their release",
             "一次运行中有 {}/{} 个锁在释放时已不再持有"},
    sentence{"verdict_lost_renewals", "{} of {} renewals in one run found the lock no longer held",
             "一次运行中有 {}/{} 次续期发现锁已不再持有"},
    sentence{"verdict_shut_out", "a client never got the lock", "有客户端始终未获得锁"},
    sentence{"verdict_gap", "no attempt was granted for {} s", "有 {} 秒没有任何尝试获得锁"},
    sentence{"verdict_saturated", "the lock could not keep up with the load", "锁跟不上负载"},
    sentence{"peak_below_one_client",
             "the peak of {} ({}/s) is below its rate with one client ({}/s), so the machine was "
             "busy or more clients slow it down",
             "{} 的峰值（{}/s）低于单客户端的速率（{}/s）：机器繁忙，或客户端增多会拖慢该锁"},
    sentence{"closing_stuck", "STUCK: {}", "卡死：{}"},
    sentence{"closing_in", "{}: {}", "{}：{}"},
    sentence{"closing_soonest", "Fastest recovery after a holder crashes: {}",
             "持有者死亡后最快再次授予：{}"},
    sentence{"closing_fast_even", "Fast, with even wait times: {}", "快且均匀：{}"},
    sentence{"closing_even", "Even wait times: {}", "等待均匀：{}"},
    sentence{"closing_fast_uneven", "Fast, but with uneven wait times: {}", "快但不均匀：{}"},
    sentence{"closing_uneven", "Uneven wait times: {}", "等待不均匀：{}"},
    sentence{"closing_unknown", "Too few samples to judge: {}", "样本太少，无法判断：{}"},
    sentence{"closing_no_safety", "No safety guarantee: {}", "不承诺安全性：{}"},
    sentence{"closing_undeclared", "No declared safety class: {}", "未声明安全等级：{}"},
    sentence{"closing_bounds", "Limited by the load generator: {}",
             "仅为界限，压测程序本身是瓶颈：{}"},
    sentence{"closing_untested", "Not tested: {}", "未检验：{}"},
    sentence{"closing_violated", "DID NOT HOLD: {}", "未能互斥：{}"},
    sentence{"closing_invalid", "INVALID or incomplete (do not use these results): {}",
             "无效或未完成，不可采用：{}"},
    sentence{"closing_alike",
             "The speed differences between these locks are within run-to-run variation",
             "各次运行的差异之内无法分出快慢"},
    sentence{"closing_figures", "{} (fairness {}, p99 is {} times p50)",
             "{}（公平性 {}，p99 为 p50 的 {} 倍）"},
    sentence{"closing_next", "Next: {}", "下一步：{}"},
    sentence{"closing_report", "Report: {}", "报告：{}"},
    sentence{"closing_more", "{} and {} more", "{} 等另 {} 个"},
    sentence{"closing_lacks_runs", "Some runs could not be made: {}", "部分运行未能进行：{}"},
    sentence{"closing_unmeasured", "Not measured: {}", "未测量：{}"},
    sentence{"table_unmeasured", "not measured: {}", "未测量：{}"},
    sentence{"table_few_samples",
             "the time limit ended the run with fewer than {} samples",
             "运行因时间限制而结束，样本少于 {} 个"},
    sentence{"table_invalid_note",
             "INVALID: do not use the timings of this row",
             "无效：请勿采用此行的计时结果"},
    sentence{"table_reimplemented",
             "* lockmark's reimplementation, not the original code ({})",
             "* lockmark 的重新实现，并非原始代码（{}）"},
    sentence{"table_bounds",
             "\">=\" and \"<=\": the lock does at least this well, but the load generator or its "
             "host limited the measurement: {}",
             "“>=”和“<=”：锁的实际表现不低于此值，但测量受压测程序或其主机限制：{}"},
    sentence{"table_timeouts",
             "\"> T\": more than 1 % of the attempts were not granted within T",
             "“> T”：超过 1 % 的尝试未在 T 内获得锁"},
    sentence{"table_best", "{} with {}", "{}，{}"},
    sentence{"table_level", "{} with {}, level with {}", "{}，{}，与 {} 相当"},
    sentence{"table_peak", "Highest throughput on many keys", "多键吞吐量最高"},
    sentence{"table_latency", "Lowest latency without contention", "无竞争延迟最低"},
    sentence{"table_even", "Even wait times on a hot key: {}", "热点键等待均匀：{}"},
    sentence{"table_throughput", "Highest throughput", "吞吐量最高"},
    sentence{"table_wait", "Lowest p99 wait", "p99 等待最短"},
    sentence{"table_throughput_at", "Highest throughput at {}", "{} 时吞吐量最高"},
    sentence{"table_wait_at", "Lowest p99 wait at {}", "{} 时 p99 等待最短"},
    sentence{"table_throughput_in", "Highest throughput in {}", "吞吐量最高（{}）"},
    sentence{"table_wait_in", "Lowest p99 wait in {}", "p99 等待最短（{}）"},
    sentence{"table_by_class", "{}, by safety class: {}", "{}（按安全等级）：{}"},
    sentence{"table_of_class", "{} ({})", "{}（{}）"},
    sentence{"table_may_be_faster", "{}, but {} may be faster", "{}，但 {} 可能更快"},
    sentence{"table_class_limits", "What breaks each class: {}", "各等级的失效条件：{}"},
    sentence{"breaks_best-effort", "a paused holder or a failover", "持有者停顿或故障转移"},
    sentence{"breaks_session", "a holder that works on after its session ends",
             "持有者在会话结束后继续工作"},
    sentence{"breaks_lease+token", "a paused holder, unless the resource checks its token",
             "持有者停顿，除非资源校验其令牌"},
    sentence{"breaks_transaction", "work outside the transaction", "事务之外的操作"},
    sentence{"table_bounds_order", "Such a row may belong higher up", "这样的行实际可能更靠前"},
    sentence{"table_medians_at_most", "each value is the median of up to {} runs",
             "每个值为至多 {} 次运行的中位数"},
    sentence{"table_unguaranteed", "{}: {}, but {}", "{}：{}，但{}"},
    sentence{"table_faster", "{} reached {}, but {}", "{} 达到 {}，但{}"},
    sentence{"table_no_guarantee", "it has no safety guarantee", "它没有安全保证"},
    sentence{"table_no_class", "it declares no safety class", "它未声明安全等级"},
    sentence{"table_not_tested", "its mutual exclusion was not tested", "其互斥性未经检验"},
    sentence{"table_held", "No safety violation was observed", "未观察到安全性违例"},
    sentence{"table_sweep_title", "Locks by {}", "不同 {} 下的锁"},
    sentence{"table_connections", "connections: {}", "连接模式：{}"},
    sentence{"table_connections_in", "connections for {}: {}", "连接模式（{}）：{}"},
    sentence{"table_servers", "servers: {}", "服务器：{}"},
    sentence{"table_medians",
             "each value is the median of {} runs",
             "每个值为 {} 次运行的中位数"},
    sentence{"load_one_client", "1 client", "1 个客户端"},
    sentence{"load_clients", "{} clients", "{} 个客户端"},
    sentence{"load_one_key", "1 key", "1 个键"},
    sentence{"load_keys", "keys {}", "键分布 {}"},
    sentence{"load_rate", "{} attempts/s", "每秒 {} 次尝试"},
    sentence{"load_stages", "stages with a mean of {} attempts/s", "分阶段，平均每秒 {} 次尝试"},
    sentence{"load_trace", "a recorded trace", "回放记录的请求"},
    sentence{"load_hold", "hold time {}", "持有 {}"},
    sentence{"load_think", "think time {}", "思考时间 {}"},
    sentence{"load_wait", "timeout {}", "超时 {}"},
    sentence{"load_rtt", "added round-trip time {}", "附加往返时间 {}"},
    sentence{"load_faults", "injected faults", "注入故障"},
    sentence{"load_swept", "varying {}", "变量为 {}"},
    sentence{"tps_by_lock", "TPS by lock and cluster mode: {}", "按锁与集群模式的 TPS：{}"},
    sentence{"origin_date", "measured on {}", "测量日期 {}"},
    sentence{"origin_cpu", "CPU: {}", "CPU：{}"},
    sentence{"origin_lockmark", "lockmark {}", "lockmark {}"},
    sentence{"origin_servers", "server versions: {}", "服务器版本：{}"},
    sentence{"origin_relayed",
             "Agents reached the servers through the coordinator, which adds latency and can limit "
             "throughput.",
             "代理经由协调者访问服务器，这会增加延迟，并可能限制吞吐量。"},
    sentence{"origin_none", "none reported", "未报告"},
    sentence{"origin_clients", "client versions: {}", "客户端版本：{}"},
    sentence{"sheet_ranges", "ranges", "区间"},
    sentence{"sheet_equal_columns", "Columns with the same value in every row: {}.",
             "各行取值相同的列：{}。"},
    sentence{"sheet_hidden_columns", "Use --wide to see the columns that did not fit: {}.",
             "使用 --wide 查看未能显示的列：{}。"},
    sentence{"sides_differ_in_cpu", "The CPUs differ: A has {}, and B has {}",
             "CPU 不同：A 为 {}，B 为 {}"},
    sentence{"sides_differ_in_servers", "The server versions differ: A has {}, and B has {}",
             "服务器版本不同：A 为 {}，B 为 {}"},
    sentence{"sides_differ_in_workload", "The workloads of {} differ. A: {}. B: {}",
             "{} 的负载不同。A：{}。B：{}"},
    sentence{"sides_better", "Better in B: {}", "B 更好：{}"},
    sentence{"sides_worse", "Worse in B: {}", "B 更差：{}"},
    sentence{"sides_failed", "Did not hold or was stuck in {}: {}", "在 {} 中未能互斥或卡死：{}"},
    sentence{"sides_no_change", "No difference is clearly larger than the run-to-run variation",
             "没有明显超出各次运行波动的差异"},
    sentence{"sides_bounds",
             "Some values are invalid or only bounds, so a change cannot be ruled out",
             "部分数值无效或只是界限，因此无法排除变化"},
    sentence{"sides_no_match", "The tables have no row in common", "两张表没有共同的行"},
    sentence{"sides_only_in", "Only in {}", "仅见于 {}"},
    sentence{"sides_legend",
             "The change is from A to B. \"?\" marks a change that may be chance: the ranges of "
             "the runs overlap, a side has only one run, or a value is INVALID or only a bound",
             "变化指从 A 到 B。“?”表示该变化可能出于偶然：各次运行的区间重叠、"
             "某一方只有一次运行，或数值无效或仅为界限"},
};
// clang-format on

std::string filled(std::string_view pattern, const std::vector<std::string>& values) {
  std::string text;
  for (const std::string& value : values) {
    const auto gap = pattern.find("{}");
    if (gap == pattern.npos) break;
    text += pattern.substr(0, gap);
    text += value;
    pattern.remove_prefix(gap + 2);
  }
  return text += pattern;
}

}  // namespace

std::string text_of(const message& m, language in) {
  const auto found = std::ranges::find(sentences, m.id, &sentence::id);
  if (found != sentences.end()) {
    return filled(in == language::chinese ? found->chinese : found->english, m.values);
  }
  return joined(m.values, {}, " ");
}

std::vector<std::string> texts_of(const std::vector<message>& all, language in) {
  std::vector<std::string> texts;
  for (const message& m : all) texts.push_back(text_of(m, in));
  return texts;
}

}  // namespace lockmark
