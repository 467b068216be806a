// The text form of the job key `connections`.
#pragma once

#include <string>
#include <string_view>

#include "harness/base/connection_mode.hpp"
#include "harness/job/option.hpp"

namespace lockmark::config {

std::expected<connection_mode, problem> parse_connections(std::string_view text);
std::string print_connections(connection_mode mode);

template <>
struct text_form<connection_mode> : text_functions<parse_connections, print_connections> {
  static constexpr std::string_view what = "auto, per_client, pool(SIZE) or shared";
};

}  // namespace lockmark::config
