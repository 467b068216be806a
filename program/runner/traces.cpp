#include "program/runner/traces.hpp"

#include <algorithm>
#include <map>
#include <memory>

#include "harness/base/errors.hpp"
#include "program/console/progress.hpp"
#include "program/runner/execute.hpp"

namespace lockmark::cli {
namespace {

constexpr std::uint64_t traced_keys_with_rows = 1'000'000;

}  // namespace

const trace::recording& recording_of(const std::string& path) {
  static std::map<std::string, std::unique_ptr<trace::recording>> known;
  auto& kept = known[path];
  if (kept) return *kept;
  progress_display display("trace", false);
  const auto on_progress = [&](std::uint64_t rows) {
    if (interrupts() > 0) throw interrupted_error("interrupted while reading the trace");
    display.announce(fmt::format("reading row {}", rows));
  };
  kept = std::make_unique<trace::recording>(trace::line_reader(trace::open_file(path), path),
                                            on_progress);
  return *kept;
}

trace::summary attach_trace(config::job& job, bool needs_rows) {
  const trace::recording& recorded = recording_of(job.trace_file);
  const trace::summary& summary = recorded.summary();
  job.trace_spool = recorded.spool_path();
  const trace::row_range range =
      trace::spool_reader(job.trace_spool).range(job.trace_from, job.trace_to);
  if (range.rows == 0) {
    throw usage_error(
        "trace.from: {} has no requests in the chosen range; its last request is at {}",
        job.trace_file, config::print_duration(summary.span));
  }
  job.keys = {.kind = config::key_choice::shape::uniform,
              .keys = summary.keys.value_or(needs_rows ? traced_keys_with_rows : config::max_keys)};
  job.rate = config::rate_of(range.per_second() * job.trace_speed);

  const double replay_ns = static_cast<double>(range.length.count()) / job.trace_speed;
  const duration replay{static_cast<std::int64_t>(
      std::min(replay_ns, static_cast<double>(config::longest_duration.count())))};
  if (replay <= job.warmup) {
    throw usage_error("warmup: {} is not shorter than the replay of {} ({}); set warmup=0s",
                      config::print_duration(job.warmup), job.trace_file,
                      config::print_duration(replay));
  }
  const duration measured = std::max<duration>(replay - job.warmup, std::chrono::milliseconds{1});
  job.stop_duration =
      job.stop_duration > duration{} ? std::min(job.stop_duration, measured) : measured;
  job.stop_at_most = job.stop_duration;
  return summary;
}

}  // namespace lockmark::cli
