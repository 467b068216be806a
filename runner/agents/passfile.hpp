// Selects the entries of a libpq password file that agents need.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/job/target/target.hpp"

namespace lockmark::cli {

struct passfile_login {
  std::vector<host_port> hosts;
  std::string database;
  std::string user;
};

// A password file with only the passwords that libpq would take from `text` for this login.
std::string matching_passfile(std::string_view text, const passfile_login& login);

}  // namespace lockmark::cli
