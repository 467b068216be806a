#include "runner/execution/traces.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/job/trace/description.hpp"
#include "harness/job/trace/display.hpp"
#include "runner/console/progress.hpp"
#include "runner/execution/execute.hpp"

namespace lockmark::cli {
namespace {

constexpr std::uint64_t traced_keys_with_rows = 1'000'000;
constexpr std::uint64_t bytes_per_progress = std::uint64_t{4} << 20U;

struct loaded_trace {
  std::unique_ptr<trace::recording> recording;
  std::string error;  // a table asks again for each of its locks
  bool is_presented = false;
};

std::unique_ptr<trace::recording> read_trace(const config::job& job) {
  const auto columns = trace::parse_mapping(job.trace_columns);
  if (!columns) throw usage_error("--columns: {}", trace::displayable(columns.error().sentence));
  progress_display display("trace", false);
  auto bytes = [&display, file = trace::open_file(job.trace_file),
                total = std::uint64_t{0}]() mutable {
    if (interrupts() > 0) throw interrupted_error("interrupted while reading the trace");
    std::string more = file();
    const std::uint64_t before = std::exchange(total, total + more.size());
    if (total / bytes_per_progress > before / bytes_per_progress)
      display.announce(fmt::format("read {} MiB", total >> 20U));
    return more;
  };
  return std::make_unique<trace::recording>(trace::line_reader(std::move(bytes), job.trace_file),
                                            *columns);
}

// By file and column mapping.
auto& loaded_traces() {
  static std::map<std::pair<std::string, std::string>, loaded_trace> known;
  return known;
}

loaded_trace& load_trace(const config::job& job) {
  loaded_trace& loaded = loaded_traces()[{job.trace_file, job.trace_columns}];
  if (!loaded.error.empty()) throw usage_error(loaded.error);
  try {
    if (!loaded.recording) loaded.recording = read_trace(job);
  } catch (const usage_error& e) {
    loaded.error = e.what();
    throw;
  }
  return loaded;
}

}  // namespace

const trace::recording& recording_of(const config::job& job) {
  return *load_trace(job).recording;
}

void present_trace(const config::job& job, bool quiet) {
  if (job.trace_file.empty()) return;
  loaded_trace& loaded = load_trace(job);
  if (std::exchange(loaded.is_presented, true)) return;
  const trace::summary& summary = loaded.recording->summary();
  fmt::print(
      stderr, "{}",
      quiet ? trace::describe_losses(job.trace_file, summary)
            : trace::describe_trace(job.trace_file, summary, config::print_distribution(job.hold)));
}

void preview_trace(config::job job) {
  present_trace(job, false);
  if (!job.trace_file.empty()) attach_trace(job, false);
}

trace::summary attach_trace(config::job& job, bool needs_rows) {
  const trace::recording& recorded = recording_of(job);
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
  return trace::with_ranks_for_keys(summary);
}

std::string without_trace_contents(std::string error) {
  for (const auto& [name, loaded] : loaded_traces()) {
    const auto at = error.find(loaded.error);
    if (loaded.error.empty() || at == std::string::npos) continue;
    error.replace(at, loaded.error.size(),
                  fmt::format("the trace {} cannot be read; the command's output has the reason",
                              trace::displayable(name.first)));
  }
  return error;
}

}  // namespace lockmark::cli
