// Refuses connection settings that a shipped adapter cannot pass on to its library, so that none is
// dropped silently.
#pragma once

#include <string>
#include <string_view>

namespace lockmark::exec {

// Throws usage_error that names the setting. A malformed `url` is left to the driver to report.
void check_adapter_access(std::string_view lock, const std::string& url, bool has_tls);

}  // namespace lockmark::exec
