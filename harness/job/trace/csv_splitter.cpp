#include "harness/job/trace/csv_splitter.hpp"

#include <string>
#include <utility>

#include "harness/base/strings.hpp"

namespace lockmark::trace {
namespace {

std::string with_doubled_quotes(std::string_view line) {
  std::string text;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const std::string_view pair = line.substr(i, 2);
    if (pair == "\\\"" || pair == "\\\\") {
      text.append(line[++i] == '"' ? "\"\"" : pair);
    } else {
      text += line[i];
    }
  }
  return text;
}

}  // namespace

csv_splitter::state csv_splitter::add(std::string_view line) {
  state_ = state_ == state::in_quotes ? feed(line) : split_line(line);
  return state_;
}

csv_splitter::state csv_splitter::split_line(std::string_view line) {
  if (line.find('"') == std::string_view::npos) {
    record_.clear();
    for (std::size_t column = 0;; ++column) {
      const std::size_t end = line.find(separator_);
      record_.add(column, trimmed(line.substr(0, end), " "));
      if (end == std::string_view::npos) return state::complete;
      line.remove_prefix(end + 1);
    }
  }
  is_reusable_ = start(line, true) == state::complete;
  if (is_reusable_) return state::complete;
  const auto fits = [this](state s) {
    return s == state::complete && (expected_ == 0 || record_.fields().size() == expected_);
  };
  if (fits(start(with_doubled_quotes(line), true)) || fits(start(line, false)))
    return state::complete;
  return start(line, true);
}

csv_splitter::state csv_splitter::start(std::string_view line, bool is_strict) {
  record_.clear();
  if (std::exchange(is_reusable_, false) && is_strict) return feed(line);
  csv_free(&parser_);
  csv_init(&parser_, is_strict ? CSV_REPALL_NL | CSV_STRICT : CSV_REPALL_NL);
  csv_set_delim(&parser_, static_cast<unsigned char>(separator_));
  // By default, libcsv also trims tabs, which would swallow that separator.
  csv_set_space_func(&parser_, [](unsigned char c) { return c == ' ' ? 1 : 0; });
  return feed(line);
}

csv_splitter::state csv_splitter::feed(std::string_view line) {
  const auto on_field = [](void* text, std::size_t size, void* self) {
    record& r = static_cast<csv_splitter*>(self)->record_;
    r.add(r.fields().size(), {static_cast<const char*>(text), size});
  };
  const auto on_record = [](int /*terminator*/, void* self) {
    static_cast<csv_splitter*>(self)->state_ = state::complete;
  };
  state_ = state::in_quotes;
  for (const std::string_view bytes : {line, std::string_view{"\n"}}) {
    if (csv_parse(&parser_, bytes.data(), bytes.size(), on_field, on_record, this) != bytes.size())
      return state::broken;
  }
  return state_;
}

}  // namespace lockmark::trace
