// The `instance` label of pushed metrics, if the Pushgateway's URL does not choose one.
#pragma once

#include <string>

namespace lockmark::metrics {

// The host name, or in CI the name of the CI job. A Pushgateway never forgets a group, and CI hosts
// get a new name for each run.
std::string default_push_instance();

}  // namespace lockmark::metrics
