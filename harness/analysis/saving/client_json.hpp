// The `client` section of run.json.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>

#include "harness/base/client_code.hpp"

namespace lockmark::run {

nlohmann::ordered_json client_section(const client_code& code);

// Nothing if the section is null or malformed.
std::optional<client_code> read_client_section(const nlohmann::ordered_json& section);

}  // namespace lockmark::run
