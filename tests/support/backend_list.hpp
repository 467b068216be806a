// The backends that generic tests iterate over. The list is that of drivers/backends.hpp.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "drivers/backends.hpp"

namespace lockmark {

// Each name is also a URL scheme, and the local topology with one server.
inline std::vector<std::string> backend_names() {
  const auto& names = backends::each<&backend::name>;
  return {names.begin(), names.end()};
}

// The topology with one server of each backend, and then `others`.
inline std::vector<std::string> backend_names_and(const std::vector<std::string>& others) {
  std::vector<std::string> topologies = backend_names();
  topologies.insert(topologies.end(), others.begin(), others.end());
  return topologies;
}

// Names each case of a parameterized test after its backend.
inline std::string backend_case_name(const testing::TestParamInfo<std::string>& info) {
  return info.param;
}

// A test's data for each backend. A missing entry fails the test that asks for it.
template <class T>
class per_backend {
 public:
  per_backend(std::initializer_list<std::pair<const std::string, T>> entries) : entries_(entries) {}

  const T& at(const std::string& name) const {
    const auto found = entries_.find(name);
    if (found == entries_.end()) {
      throw std::logic_error("add an entry for " + name + " to this test's per_backend table");
    }
    return found->second;
  }

 private:
  std::map<std::string, T> entries_;
};

}  // namespace lockmark
