// The results of an audit, as plain values.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "studies/audit/model/checker.hpp"
#include "studies/audit/stage/trace.hpp"

namespace lockmark::audit {

enum class verdict : std::uint8_t { pass, limit, skip, inconclusive, fail, not_run };

constexpr std::array<std::string_view, 6> enum_names(verdict /*unused*/) {
  return {"PASS", "LIMIT", "SKIP", "INCONCLUSIVE", "FAIL", "NOT RUN"};
}

constexpr std::string_view name_of(verdict v) {
  return enum_names(v).at(static_cast<std::size_t>(v));
}

// What must happen in a case before it can pass. These are the names in audit.json.
namespace premise {
inline constexpr std::string_view hold = "hold";      // the lock was granted
inline constexpr std::string_view wait = "wait";      // a client waited for it
inline constexpr std::string_view fault = "fault";    // every fault struck
inline constexpr std::string_view expiry = "expiry";  // a lease or session ended
inline constexpr std::string_view tries = "try";      // a wait of zero made one attempt
inline constexpr std::string_view exists = "case";    // the lock has the case that --case names
}  // namespace premise

struct attempt {
  verdict is = verdict::pass;
  std::string finding{};  // or the reason to skip; empty for a pass
  std::vector<trace_event> events{};
  // The stable ids of the broken rules, such as "exclusion". The finding is about the first.
  std::vector<std::string> rules{};
  // Equal for failures that probably have the same cause. Empty in older results.
  std::string cause{};
  std::string note{};           // see judgement
  std::string unmet_premise{};  // the finding then says why
  // The rest only helps to decide the verdict of a case, and is not saved.
  bool is_proof = false;         // two holders that no stall can explain
  bool is_fault_free = false;    // the failure needed no fault
  bool may_be_slowness = false;  // see violation
  bool is_immediate = false;     // the same
  bool is_conclusive = false;    // the same
  note_topic note_about = note_topic::none;
  std::vector<std::string> clues{};  // see clues_to
  std::set<std::size_t> patterns{};  // see patterns_in
  errors_by_cause errors{};
  std::string_view symptom{};  // see symptom_of
};

struct case_result {
  std::string id;
  std::string title;
  attempt shown{};  // the verdict of the case, with the trace of an attempt that supports it
  std::uint32_t attempts = 0;
  std::uint32_t failures = 0;
  duration took{};
  bool is_accepted = false;  // a FAIL that the user's file of accepted findings lists
  std::string replay_id{};   // of a generated sequence, after shrinking; --case accepts it
  LOCKMARK_FIELDS(id, title, saved_as("result", required(shown.is)), shown.finding,
                  saved_as("accepted", is_accepted), attempts, failures,
                  saved_as("seconds", as_seconds(took)), saved_as("trace", shown.events),
                  shown.rules, or_null(shown.cause), saved_as("replay", or_null(replay_id)),
                  or_null(shown.note), or_null(shown.unmet_premise))

  bool fails_audit() const { return shown.is == verdict::fail && !is_accepted; }
};

// The record of audit.json.
struct audit_result {
  std::string lock{};      // followed by " [LABEL]" if the client has a label
  std::string name{};      // of the lock, or the label or file of the user's own client
  std::string client{};    // the library's name and version, for an external client
  std::string features{};  // as declared or assumed
  bool features_are_assumed = false;
  std::string target{};  // redacted
  std::string rerun{};   // the command line, to which "--case ID" can be added
  std::string started_utc{};
  duration lease{};
  duration session_timeout{};
  duration took{};
  bool is_complete = false;  // false: interrupted
  std::string doubt{};       // why the cases cannot support a pass; empty if they can
  std::uint64_t seed = 0;    // of the generated sequences
  std::vector<case_result> cases{};
  std::vector<std::string> notes{};
  std::string client_file{};   // options.client
  std::string client_label{};  // not saved
  // Empty if unknown.
  std::string cpu{};
  std::string server_version{};  // "Redis 7.0.15"
  std::string lockmark_version{};
  // The document that read_audit() read, which the JSON format returns unchanged.
  std::string saved_json{};
  std::string schema = "1.5";

  LOCKMARK_FIELDS(schema, lock, client, features,
                  saved_as("features_assumed", features_are_assumed), target, started_utc,
                  saved_as("seconds", as_seconds(took)), saved_as("lease_s", as_seconds(lease)),
                  saved_as("session_timeout_s", as_seconds(session_timeout)),
                  saved_as("complete", is_complete), notes, required(cases), name,
                  or_null(client_file), rerun, or_null(cpu), or_null(server_version),
                  or_null(lockmark_version), or_null(doubt), seed)
};

}  // namespace lockmark::audit
