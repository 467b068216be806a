// The secrets in a lock's options, for drivers, which do not see the job. See redaction.hpp.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace lockmark::config {

// The parts of the value that no saved message or log may quote.
std::vector<std::string> secrets_in_option(std::string_view name, const std::string& value);

}  // namespace lockmark::config
