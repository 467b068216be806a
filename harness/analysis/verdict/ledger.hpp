// The obligations of a run or a command: what it has to show before it may pass.
//
// An obligation starts as unknown. Counted observations prove it, or a finding refutes it, and
// nothing removes a refutation. A ledger only records; verdict.hpp turns it into a verdict.
#pragma once

#include <cstdint>
#include <exception>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/base/messages/messages.hpp"

namespace lockmark::verdicts {

// Among obligations of the same grade, the earlier kind gives the verdict its word.
enum class kind : std::uint8_t {
  exclusion,
  progress,
  completed,
  limit,
  no_regression,
  conformance,    // to the cases of an audit
  required_rate,  // capacity --require
  some_rate,      // a capacity search has found a rate that meets its objectives
  one_target,
  same_code,
  load_delivered,
  calls_answered,  // errors did not spoil the measurement
  valid_timings,
  no_errors,
  lock_probe,
  advisory,    // anything that a reader must know, but that fails nothing
  full_speed,  // neither the load generator nor its machine held the lock back
};
inline constexpr std::size_t kind_count = static_cast<std::size_t>(kind::full_speed) + 1;

enum class state : std::uint8_t { unknown, proven, refuted };

// The cause of untested exclusion, if the job has no contention and the lock probe passed.
inline constexpr const char* no_contention = "no_contention";

struct obligation {
  kind of = kind::completed;
  std::string subject{};  // a row or a limit; empty for the whole run or command
  state is = state::unknown;
  std::uint64_t observations = 0;
  message why{""};      // empty if nothing has been observed yet
  std::string cause{};  // one word for programs, such as "server_lost"; may be empty

  bool has_no_reason() const { return why == message(""); }
  // Unknown, but nothing that the user could act on, so it does not lower the grade.
  bool is_note() const { return is == state::unknown && cause == no_contention; }
};

class ledger {
 public:
  // Combines `next` with what is known about the same kind and subject. A refutation stays.
  // Otherwise an unknown part makes the whole unknown, except that one test of exclusion and one
  // lock probe are enough. A proof without observations counts as unknown.
  void record(obligation next);

  void leave_open(kind of, message why = "", std::string cause = "");
  void prove(kind of, std::uint64_t observations);
  void refute(kind of, message why, std::string cause = "");

  // Records every obligation of `part`. Those that are not proven get `name` as their subject.
  void add(const ledger& part, const std::string& name = "");
  // Adds the obligations of `plan` whose kind, or whose limit, has no record yet.
  void add_missing(const ledger& plan);

  // The obligations for which `wanted` is true.
  template <class Predicate>
  ledger where(Predicate wanted) const {
    ledger some = *this;
    std::erase_if(some.all_, [&wanted](const auto& entry) { return !wanted(entry.second); });
    return some;
  }
  ledger only(std::initializer_list<kind> kinds) const;

  // Ordered by kind and subject.
  std::vector<obligation> all() const;
  // The first obligation of this kind in this state, or null.
  const obligation* find(kind of, state is) const;
  bool has(kind of, state is) const { return find(of, is) != nullptr; }

 private:
  std::map<std::pair<kind, std::string>, obligation> all_;
};

// The kind of obligation that an error refutes.
kind kind_of_error(const std::exception& error);

// In the text of every other_code_error, for the readers of files that store only the text.
inline constexpr std::string_view other_code_mark = "INVALID, different code: ";
inline kind kind_of_stored_error(std::string_view text) {
  return text.contains(other_code_mark) ? kind::same_code : kind::completed;
}

// The ledger of something that could not be measured because of this error.
ledger ledger_of_error(const std::string& error, kind of = kind::completed);

}  // namespace lockmark::verdicts
