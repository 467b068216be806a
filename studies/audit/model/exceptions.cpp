// The helpers send "TYPE: MESSAGE" in Python, Java and Node.js, and "panic: MESSAGE" in Go. They
// put a programming error first if another error wraps it. Reading this text, instead of a field of
// the protocol, also covers adapters without a helper, and the last output of a crashed process.
#include "studies/audit/model/exceptions.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <vector>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::audit {
namespace {

// clang-format off
constexpr auto defect_types = std::to_array<std::string_view>({
    // Python and Node.js
    "AssertionError", "AttributeError", "IndexError", "KeyError", "NameError", "RangeError",
    "RecursionError", "ReferenceError", "StopIteration", "TypeError", "UnboundLocalError",
    "ZeroDivisionError",
    // Java and Kotlin. Connection pools throw NoSuchElementException on purpose.
    "java.lang.AbstractMethodError", "java.lang.ArithmeticException",
    "java.lang.ArrayIndexOutOfBoundsException", "java.lang.ArrayStoreException",
    "java.lang.AssertionError", "java.lang.ClassCastException",
    "java.lang.IndexOutOfBoundsException", "java.lang.NegativeArraySizeException",
    "java.lang.NoSuchFieldError", "java.lang.NoSuchMethodError", "java.lang.NullPointerException",
    "java.lang.NumberFormatException", "java.lang.StackOverflowError",
    "java.lang.StringIndexOutOfBoundsException", "java.util.ConcurrentModificationException",
    "kotlin.KotlinNullPointerException", "kotlin.UninitializedPropertyAccessException"});

// Libraries also throw these types on purpose, so only the runtime's own messages count.
constexpr auto defect_messages = std::to_array<std::string_view>({
    "RuntimeError: Set changed size", "RuntimeError: deque mutated",
    "RuntimeError: dictionary changed size", "ValueError: invalid literal for int()",
    "ValueError: list.remove(x)", "ValueError: not enough values to unpack",
    "ValueError: too many values to unpack", "error: unpack requires a buffer",
    "error: unpack_from requires a buffer",
    "java.util.NoSuchElementException: No value present",
    "panic: runtime error: ", "panic: sync: ", "fatal error: concurrent map",
    "fatal error: sync: ", "the error is a nil "});

// A Go library may recover from these panics, and keep only their text in an error of its own.
constexpr auto go_runtime_messages = std::to_array<std::string_view>({
    "runtime error: invalid memory address", "runtime error: index out of range",
    "runtime error: slice bounds out of range", "runtime error: integer divide by zero",
    "assignment to entry in nil map", "interface conversion: ", "close of closed channel",
    "close of nil channel", "send on closed channel"});

// Node.js reports a network failure of fetch() and of HTTP streams with these.
constexpr auto network_type_errors = std::to_array<std::string_view>({
    "TypeError: fetch failed", "TypeError: terminated", "TypeError: Failed to fetch"});

constexpr auto conflict_messages = std::to_array<std::string_view>({
    "deadlock found", "deadlock detected", "could not serialize", "serialization failure"});
// clang-format on

bool has_go_runtime_message(std::string_view line) {
  return std::ranges::any_of(go_runtime_messages,
                             [line](std::string_view words) { return line.contains(words); });
}

// A quotation that follows the last colon is a value, as in "KeyError: 'orders'". Other quotations
// name a part of the code, as in "'NoneType' object has no attribute 'send'".
std::string_view without_quoted_value(std::string_view line) {
  if (!line.ends_with('\'') && !line.ends_with('"')) return line;
  const std::size_t opening = line.substr(0, line.size() - 1).rfind(line.back());
  if (opening == line.npos) return line;
  std::string_view before = line.substr(0, opening);
  if (before.ends_with('b')) before.remove_suffix(1);  // Python's bytes
  return before.ends_with(": ") ? before : line;
}

}  // namespace

bool is_programming_error(std::string_view text) {
  const auto is_start = [text](std::string_view start) { return text.starts_with(start); };
  if (std::ranges::any_of(network_type_errors, is_start)) return false;
  // Node.js puts a code after the type, as in "RangeError [ERR_OUT_OF_RANGE]: ".
  const std::string_view type = text.substr(0, text.find_first_of(": \\"));
  return std::ranges::contains(defect_types, type) ||
         std::ranges::any_of(defect_messages, is_start) ||
         has_go_runtime_message(error_line_of(text));
}

bool is_panic(std::string_view text) {
  return text.starts_with("panic: ");
}

bool is_transaction_conflict(std::string_view text) {
  const std::string lower = lower_case(text);
  return std::ranges::any_of(conflict_messages,
                             [&lower](std::string_view words) { return lower.contains(words); });
}

// A helper logs a caught error after the name of its operation. Only in Python does the error then
// start a line, and there an exception in the background does not end the process.
std::string_view uncaught_error_in(std::string_view output) {
  if (output.contains("File \"")) return {};
  for (const std::string_view raw : split(output, '\n')) {
    const std::string_view line = trimmed(raw);
    const bool is_logged = has_go_runtime_message(line) && !is_panic(line);
    if (is_programming_error(line) && !is_logged) return line;
  }
  return {};
}

std::string_view error_line_of(std::string_view text) {
  return text.substr(0, text.find("\\x0a"));
}

// A word with a digit is taken for a value, such as a key or an id. Text in other scripts is always
// kept, because it may have no spaces between its words.
std::string kind_of_error(std::string_view text) {
  const std::string_view line = without_quoted_value(error_line_of(text));
  std::string constant;
  for (const std::string& word : words_in(line, " ")) {
    const bool is_value = word.find_first_of("0123456789") != word.npos;
    for (const char c : word) {
      const auto byte = static_cast<unsigned char>(c);
      const bool is_in_name = std::isalpha(byte) != 0 || c == '.' || c == '_';
      constant += byte >= 0x80 || (is_in_name && !is_value) ? c : ' ';
    }
    constant += ' ';
  }
  const std::string kind = joined(words_in(constant, " "), {}, "-");
  return kind.empty() ? "unnamed" : kind;
}

}  // namespace lockmark::audit
