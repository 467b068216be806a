#include "program/options/similar_option.hpp"

#include <algorithm>
#include <map>

#include "harness/job/option.hpp"
#include "program/options/declare.hpp"

namespace lockmark::cli {
namespace {

// The number of letters that only one of the two words has.
std::size_t unshared_letters(const std::string& one, const std::string& other) {
  std::map<char, int> surplus;
  for (const char c : one) ++surplus[c];
  for (const char c : other) --surplus[c];
  std::size_t count = 0;
  for (const auto& [letter, more] : surplus) count += static_cast<std::size_t>(std::abs(more));
  return count;
}

}  // namespace

std::string similar_option(const CLI::App& command, const std::string& typed) {
  const std::string name = typed.substr(std::min(typed.find_first_not_of('-'), typed.size()));
  if (name.size() < 2) return "";
  std::vector<std::string> close;
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_group().empty()) continue;  // hidden
    for (const std::string& known : option->get_lnames()) {
      const bool is_abbreviated = name.size() > 2 && known.starts_with(name);
      const std::size_t allowed = name.size() > 3 ? 2 : 1;
      if (is_abbreviated || unshared_letters(name, known) <= allowed) close.push_back(known);
    }
  }
  if (close.empty()) return "";
  const auto has_same_letters = [&name](const std::string& known) {
    return unshared_letters(name, known) == 0;
  };
  const auto transposed = std::ranges::find_if(close, has_same_letters);
  return "--" + (transposed != close.end() ? *transposed : config::nearest_name(name, close));
}

}  // namespace lockmark::cli
