#include "studies/table/rows/footnotes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"

namespace lockmark::report {

message grants_note(const row& r, const std::vector<row>& all) {
  std::string name = name_with_options(r);
  for (const auto part : {&row::topology, &row::scenario, &row::sweep}) {
    const auto differs = [&](const row& other) {
      return other.lock == r.lock && other.*part != r.*part;
    };
    if (!(r.*part).empty() && std::ranges::any_of(all, differs)) name += ", " + r.*part;
  }
  return msg<"table_grants">(name, grants_text(r));
}

std::string footnotes::mark(const std::vector<message>& messages) {
  std::set<std::size_t> numbers;
  for (const message& m : messages) {
    std::size_t index = 0;
    while (index < notes_.size() && !notes_[index].extend(m)) ++index;
    if (index == notes_.size()) notes_.emplace_back(m);
    numbers.insert(index + 1);
  }
  return numbers.empty() ? "" : fmt::format(" [{}]", fmt::join(numbers, ","));
}

std::vector<std::string> footnotes::all() const {
  return transformed(notes_, [this](const message_range& note) { return note.text(in_); });
}

std::vector<std::string> footnotes::numbered() const {
  std::vector<std::string> texts = all();
  for (std::size_t i = 0; i < texts.size(); ++i) texts[i].insert(0, fmt::format("[{}] ", i + 1));
  return texts;
}

}  // namespace lockmark::report
