// A sentence about a run, kept as an id and typed arguments until it is printed or stored.
// Messages are made with `msg<"id">(arguments...)`; see pattern.hpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/messages/finding_type.hpp"

namespace lockmark {

enum class language : std::uint8_t { english, chinese };

struct message {
  // A number, a text or a nested message.
  struct argument {
    std::optional<double> number{};
    bool is_lower_bound = false;
    // A number has a text only if it was read from a stored result. It is printed as it was stored.
    std::string text{};
    std::size_t digits = 0;         // the length of the number at the start of `text`
    std::vector<message> nested{};  // at most one

    bool operator==(const argument& other) const;
  };

  message();
  // A sentence that exists in one language only, such as an error's.
  message(std::string text);
  message(const char* text);

  std::string id{};  // empty: the only argument is the whole sentence
  std::vector<argument> arguments;

  finding_type type() const;
  bool is(finding_type t) const { return type() == t; }
  // Appends "because" and the cause. REQUIRES: the cause has no arguments.
  void add_cause(message cause);
  bool operator==(const message& other) const;
};

bool has_finding(const std::vector<message>& all, finding_type t);
void erase_findings(std::vector<message>& all, finding_type t);

// A clause without a full stop. Of an unknown id, which a newer lockmark has written: the values.
std::string text_of(const message& m, language in = language::english);
std::vector<std::string> texts_of(const std::vector<message>& all, language in = language::english);

// The same message, with its whole numbers printed as "1,234".
message with_grouped_digits(message m);

// A message is stored as its id and these values.
std::vector<std::string> stored_values(const message& m);
// For the readers of stored formats. The id may be unknown, and the values need not fit it.
message restored_message(std::string_view id, const std::vector<std::string>& values);

// Repeats of a message that differ only in their numbers.
class message_range {
 public:
  explicit message_range(const message& first) : lowest_(first), highest_(first) {}

  // Returns false, and changes nothing, if `m` is not such a repeat.
  bool extend(const message& m);
  // "the hypervisor took 3.1–12.0 % of the CPU time"
  std::string text(language in) const;

 private:
  message lowest_;
  message highest_;
};

}  // namespace lockmark
