#include "harness/output/rows/cause.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/lists.hpp"

namespace lockmark::report {
namespace {

// Seconds since the measurement began.
struct stretch {
  double from_s = 0;
  double to_s = 0;
};

bool meet(const stretch& a, const stretch& b) {
  return a.from_s <= b.to_s && b.from_s <= a.to_s;
}

stretch overlap_of(const stored::violation& v) {
  const double from_s = std::max(v.first.granted_ns, v.second.granted_ns) / 1e9;
  const double to_s = std::min(v.first.release_sent_ns, v.second.release_sent_ns) / 1e9;
  return {from_s, std::max(from_s, to_s)};
}

}  // namespace

std::string fault_at_violation(const stored::run_record& run) {
  if (run.safety.examples.empty() || run.earlier.lacks_faults) return "";
  if (run.faults.empty()) return "No faults were injected";
  const auto start = [](const stored::violation& v) { return overlap_of(v).from_s; };
  const stretch overlap = overlap_of(std::ranges::min(run.safety.examples, {}, start));
  const stored::fault* last = nullptr;
  for (const stored::fault& f : run.faults) {
    // The start of a fault is recorded only roughly.
    if (f.at_s <= overlap.from_s + 0.1 && meet({f.at_s, f.at_s + f.for_s}, overlap)) {
      return fmt::format("The first violation occurred at {:.2f} s, during a fault ({}): {}",
                         std::max(0.0, overlap.from_s), f.kind, f.text);
    }
    if (f.at_s < overlap.from_s) last = &f;
  }
  if (last == nullptr) return "No fault was injected before the first violation";
  return fmt::format(
      "The first violation occurred {:.2f} s after the start of the last fault ({}): {}",
      overlap.from_s - last->at_s, last->kind, last->text);
}

std::vector<message> cluster_messages(const stored::run_record& run) {
  std::vector<message> all;
  if (run.cluster) all = distinct(run.cluster->events, &stored::cluster_event::message);
  if (run.verdict.cause) all.push_back(*run.verdict.cause);
  return all;
}

}  // namespace lockmark::report
