// Why a measurement is invalid or only a bound: the load, the host, IPC and errors.
#pragma once

#include "harness/base/messages/pattern.hpp"

namespace lockmark {

// clang-format off
inline constexpr auto validity_catalog = std::to_array<catalog_entry>({
    {"too_few_clients_for_key",
     "the load was not delivered: the hottest key needs {rate}/s and allows {rate}/s, and the "
     "clients were too few even for the other keys; --clients {count} would serve those",
     "负载未达到：最热的键需要 {}/s 而只允许 {}/s，且客户端即使对其他键也不够；"
     "--clients {} 可满足其他键",
     finding_type::too_few_clients},
    {"backlog_of_interruption",
     "a stall or an outage kept {percent:.3g} % of the attempts in the backlog before their "
     "timeout began",
     "停顿或服务中断使 {} % 的尝试在超时计时开始前滞留于积压队列",
     finding_type::waited_for_client},
    {"chosen_clients",
     "lockmark chose {count} clients, and {percent:.3g} % of the attempts waited for one before "
     "their timeout began; --clients sets another number",
     "lockmark 选择了 {} 个客户端，{} % 的尝试在超时计时开始前等待客户端；"
     "可用 --clients 另行设定",
     finding_type::waited_for_client},
    {"too_few_clients",
     "the load was not delivered: too few clients ({count}) for {rate:.0f}/s; use --clients "
     "{count}",
     "负载未达到：{} 个客户端不足以发出每秒 {} 次尝试；请使用 --clients {}",
     finding_type::too_few_clients},
    {"burst_unfinished",
     "the load was not delivered: only {count} of the burst's {count} requests ended",
     "负载未达到：突发请求中只有 {}/{} 个结束", finding_type::burst_unfinished},
    {"generator_fell_behind",
     "the load was not delivered: the load generator did not complete {percent:.3g} % of the "
     "attempts",
     "负载未达到：压测程序未完成 {} % 的尝试"},
    {"waited_for_client", "{percent:.3g} % of the attempts found no idle client",
     "{} % 的尝试没有空闲客户端可用",
     finding_type::waited_for_client},
    {"agent_lost",
     "the load was not delivered: agent {text} on {text} was lost at {s:.1f} s, with {count} of "
     "{total} participants",
     "负载未达到：代理 {}（主机 {}）在第 {} s 失联，带走 {}/{} 个参与进程"},
    {"participant_died",
     "the load was not delivered: participant {count} on {text} died at {s:.1f} s",
     "负载未达到：参与进程 {}（{}）在第 {} s 意外退出"},
    {"debug_build", "debug build", "调试版本"},
    {"client_changed",
     "the client's file {text} changed during the run, so it is unknown which code ran",
     "客户端的文件 {} 在运行期间发生了变化，无法确定运行的是哪份代码",
     finding_type::client_changed},
    {"late_host",
     "agent {text} received the start or stop time {ms} ms too late, so the hosts' measurement "
     "windows differ",
     "代理 {} 晚 {} ms 才得知开始或结束的时刻：各主机的测量时段不同"},
    {"busy_worker", "a load thread used {percent} % of its core (limit {percent} %)",
     "一个负载线程用了其核心的 {} %（上限 {} %）", finding_type::generator_cpu},
    {"saturated_thread",
     "calls waited {ms:.3f} ms ({percent} % of their time) for a load thread, which used "
     "{percent} % of its core",
     "每次调用等待负载线程 {} ms（占其耗时的 {} %），该线程用了其核心的 {} %",
     finding_type::generator_cpu},
    {"thread_lag", "calls waited {ms:.3f} ms ({percent} % of their time) for a load thread",
     "每次调用等待负载线程 {} ms（占其耗时的 {} %）", finding_type::thread_lag},
    {"busy_harness", "the load generator used {percent} % of its cores (limit {percent} %)",
     "压测程序用了其全部核心的 {} %（上限 {} %）", finding_type::generator_cpu},
    {"busy_proxies", "lockmark's proxies used {percent} % of a core (limit {percent} %)",
     "压测程序的代理用了一个核心的 {} %（上限 {} %）", finding_type::generator_cpu},
    {"late_attempts",
     "attempts started {ms} ms late at p99 although a client was idle (limit {ms} ms)",
     "虽有空闲客户端，尝试在 p99 处仍晚开始 {} ms（上限 {} ms）",
     finding_type::short_stalls},
    {"late_replies", "replies waited {ms} ms at p99 for a load thread (limit {ms} ms)",
     "应答在 p99 处等待负载线程 {} ms（上限 {} ms）", finding_type::short_stalls},
    {"hiccups", "host stalls ({ms} ms at p99.9) exceed the measured p99 of {ms} ms",
     "空闲线程在 p99.9 处被推迟运行 {} ms，长于所报告的 p99（{} ms）",
     finding_type::short_stalls},
    {"hiccups_of_time", "host stalls ({ms} ms or longer for 1 % of the time) exceed the "
     "measured p99 of {ms} ms",
     "有 1 % 的时间空闲线程被推迟运行 {} ms 或更久，长于所报告的 p99（{} ms）",
     finding_type::short_stalls},
    {"host_stalls",
     "this machine delayed the load generator by up to {ms} ms",
     "本机使压测程序最多延迟了 {} ms", finding_type::short_stalls},
    {"lockmark_froze",
     "lockmark stalled unexpectedly for {s:.2f} s of the {s:.2f} s measured (longest stall: "
     "{s:.2f} s, starting at {s:.2f} s)",
     "lockmark 停顿 {} s（测量共 {} s；最长 {} s，始于第 {} s），并非作业注入的故障",
     finding_type::freeze},
    {"thread_froze",
     "load thread {text} stalled unexpectedly for {s:.2f} s of the {s:.2f} s measured (longest "
     "stall: {s:.2f} s, starting at {s:.2f} s)",
     "负载线程 {} 停顿 {} s（测量共 {} s；最长 {} s，始于第 {} s），并非作业注入的故障",
     finding_type::freeze},
    {"participants_froze",
     "every participant stalled unexpectedly for {s:.2f} s of the {s:.2f} s measured (longest "
     "stall: {s:.2f} s, starting at {s:.2f} s)",
     "所有参与进程停顿 {} s（测量共 {} s；最长 {} s，始于第 {} s），并非作业注入的故障",
     finding_type::freeze},
    {"participant_froze",
     "participant {text} stalled unexpectedly for {s:.2f} s of the {s:.2f} s measured (longest "
     "stall: {s:.2f} s, starting at {s:.2f} s)",
     "参与进程 {} 停顿 {} s（测量共 {} s；最长 {} s，始于第 {} s），并非作业注入的故障",
     finding_type::freeze},
    {"machine_suspended",
     "the machine was suspended for {s:.2f} s, starting {s:.2f} s into the measurement",
     "机器被挂起 {} s，始于测量的第 {} s"},
    {"steal", "the hypervisor took {percent:.1f} % of the CPU time (limit {percent} %)",
     "虚拟机监控程序占用了机器的 {} %（上限 {} %）", finding_type::steal},
    {"throttled", "the CPU quota throttled the load generator {count} times",
     "CPU 配额使压测程序停顿 {} 次", finding_type::generator_cpu},
    {"cpu_waiting", "too few CPU cores: tasks waited for a core {percent} % of the time",
     "CPU 核心不足：{} % 的时间有任务在等待核心", finding_type::cpu_pressure},
    {"starved",
     "other programs used {number:.1f} of this machine's {count} cores, while on average "
     "{number:.2f} of the run's threads waited for a core",
     "其他程序占用了本机 {} 个核心（共 {} 个），同时本次运行平均有 {} 个线程在等待核心",
     finding_type::starved},
    {"littles_law",
     "the sampled number of active clients differs by {percent:.1f} % from the number that the "
     "timestamps imply (Little's law)",
     "在途客户端数的采样值与时间戳推算值相差 {} %（利特尔法则）"},
    {"dropped", "saturated: {count} scheduled attempts were dropped",
     "饱和：丢弃了 {} 次到期的尝试", finding_type::dropped},
    {"too_few_begun",
     "the load was not delivered: attempts arrived at {rate:.1f}/s instead of the requested "
     "{rate:.1f}/s",
     "负载未达到：每秒只发出 {} 次尝试，而要求为每秒 {} 次",
     finding_type::too_few_begun},
    {"near_floor",
     "the requested rate of {rate:.0f}/s is more than half of the load generator's maximum of "
     "{rate:.0f}/s",
     "每秒 {} 次的负载超过压测程序不带锁时（每秒 {} 次）的一半"},
    {"long_pipe",
     "IPC overhead is high ({ms} ms at {text}, limit {ms} ms) and may include queueing in the "
     "external client, so the corrected latency of {ms} ms is an estimate",
     "已从响应中扣除管道开销 {} ms（{} 处，上限 {} ms），余下 {} ms 只是估计值："
     "因为客户端未及时读取的请求也在管道中等待", finding_type::long_ipc},
    {"pipe_unknown",
     "the external client does not timestamp its replies, so the times include IPC "
     "overhead",
     "客户端的应答不带时间戳：到其进程的管道开销计入各时间", finding_type::ipc_unknown},
    {"pipe_limit",
     "IPC took {percent} % of the time, so the client alone would be faster; use a helper library "
     "or version 3 of the adapter protocol",
     "进程间通信占用了 {} % 的时间，客户端单独运行会更快；请使用辅助库或第 3 版适配器协议",
     finding_type::ipc_limit},
    {"pipe_limit_of_job",
     "IPC took {percent} % of the time, so the client alone would be faster; the job's setting "
     "'{text}' needs a request for each call",
     "进程间通信占用了 {} % 的时间，客户端单独运行会更快；任务的设置 '{}' 要求每次调用都单独发送请求",
     finding_type::ipc_limit},
    {"late_plan",
     "the external client waited for planned cycles for {percent} % of the time",
     "外部尝试有 {} % 的时间在等待预先规划的周期", finding_type::late_plan},
    {"grants_without_requests",
     "the median acquire took {count} ns, which is too short for a request to the server; check "
     "for a forgotten await",
     "获取锁的耗时中位数为 {} ns，不足以向服务器发送一次请求；请检查是否遗漏了 await"},
    {"failed_time", "failed or unanswered calls took {percent} % of the clients' time",
     "失败或未得到应答的调用占用了客户端 {} % 的时间"},
    {"hung_clients", "{count} of {total} clients hung in a call that never returned",
     "{} 个客户端（共 {} 个）的调用始终没有返回"},
    {"outage_with_errors",
     "calls failed, and no lock was granted for {percent} % of the measurement",
     "出现了失败的调用，且测量期间有 {} % 的时间没有授予任何锁"},
    {"many_unexcused_errors",
     "{count} of {total} operations failed or had an unknown outcome at times that no fault "
     "explains; most common error: {text} (count: {count})",
     "有 {}/{} 次操作失败或结果未知，且无法用故障解释；最常见的错误：{}（{} 次）"},
    {"many_errors",
     "{count} of {total} operations failed or had an unknown outcome although no fault was "
     "injected; most common error: {text} (count: {count})",
     "未注入故障，却有 {}/{} 次操作失败或结果未知；最常见的错误：{}（{} 次）"},
    {"some_errors", "most common error: {text} ({count} of {total})", "最常见的错误：{}（{}/{} 次）",
     finding_type::some_errors},
});
// clang-format on

template <message_id Id>
  requires is_in_catalog<Id, validity_catalog>
inline constexpr auto msg<Id> = pattern_in<Id, validity_catalog>();

}  // namespace lockmark
