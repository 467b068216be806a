// Redis's wire protocol (RESP2), apart from sockets: commands to bytes, bytes to replies.
//
// The parser is our own, although every distribution has hiredis, because a broken or malicious
// server must not cost more than a reply is worth: hiredis (0.14 to 1.3) keeps in memory whatever
// is announced and sent, and allocates an array's elements before the first of them has arrived.
// Besides, the callbacks by which its reader builds a reply differ between 0.14 (Debian 12) and 1.2
// (Debian 13).
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "harness/base/whole_number.hpp"

namespace lockmark::redis {

// One argument of a command: text, or a number written in decimal.
class argument {
 public:
  argument(std::string_view text) : text_(text) {}
  argument(const std::string& text) : text_(text) {}
  argument(const char* text) : text_(text) {}
  template <std::integral I>
  argument(I number)
      : size_(static_cast<std::size_t>(
            std::to_chars(digits_, digits_ + sizeof digits_, number).ptr - digits_)) {}

  std::string_view text() const { return size_ > 0 ? std::string_view{digits_, size_} : text_; }

 private:
  std::string_view text_;
  char digits_[20];
  std::size_t size_ = 0;
};

// Assembles a command on the stack, because each call to a string costs more than a word does.
// Inlined, it turns a literal and its header into constants.
class command_writer {
  static constexpr std::size_t usual_size = 400;
  static constexpr std::size_t longest_number = 20;

 public:
  using room = std::array<char, usual_size + longest_number + sizeof "\r\n$\r\n">;

  [[gnu::always_inline]] command_writer(std::string& out, room& scratch, std::size_t words)
      : out_(out), first_(scratch.data()), at_(first_) {
    put_header('*', words);
  }

  [[gnu::always_inline]] void add(std::string_view word) {
    put_header('$', word.size());
    if (word.size() <= usual_size && used() + word.size() <= usual_size) [[likely]] {
      at_ = std::copy_n(word.data(), word.size(), at_);
    } else {
      finish();
      out_ += word;
    }
    end_line();
  }
  template <class Word>
  [[gnu::always_inline]] void add_any(const Word& word) {
    if constexpr (std::is_array_v<Word>) {
      add({word, sizeof word - 1});  // a literal
    } else {
      add(argument{word}.text());
    }
  }

  [[gnu::always_inline]] void finish() {
    out_.append(first_, used());
    at_ = first_;
  }

 private:
  static char* put_long_number(char* at, std::size_t number);
  std::size_t used() const { return static_cast<std::size_t>(at_ - first_); }
  [[gnu::always_inline]] void end_line() {
    *at_++ = '\r';
    *at_++ = '\n';
  }
  [[gnu::always_inline]] void put_header(char mark, std::size_t number) {
    *at_++ = mark;
    if (number < 100) {
      if (number >= 10) *at_++ = static_cast<char>('0' + (number / 10));
      *at_++ = static_cast<char>('0' + (number % 10));
    } else {
      at_ = put_long_number(at_, number);
    }
    end_line();
  }

  std::string& out_;
  char* const first_;
  char* at_;
};

// Appends the command to `out`. REQUIRES: count > 0.
void append_command(std::string& out, const argument* arguments, std::size_t count);

inline void append_command(std::string& out, const std::vector<argument>& arguments) {
  append_command(out, arguments.data(), arguments.size());
}
template <class... Arguments>
void append_command(std::string& out, const Arguments&... arguments) {
  command_writer::room room;
  command_writer command(out, room, sizeof...(arguments));
  (command.add_any(arguments), ...);
  command.finish();
}

template <class... Arguments>
std::string encode_command(const Arguments&... arguments) {
  std::string out;
  append_command(out, arguments...);
  return out;
}

// The n-th word of a command in RESP, from 0; empty if it has fewer.
std::string_view word_of(std::string_view command, int n);

inline std::string_view name_of_command(std::string_view command) {
  // Most commands begin like "*3\r\n$5\r\nSETNX".
  const bool is_short = command.size() > 8 && command[4] == '$' && command[6] == '\r';
  if (is_short) return {command.data() + 8, static_cast<std::size_t>(command[5] - '0')};
  return word_of(command, 0);
}

struct reply {
  enum class kind : std::uint8_t { nil, status, error, integer, text, array };

  reply() = default;
  reply(const reply&) = default;
  [[gnu::always_inline]] reply(reply&& from) noexcept { take(from); }
  reply& operator=(const reply&) = default;
  reply& operator=(reply&&) = default;

  bool is(kind k) const { return what == k; }
  // An error that begins with this word: "NOSCRIPT No matching script".
  bool is_error(std::string_view word) const;

  // Like a move assignment, but cheaper for the usual replies, which have no text and no parts.
  [[gnu::always_inline]] void take(reply& from) {
    what = from.what;
    number = from.number;
    if (!text.empty() || !from.text.empty()) text.swap(from.text);
    if (!parts.empty() || !from.parts.empty()) parts.swap(from.parts);
  }

  kind what = kind::nil;
  std::int64_t number = 0;   // integer
  std::string text;          // status, error, text
  std::vector<reply> parts;  // array
};

// The limits of a reply. The answer to a lock takes a few bytes, INFO some ten thousand, the map of
// a large Cluster some hundred thousand.
struct reply_limits {
  // In memory: the bytes of its texts, and sizeof(reply) for each element of its arrays. (A growing
  // string or vector takes up to twice the size of its contents.)
  static constexpr std::size_t size = std::size_t{8} << 20;
  static constexpr std::size_t depth = 8;                     // arrays within arrays
  static constexpr std::size_t line = std::size_t{64} << 10;  // a status, an error, a number
};

// Turns bytes into replies as they arrive. Nothing is allocated ahead of the bytes that need it,
// whatever they announce; an announcement beyond the limits is refused before its contents arrive.
// A status, an integer, a nil or a short string allocates nothing.
class reply_parser {
 public:
  reply_parser() = default;
  reply_parser(const reply_parser&) = delete;  // it points into itself
  reply_parser& operator=(const reply_parser&) = delete;

  // Forgets all input: for a new connection.
  void reset();
  void feed(std::string_view bytes);

  // whole: `into` is the next reply. incomplete: feed more. malformed: this is not RESP2.
  // excessive: it is beyond reply_limits. Both of these are permanent until reset(): the connection
  // can only be closed.
  enum class state : std::uint8_t { whole, incomplete, malformed, excessive };
  state next(reply& into);

 private:
  struct open_array {
    reply* array;
    std::size_t missing;  // elements that have not begun
  };

  state next_of_any_kind(reply& into);
  state read_value();
  state read_header(reply& r, char mark, std::string_view line);
  state begin_text(reply& r, std::string_view digits);
  state begin_array(reply& r, std::string_view digits);
  state read_text();
  reply& place();
  bool charge(std::size_t bytes);
  state fail(state how);

  std::string unread_;  // the input, from at_ on
  std::size_t at_ = 0;
  reply root_;                    // being built
  std::vector<open_array> open_;  // incomplete arrays, the outermost first
  reply* text_ = nullptr;         // the text being received, with its line's end
  std::size_t text_size_ = 0;     // as announced
  std::size_t charged_ = 0;
  state failed_ = state::whole;  // or the failure
};

}  // namespace lockmark::redis
