// Remarks on a row of results, its origin, and the notes of the renderers.
#pragma once

#include "harness/base/messages/pattern.hpp"

namespace lockmark {

// clang-format off
inline constexpr auto report_catalog = std::to_array<catalog_entry>({
    {"incomplete", "incomplete", "未完成"},
    {"incomplete_because", "incomplete: {text}", "未完成：{}", finding_type::ended_early},
    {"held_less_by_handoffs",
     "the key was held only {share} of the time because hand-offs are slow relative to the "
     "hold time (it was free with clients waiting {share} of the time)",
     "锁仅有 {} 的时间被持有，{} 的时间空闲却有人等待：交接时间相对持有时间较长",
     finding_type::idle_key},
    {"held_less_by_demand",
     "the key was held only {share} of the time because demand was low (it was free with "
     "clients waiting {share} of the time)",
     "锁仅有 {} 的时间被持有，{} 的时间空闲却有人等待：客户端的需求不更多",
     finding_type::idle_key},
    {"runs_left_out",
     "{count} of {total} runs were excluded because they were INVALID or incomplete",
     "{}/{} 次运行无效或不完整，未计入",
     finding_type::runs_left_out},
    {"drifting", "no steady state: p50 changed over the run", "不平稳：p50 在运行期间有变化",
     finding_type::drift},
    {"p50_fell", "no steady state: p50 fell from {latency} to {latency} over the run",
     "不平稳：p50 在运行期间从 {} 降至 {}", finding_type::drift},
    {"p50_rose", "no steady state: p50 rose from {latency} to {latency} over the run",
     "不平稳：p50 在运行期间从 {} 升至 {}", finding_type::drift},
    {"pipe", "external client: {latency} of IPC overhead per call, subtracted",
     "客户端在独立进程中：每次调用的管道开销为 {}，已扣除", finding_type::ipc_overhead},
    {"pipe_and_p99",
     "external client: {latency} of IPC overhead per call (p99 {latency}), subtracted",
     "客户端在独立进程中：每次调用的管道开销为 {}（p99 为 {}），已扣除",
     finding_type::ipc_overhead},
    {"latency_includes_hold",
     "an earlier version measured this optimistic lock, so its latency includes the hold "
     "and the commit",
     "该乐观锁由旧版本测量，其延迟包含持有和提交的时间"},
    {"peak_below_one_client",
     "the peak of {text} ({rate:,}/s) is below its rate with one client ({rate:,}/s), so the "
     "machine was busy or more clients slow it down",
     "{} 的峰值（{}/s）低于单客户端的速率（{}/s）：机器繁忙，或客户端增多会拖慢该锁",
     finding_type::low_peak},
    {"run_reimplemented",
     "reimplementation of {text}, without its own retries after a fault",
     "{} 的重新实现，不含其在故障后的重试"},
    {"lock_reimplemented",
     "{text} is a reimplementation of {text}, without its own retries after a fault",
     "{} 是 {} 的重新实现，不含其在故障后的重试"},
    {"origin_date", "measured on {text}", "测量日期 {}"},
    {"origin_cpu", "CPU: {text}", "CPU：{}"},
    {"origin_lockmark", "lockmark {text}", "lockmark {}"},
    {"origin_servers", "server versions: {text}", "服务器版本：{}"},
    {"origin_relayed",
     "Agents reached the servers through the coordinator, which adds latency and can limit "
     "throughput.",
     "代理经由协调者访问服务器，这会增加延迟，并可能限制吞吐量。"},
    {"origin_none", "none reported", "未报告"},
    {"origin_clients", "client versions: {text}", "客户端版本：{}"},
    {"sheet_ranges", "ranges", "区间"},
    {"sheet_equal_columns", "Columns with the same value in every row: {text}.",
     "各行取值相同的列：{}。"},
    {"sheet_hidden_columns", "Use --wide to see the columns that did not fit: {text}.",
     "使用 --wide 查看未能显示的列：{}。"},
});
// clang-format on

template <message_id Id>
  requires is_in_catalog<Id, report_catalog>
inline constexpr auto msg<Id> = pattern_in<Id, report_catalog>();

}  // namespace lockmark
