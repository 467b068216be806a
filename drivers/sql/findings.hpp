// The settings that a preflight has read from a SQL server, and the problems that it has found.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drivers/sql/text.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/process/descriptors.hpp"
#include "harness/base/process/process.hpp"

namespace lockmark::sql {

struct findings {
  std::string server;  // as users know it
  variables values{};
  std::vector<finding> found{};

  // Empty, or 0, if the server did not report the value.
  std::string text(std::string_view name) const { return found_in(values, name); }
  std::uint64_t number(std::string_view name) const { return number_of(values, name); }

  // Each adds a finding that starts with the server's address.
  finding& warn(const std::string& problem) {
    found.push_back({.sentence = server + ": " + problem});
    return found.back();
  }
  void fail(const std::string& problem) { warn(problem).fatal = true; }
  void skip(const std::string& check, const std::string& remedy) {
    warn("could not check " + check + ": " + remedy).unchecked = true;
  }

  void check_descriptors(std::uint64_t connections) {
    const auto shortage = descriptor_shortage("the run needs", connections, descriptor_limit());
    if (shortage) found.push_back({true, *shortage, false, client_limit::of_this_machine});
  }
};

}  // namespace lockmark::sql
