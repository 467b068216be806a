// The name of the processor, for a run's provenance and the gate's comparison of hosts.
#pragma once

#include <string>

namespace lockmark::run {

// Describes the first processor in the text of /proc/cpuinfo. Empty if the text does not name it.
std::string cpu_model_in(const std::string& cpuinfo);

}  // namespace lockmark::run
