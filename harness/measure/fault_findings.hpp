// The effect of each fault of a run on its lock, measured and compared with theory.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "harness/job/faults/schedule.hpp"
#include "harness/job/faults/theory.hpp"
#include "harness/measure/history_checker.hpp"

namespace lockmark::run {

struct fault_finding {
  std::string kind;
  std::string text;
  double at_s = 0;   // since the window began
  double for_s = 0;  // 0: a moment
  // From the fault to the grant that ended the time without one (check/aftermath.hpp); nullopt: no
  // further grant.
  std::optional<std::int64_t> recovery_ns;
  std::set<std::uint32_t> keys{};             // that were asked for and not granted for a time
  std::set<std::uint32_t> keys_never{};       // of these, those not granted again
  std::uint64_t violations = 0;               // certain ones, until the next fault
  std::uint64_t violations_among_others = 0;  // of these, those without the affected hold
  std::optional<faults::prediction> predicted;
  std::optional<bool> agrees;  // none: nothing is predicted, or it was not observed

  std::int64_t blocked_ns = 0;  // these three as in check::aftermath
  std::vector<std::uint32_t> unasked_keys{};
  std::vector<check::grant_stamp> doubted_keys{};
  std::optional<std::uint32_t> participant{};  // if the fault hit nothing else
  std::int64_t delay_ns = 0;                   // if all it did was to delay a call by this much
  bool is_harmless = false;
  bool disables_client = false;  // it survives, but cannot use its lock meanwhile
  std::string_view target{};     // as in faults::target_word; empty if it has none
};

// Such a delay leaves no call in doubt and takes no lock from its holder.
inline bool is_mild(duration delay, const config::job& job) {
  return delay > duration{} && 5 * delay <= std::min(job.command_timeout, job.lease);
}

// False if the job's faults only delay calls by much less than any timeout. They excuse nothing.
bool has_harmful_faults(const config::job& job);

// `job`: its number of participants tells which clients a fault on one of them hit. `server`: as
// it describes itself. The list ends before the first fault whose effect is unknown because keys
// were dropped from the check.
std::vector<fault_finding> judge_faults(const std::vector<faults::infliction>& inflicted,
                                        const findings& found, const config::job& job,
                                        features lock, const window& measured,
                                        const description& server = {});

}  // namespace lockmark::run
