// The verdict on a ledger. conclude() is the only way to get one, and every output reads it: exit
// status, JUnit, color, headline, JSON, CSV and metrics.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/analysis/verdict/ledger.hpp"

namespace lockmark::verdicts {

// From worst to best. `qualified` is a pass with a reservation: it exits with 0, but is not green.
enum class grade : std::uint8_t { fail, error, undecided, qualified, pass };

std::string_view name_of(grade g);
std::string_view name_of(kind k);
std::string_view name_of(state s);

// The grade that one obligation allows at best.
grade grade_of(const obligation& o);

// "SUBJECT: why"
std::string sentence_of(const obligation& o, language in = language::english);

class verdict {
 public:
  grade is() const { return grade_; }
  bool is_green() const { return grade_ == grade::pass; }
  int exit_status() const;

  // "PASS", "PASS with reservations", "NOT HELD", "INVALID" and so on.
  std::string word(language in = language::english) const;
  // The same as one word for programs, such as "violation". Empty for a pass.
  std::string type() const;
  // The sentence of the deciding obligation. Empty for a pass.
  std::string reason(language in = language::english) const;
  // The reason, and how many other findings are as serious.
  std::string explanation(language in = language::english) const;
  // The word and the explanation, as JSON and CSV have them.
  std::string headline(language in = language::english) const;
  // "WORD: text", unless the text has that word as its own label.
  std::string after_word(const std::string& text, language in) const;
  // What a pass must not hide: a reservation about the lock, or that nothing tested it. Empty if
  // there is none, and for any grade other than a pass.
  std::optional<obligation> main_fact() const;
  // The last line for a reader. It begins with the main fact, if there is one.
  std::string answer(language in = language::english) const;

  // What stands in the way of a pass, the deciding obligation first.
  const std::vector<obligation>& findings() const { return findings_; }
  const ledger& obligations() const { return obligations_; }

 private:
  friend verdict conclude(ledger obligations);
  verdict() = default;

  ledger obligations_;
  std::vector<obligation> findings_;
  grade grade_ = grade::undecided;
};

// The worst grade of any obligation. A ledger that does not show a completed run is undecided at
// best, so an empty one cannot pass.
verdict conclude(ledger obligations);

// What a ledger says about the lock itself, from best to worst.
enum class lock_state : std::uint8_t { held, not_tested, unknown, stuck, not_held };

lock_state lock_state_of(const ledger& obligations);
// "held", "not tested", "unknown", "STUCK" or "NOT HELD".
std::string_view name_of(lock_state s);

}  // namespace lockmark::verdicts
