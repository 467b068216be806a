// Reads a trace in JSON Lines: one object per line, with the column names as its keys.
#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <vector>

#include "harness/trace/rows.hpp"

namespace lockmark::trace {
namespace {

// Collects the scalar members of the outermost object as text, so that numbers keep every digit.
class member_collector final : public nlohmann::json_sax<nlohmann::json> {
 public:
  std::vector<std::string> names;
  std::vector<std::string> values;

  bool null() override { return add(""); }
  bool boolean(bool value) override { return add(value ? "true" : "false"); }
  bool number_integer(number_integer_t value) override { return add(std::to_string(value)); }
  bool number_unsigned(number_unsigned_t value) override { return add(std::to_string(value)); }
  bool number_float(number_float_t /*value*/, const string_t& text) override { return add(text); }
  bool string(string_t& text) override { return add(text); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool start_object(std::size_t /*size*/) override { return ++depth_ > 0; }
  bool end_object() override { return --depth_ >= 0; }
  bool start_array(std::size_t /*size*/) override { return depth_++ > 0; }
  bool end_array() override { return --depth_ >= 0; }
  bool key(string_t& name) override {
    if (depth_ == 1) name_ = name;
    return true;
  }
  bool parse_error(std::size_t /*position*/, const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    return false;
  }

 private:
  bool add(const std::string& text) {
    if (depth_ == 1) {
      names.push_back(name_);
      values.push_back(text);
    }
    return depth_ > 0;
  }

  int depth_ = 0;
  std::string name_;
};

}  // namespace

void read_json_rows(line_reader& lines, std::string first, row_parser& parser) {
  std::string line = std::move(first);
  std::vector<std::string> known_names;
  columns names;
  for (bool more = true; more; more = lines.next(line)) {
    if (line.find_first_not_of(" \t") == std::string::npos) continue;
    member_collector object;
    if (!nlohmann::json::sax_parse(line, &object)) {
      lines.fail(lines.number(), config::expected("one JSON object per line", line).sentence);
    }
    if (object.names != known_names) {
      known_names = object.names;
      names = match_columns(known_names);
    }
    if (!names.ambiguity.empty()) lines.fail(lines.number(), names.ambiguity);
    if (!names.is_complete()) {
      lines.fail(lines.number(), fmt::format("the object has no {} field; {}",
                                             names.time ? "key" : "time", column_help));
    }
    const auto field = [&](const std::optional<column>& c) {
      return c ? std::string_view{object.values[c->index]} : std::string_view{};
    };
    parser.parse({.line = lines.number(),
                  .time = field(names.time),
                  .key = field(names.key),
                  .hold = field(names.hold)},
                 names, false);
  }
}

}  // namespace lockmark::trace
