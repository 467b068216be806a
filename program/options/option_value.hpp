// One value of a command's option, as --resume handles it.
#pragma once

#include <string>

namespace lockmark::cli {

struct option_value {
  std::string name;  // empty for an argument
  std::string value;
  bool is_flag = false;
  bool is_path = false;
};

}  // namespace lockmark::cli
