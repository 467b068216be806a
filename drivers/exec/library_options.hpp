// The options that the shipped adapters pass on to their libraries, such as retries and pool sizes.
// An empty value leaves the adapter's usual configuration unchanged.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/api/driver.hpp"

namespace lockmark::exec {

// `lock` is a name such as "exec/redsync".
std::vector<lock_option> library_options(std::string_view lock);

// Throws usage_error if another option would make the library ignore one of them.
void check_library_options(std::string_view lock, const option_values& options);

// A warning if the job's timeout ends an acquire before the retries that the options ask for.
std::optional<std::string> retries_cut_short(std::string_view lock, const option_values& options,
                                             duration wait);

// Throws usage_error for a connection setting that the adapter cannot pass on to its library, so
// that none is dropped silently. A malformed `url` is left to the driver to report.
void check_adapter_access(std::string_view lock, const std::string& url, bool has_tls);

}  // namespace lockmark::exec
