// Turns the events of a JSON parser into records, without building a document in memory.
//
// Nested fields get dotted names. A list of {key, value} pairs, as in OTLP and Jaeger, counts as an
// object. The objects in a top-level array, or in a known list such as "spans", are the records.
#pragma once

#include <cstdint>
#include <deque>
#include <nlohmann/json.hpp>
#include <string>
#include <unordered_map>
#include <vector>

#include "harness/job/trace/records.hpp"

namespace lockmark::trace {

class json_flattener {
 public:
  using json = nlohmann::json;

  // Both arguments must outlive this.
  json_flattener(reading& file, const record_sink& sink) : file_(&file), sink_(&sink) {}

  // Discards an incomplete value.
  void reset();
  // The name of the innermost list that had records. Empty for a top-level array or none.
  const std::string& list_name() const { return list_name_; }

  // The SAX interface of nlohmann::json. Numbers stay text, so that they keep every digit.
  bool null() { return scalar(""); }
  bool boolean(bool value) { return scalar(value ? "true" : "false"); }
  bool number_integer(json::number_integer_t value) { return scalar(std::to_string(value)); }
  bool number_unsigned(json::number_unsigned_t value) { return scalar(std::to_string(value)); }
  bool number_float(json::number_float_t /*value*/, const std::string& text) {
    return scalar(text);
  }
  bool string(std::string& text) { return scalar(text); }
  static bool binary(json::binary_t& /*value*/) { return false; }
  bool start_object(std::size_t size);
  bool end_object();
  bool start_array(std::size_t size);
  bool end_array();
  bool key(std::string& name);
  static bool parse_error(std::size_t /*position*/, const std::string& /*token*/,
                          const json::exception& /*error*/) {
    return false;
  }

 private:
  enum class kind : std::uint8_t {
    record_list,
    record,
    object,
    list,
    pair,        // an object in a list
    pair_value,  // such as {"stringValue": "a"}
    ignored
  };

  struct level {
    kind is = kind::ignored;
    std::size_t name_start = 0;  // in path_: where the names of the enclosing record start
    std::size_t path_size = 0;   // of path_ when the level was opened
    std::size_t scalars = 0;     // in a list
    bool has_records = false;
  };

  bool open(kind is);
  bool scalar(std::string_view text);
  bool lists_records() const;
  bool has_time() const;
  void add_field(std::string_view text);
  std::optional<std::size_t> add_column(std::string_view path);

  reading* file_;
  const record_sink* sink_;
  std::vector<level> levels_;
  std::deque<record> records_;  // those up to open_records_ are being filled
  std::size_t open_records_ = 0;
  std::string path_;  // each name is preceded by a null character
  std::string member_;
  std::string pair_key_;
  std::string value_;  // of a pair, or the only value of a list
  std::string list_name_;
  std::string lookup_;
  std::unordered_map<std::string, std::size_t> columns_;  // by path
};

}  // namespace lockmark::trace
