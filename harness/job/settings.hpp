// YAML text as a flat list of settings, and back: strict about form, ignorant of meaning.
//
// Nested groups become dotted keys ("load: {clients: 4}" is "load.clients"), and the groups of a
// list are numbered from 1 ("faults: [{do: kill}]" is "faults.1.do"). The options (option.hpp)
// define which keys exist and what their texts mean.
#pragma once

#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/job/values/problem.hpp"

namespace lockmark::config {

// An unusable configuration. what() is one line: "file:line: key: sentence" for a file, "--set key:
// sentence" for the command line.
class config_error : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

struct setting {
  enum class form { text, nothing, list, empty_group };

  std::string key;   // dotted
  std::string text;  // as written, without YAML's quotes; empty unless `kind` is text
  form kind = form::text;
  int line = 0;  // of the key, from 1; 0 without a file
};

// The problem of a text that is not a valid dotted key: only letters, digits and "_-." are allowed.
// Nothing if it is valid.
std::optional<problem> key_problem(std::string_view key);

// The same for the name of an operation. The name is part of job keys and limits, such as
// "checkout.p99<5ms", so it cannot contain a dot.
std::optional<problem> operation_name_problem(std::string_view name);

// How one kind of file treats its keys.
struct key_rules {
  std::optional<problem> (*check)(std::string_view key) = key_problem;
  // Whether a top-level key only holds anchors and is skipped. `reused`: its value defines a
  // mapping that an alias refers to. If null, no key is skipped.
  bool (*is_template)(std::string_view key, bool reused) = nullptr;
};

// In file order, with aliases and merge keys (<<) expanded. Throws config_error if the text is not
// YAML, is not one document with a map on top, sets a key twice, nests deeper than option names do,
// or expands to an excessive size.
std::vector<setting> read_settings(const std::string& yaml, const std::string& file,
                                   const key_rules& rules = {});

// YAML that read_settings reads back as these (key, text) pairs. Keys of one group (the part before
// the first dot) must be adjacent.
std::string print_settings(const std::vector<std::pair<std::string, std::string>>& settings);

}  // namespace lockmark::config
