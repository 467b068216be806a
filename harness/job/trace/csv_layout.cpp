#include "harness/job/trace/csv_layout.hpp"

#include <algorithm>
#include <span>

#include "harness/base/strings.hpp"
#include "harness/job/trace/csv_splitter.hpp"
#include "harness/job/trace/values.hpp"
#include "harness/job/trace/vocabulary.hpp"

namespace lockmark::trace {
namespace {

using text_fields = std::vector<std::string>;

bool has_time_value(const text_fields& fields) {
  return std::ranges::any_of(fields, [](const std::string& f) { return bool{parse_time(f, {})}; });
}

bool names_role(const text_fields& fields, role r, const mapping& given) {
  return std::ranges::any_of(fields, [&](const std::string& field) {
    const auto& choice = given.columns[r];
    if (choice && given.names(r)) return lower_case(field) == lower_case(choice->name.plain);
    const auto match = match_name(field, r);
    return match && !match->is_nested();
  });
}

class layout_search {
 public:
  layout_search(const std::vector<std::string>& head, const mapping& given)
      : head_(&head), given_(&given) {}

  std::optional<csv_layout> find() const {
    // The comma is tried last in rows, because it may be a decimal mark.
    constexpr std::string_view in_rows = ";\t|,";
    constexpr std::string_view in_headers = ",;\t|";
    if (auto found = first(in_rows, &layout_search::is_plain_first_row, false)) return found;
    if (auto found = first(in_headers, &layout_search::is_known_header, true)) return found;
    if (auto found = first(in_headers, &layout_search::is_other_header, true)) return found;
    return first(in_rows, &layout_search::is_row, false);
  }

 private:
  using test = bool (layout_search::*)(const csv_layout&) const;

  std::optional<csv_layout> first(std::string_view separators, test fits, bool has_header) const {
    for (std::size_t n = 0; n < head_->size(); ++n) {
      for (const char separator : separators) {
        csv_layout layout{.separator = separator,
                          .title_lines = n,
                          .has_header = has_header,
                          .first = split_csv_line((*head_)[n], separator)};
        if (layout.first.size() >= 2 && (this->*fits)(layout)) return layout;
      }
    }
    return std::nullopt;
  }

  std::optional<text_fields> row_after(const csv_layout& layout) const {
    for (std::size_t n = layout.title_lines + 1; n < head_->size(); ++n) {
      if (!is_filler_line((*head_)[n])) return split_csv_line((*head_)[n], layout.separator);
    }
    return std::nullopt;
  }

  std::span<const std::string> titles(const csv_layout& layout) const {
    return std::span{*head_}.first(layout.title_lines);
  }

  // The time, the key and optionally the hold time.
  bool is_plain_first_row(const csv_layout& layout) const {
    return layout.first.size() <= 3 && !layout.first[1].empty() &&
           std::ranges::all_of(titles(layout), is_filler_line) && parse_time(layout.first[0], {});
  }

  bool is_known_header(const csv_layout& layout) const {
    return names_role(layout.first, role::key, *given_) &&
           (names_role(layout.first, role::time, *given_) ||
            names_role(layout.first, role::start, *given_)) &&
           !parse_time(layout.first[0], {});
  }

  bool is_other_header(const csv_layout& layout) const {
    const auto is_row_like = [&](const text_fields& fields) {
      return fields.size() == layout.first.size() && has_time_value(fields);
    };
    const auto is_title_row_like = [&](const std::string& line) {
      return is_row_like(split_csv_line(line, layout.separator));
    };
    const auto named = std::ranges::count_if(layout.first, [](auto& f) { return !f.empty(); });
    const auto next = row_after(layout);
    return named >= 2 && !has_time_value(layout.first) && next && is_row_like(*next) &&
           std::ranges::count_if(titles(layout), is_title_row_like) < 2;
  }

  bool is_row(const csv_layout& layout) const {
    const auto next = row_after(layout);
    return has_time_value(layout.first) && (!next || next->size() == layout.first.size());
  }

  const std::vector<std::string>* head_;
  const mapping* given_;
};

}  // namespace

bool is_filler_line(std::string_view line) {
  return line.find_first_not_of(" \t,;|+-\"") == std::string_view::npos &&
         std::ranges::count(line, '"') % 2 == 0;
}

std::vector<std::string> split_csv_line(std::string_view line, char separator) {
  csv_splitter splitter(separator, 0);
  std::vector<std::string> fields;
  if (splitter.add(line) != csv_splitter::state::complete) return fields;
  const record& r = splitter.fields();
  fields.reserve(r.fields().size());
  for (const record::field& f : r.fields()) fields.emplace_back(r.text(f));
  return fields;
}

std::optional<csv_layout> find_csv_layout(const std::vector<std::string>& head,
                                          const mapping& given) {
  return layout_search(head, given).find();
}

}  // namespace lockmark::trace
