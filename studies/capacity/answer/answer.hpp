// Answers whether a lock sustains the wanted rate.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "studies/capacity/model/findings.hpp"

namespace lockmark::capacity {

enum class verdict : std::uint8_t { yes, no, unknown };

// "YES", "NO" or "UNKNOWN".
std::string name_of(verdict v);

struct answer {
  verdict is = verdict::unknown;
  std::string cause;   // one word for programs; see docs/reference/capacity-json.md
  std::string reason;  // sentences
  std::string fix;     // sentences; empty if nothing needs to change

  // Whether `reason` says why the study ended early, if it did.
  bool explains_early_end() const { return cause == "lock_failure" || cause == "incomplete"; }
};

// Nothing without a wanted rate. Valid at any time during a study.
std::optional<answer> answer_to(const findings& f);

inline constexpr const char* nothing_written =
    "Nothing was written, and an update can be far slower: add --set resource.write=locked.";

// Why the first search confirmed no rate, and what to do. Nothing if it did, or has not ended.
std::optional<answer> why_unconfirmed(const findings& f);

}  // namespace lockmark::capacity
