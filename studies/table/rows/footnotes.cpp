#include "studies/table/rows/footnotes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>

namespace lockmark::report {
namespace {

// "12.5 %" has the number "12.5" and the suffix " %". Other text is all suffix.
struct numeric_text {
  explicit numeric_text(const std::string& text)
      : digits(text.substr(0, text.find_first_not_of("0123456789.,"))),
        suffix(text.substr(digits.size())) {
    std::string plain = digits;
    std::erase(plain, ',');
    const char* const end = plain.data() + plain.size();
    if (std::from_chars(plain.data(), end, value).ptr == end && !digits.empty()) return;
    digits.clear();
    suffix = text;
  }

  std::string digits;
  std::string suffix;
  double value = 0;
};

bool differ_only_in_numbers(const message& a, const message& b) {
  // "20–129 of 20–129" would not say which count belongs to which total.
  const bool has_total = text_of({a.id, {}}).find("{} of {}") != std::string::npos;
  if (a.id.empty() || has_total) return a == b;
  return a.id == b.id &&
         std::ranges::equal(a.values, b.values, [](const std::string& x, const std::string& y) {
           const numeric_text first(x);
           const numeric_text second(y);
           return first.suffix == second.suffix && first.digits.empty() == second.digits.empty();
         });
}

}  // namespace

std::size_t footnotes::add(const message& m) {
  const auto same = std::ranges::find_if(
      notes_, [&](const note& n) { return differ_only_in_numbers(n.lowest, m); });
  if (same == notes_.end()) {
    notes_.push_back({m, m});
    return notes_.size();
  }
  for (std::size_t i = 0; i < m.values.size(); ++i) {
    const double value = numeric_text(m.values[i]).value;
    if (value < numeric_text(same->lowest.values[i]).value) same->lowest.values[i] = m.values[i];
    if (value > numeric_text(same->highest.values[i]).value) same->highest.values[i] = m.values[i];
  }
  return static_cast<std::size_t>(same - notes_.begin()) + 1;
}

message grants_note(const row& r, const std::vector<row>& all) {
  std::string name = name_with_options(r);
  for (const auto part : {&row::topology, &row::scenario, &row::sweep}) {
    const auto differs = [&](const row& other) {
      return other.lock == r.lock && other.*part != r.*part;
    };
    if (!(r.*part).empty() && std::ranges::any_of(all, differs)) name += ", " + r.*part;
  }
  return {"table_grants", {name, grants_text(r)}};
}

std::string footnotes::mark(const std::vector<message>& messages) {
  std::set<std::size_t> numbers;
  for (const message& m : messages) numbers.insert(add(m));
  return numbers.empty() ? "" : fmt::format(" [{}]", fmt::join(numbers, ","));
}

std::vector<std::string> footnotes::all() const {
  std::vector<std::string> texts;
  for (const note& n : notes_) {
    message range = n.highest;
    for (std::size_t i = 0; i < range.values.size(); ++i) {
      if (n.lowest.values[i] == n.highest.values[i]) continue;
      range.values[i] = numeric_text(n.lowest.values[i]).digits + "–" + n.highest.values[i];
    }
    texts.push_back(text_of(range, in_));
  }
  return texts;
}

}  // namespace lockmark::report
