#include "harness/measure/host/cpu_model.hpp"

#include <map>
#include <sstream>

namespace lockmark::run {
namespace {

std::string cpuinfo_field(const std::string& cpuinfo, const std::string& key) {
  std::istringstream lines(cpuinfo);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with(key)) continue;
    const std::size_t at = line.find_first_not_of(" \t:", key.size());
    return at == std::string::npos ? "" : line.substr(at);
  }
  return "";
}

std::string arm_cpu_model(const std::string& implementer, const std::string& part) {
  const std::map<std::string, std::string> vendors{{"0x41", "Arm"},       {"0x48", "HiSilicon"},
                                                   {"0x4e", "NVIDIA"},    {"0x61", "Apple"},
                                                   {"0x6d", "Microsoft"}, {"0xc0", "Ampere"}};
  const std::map<std::string, std::string> arm_server_cores{
      {"0xd08", "Cortex-A72"},  {"0xd0c", "Neoverse-N1"}, {"0xd40", "Neoverse-V1"},
      {"0xd49", "Neoverse-N2"}, {"0xd4f", "Neoverse-V2"}, {"0xd84", "Neoverse-V3"},
      {"0xd8e", "Neoverse-N3"}};
  const auto vendor = vendors.find(implementer);
  if (vendor == vendors.end()) return "arm64 implementer " + implementer + ", part " + part;
  const auto core = arm_server_cores.find(part);
  if (vendor->second == "Arm" && core != arm_server_cores.end()) return "Arm " + core->second;
  return vendor->second + " arm64, part " + part;
}

}  // namespace

// On arm64, the kernel reports numbers. The model name is missing or the same for all processors.
std::string cpu_model_in(const std::string& cpuinfo) {
  const std::string implementer = cpuinfo_field(cpuinfo, "CPU implementer");
  if (implementer.empty()) return cpuinfo_field(cpuinfo, "model name");
  return arm_cpu_model(implementer, cpuinfo_field(cpuinfo, "CPU part"));
}

}  // namespace lockmark::run
