// Judges a history against the model of a lock. It does no I/O and reads no clock.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "studies/audit/model/contract.hpp"
#include "studies/audit/model/history.hpp"

namespace lockmark::audit {

// From the most serious to the least.
enum class rule : std::uint8_t {
  harm,
  exclusion,
  renewal,
  release,
  validity,
  tokens,
  false_loss,
  error,
  leftover,
  stall,
  recovery,
  wake_up,
  early_refusal,
  timeout,
  order,
  watchdog,
  leak,
  convention,
};

// The stable ids, as in audit.json and accept files.
inline constexpr std::array<std::string_view, 18> rule_names{
    "harm",          "exclusion", "renewal",  "release",  "validity", "tokens",
    "false-loss",    "error",     "leftover", "stall",    "recovery", "wake-up",
    "early-refusal", "timeout",   "order",    "watchdog", "leak",     "convention"};

constexpr std::string_view name_of(rule r) {
  return rule_names.at(static_cast<std::size_t>(r));
}

struct violation {
  rule broken = rule::exclusion;
  std::string finding{};
  std::string detail{};  // what `client` observed at the time `at`, for the trace
  std::uint32_t client = 0;
  time_point at{};
  const call_record* culprit = nullptr;  // the call that probably caused it
  bool is_proof = false;                 // two holders that no stall can explain
  const call_record* witness = nullptr;  // another call that the proof needs
  bool is_transient = false;             // the lock may work again, so the case goes on
  bool may_be_slowness = false;          // a busy machine can cause the same symptom
  bool is_immediate = false;   // the call went wrong at once, so even one occurrence is no accident
  bool is_conclusive = false;  // an error that no stall can cause, so one occurrence proves it
  bool is_unexplained_overlap = false;
  bool crosses_keys = false;  // the culprit is a call on another key
  std::string clue{};         // see clues_to
};

// A report has one note for each topic.
enum class note_topic : std::uint8_t { none, overrun, leftover, state_per_key, short_timeout };

// How often calls threw one kind of error that breaks a rule.
struct error_count {
  std::string finding{};  // about its first occurrence
  std::uint64_t times = 0;
  rule broken = rule::error;
  std::string kind{};  // see kind_of_error
};
using errors_by_cause = std::map<std::string, error_count>;

struct judgement {
  std::vector<violation> violations{};  // the most serious first
  // Bad outcomes that no correct lock with these features could have avoided.
  std::vector<std::string> limits{};
  std::string doubt{};  // a call failed without a fault, so the history proves less than it should
  std::string note{};   // behavior that breaks no rule, but that an application must expect
  note_topic note_about = note_topic::none;
  errors_by_cause errors{};

  std::size_t count(rule r) const;
  // Later steps would only show consequences. After a mere untrue result, they can show more bugs.
  bool ends_case() const;
};

judgement check_history(const lock_contract& lock, const history& h);

// Only the rules about holds and results. It is fast enough for many thousands of calls.
judgement check_safety(const lock_contract& lock, const history& h);

// The cause of a violation that a call on another key has brought about.
inline constexpr std::string_view crossed_keys = "a call on one key affects another key";

// The clue that all crashes without a fault share.
inline constexpr const char* fault_free_crash = "the client's process ends without any fault";

// Equal for violations that probably have the same cause.
std::string cause_of(const history& h, const violation& v);

// Equal for violations that look the same to an application, whichever call or fault is blamed.
std::string_view symptom_of(const history& h, const violation& v);

// Texts that link the first violation to other causes of the same bug: what else its culprit has
// broken, and the request at which the fault struck. REQUIRES: there is a violation.
std::vector<std::string> clues_to(const history& h, const judgement& found);

// The finding that the same bug would give if it needed no fault.
std::string_view without_fault(std::string_view finding);

}  // namespace lockmark::audit
