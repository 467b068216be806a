#include "harness/measure/host/cgroup.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <sstream>
#include <string>

namespace lockmark::run {
namespace {

namespace fs = std::filesystem;

bool lists_controller(std::string_view list, std::string_view controller) {
  return fmt::format(",{},", list).find(fmt::format(",{},", controller)) != std::string::npos;
}

// Lines are ID:CONTROLLERS:PATH. The v2 hierarchy has an empty list of controllers.
fs::path own_group(const fs::path& root, std::string_view controller) {
  std::ifstream in(root / "proc/self/cgroup");
  std::string id, list, path;
  while (std::getline(in, id, ':') && std::getline(in, list, ':') && std::getline(in, path)) {
    if (lists_controller(list, controller)) return path;
  }
  return "/";
}

// mountinfo writes spaces and backslashes as a backslash and three octal digits.
fs::path mountinfo_path(std::string text) {
  for (std::size_t at = 0; at + 4 <= text.size(); ++at) {
    if (text[at] != '\\') continue;
    int code = 0;
    std::from_chars(text.data() + at + 1, text.data() + at + 4, code, 8);
    text.replace(at, 4, 1, static_cast<char>(code));
  }
  return text;
}

// The directories of the process's group and of its visible ancestors.
std::set<fs::path> group_directories(const fs::path& root, std::string_view controller) {
  std::set<fs::path> found{root / "sys/fs/cgroup"};
  std::ifstream mounts(root / "proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    const std::size_t separator = line.find(" - ");
    if (separator == line.npos) continue;
    std::string skipped, mounted_group, mount_point, type, options;
    std::istringstream(line) >> skipped >> skipped >> skipped >> mounted_group >> mount_point;
    std::istringstream(line.substr(separator + 3)) >> type >> skipped >> options;
    const bool v2 = type == "cgroup2";
    if (!v2 && (type != "cgroup" || !lists_controller(options, controller))) continue;
    // A container usually mounts only its own part of the hierarchy.
    const fs::path below =
        own_group(root, v2 ? "" : controller).lexically_relative(mountinfo_path(mounted_group));
    if (below.empty() || *below.begin() == "..") continue;
    fs::path directory = root / mountinfo_path(mount_point).relative_path();
    found.insert(directory);
    for (const fs::path& name : below) {
      if (name != ".") found.insert(directory /= name);
    }
  }
  return found;
}

}  // namespace

control_groups::control_groups(const fs::path& root)
    : cpu_(group_directories(root, "cpu")), memory_(group_directories(root, "memory")) {}

std::optional<double> control_groups::cpu_quota() const {
  std::optional<double> tightest;
  for (const fs::path& group : cpu_) {
    double quota_us = 0, period_us = 0;  // no quota is "max" in v2 and -1 in v1
    std::ifstream(group / "cpu.max") >> quota_us >> period_us;
    std::ifstream(group / "cpu.cfs_quota_us") >> quota_us;
    std::ifstream(group / "cpu.cfs_period_us") >> period_us;
    if (quota_us <= 0 || period_us <= 0) continue;
    const double cores = quota_us / period_us;
    tightest = std::min(tightest.value_or(cores), cores);
  }
  return tightest;
}

std::optional<std::uint64_t> control_groups::times_throttled() const {
  std::optional<std::uint64_t> total;
  for (const fs::path& group : cpu_) {
    std::ifstream stat(group / "cpu.stat");
    std::string name;
    for (std::uint64_t value = 0; stat >> name >> value;) {
      if (name == "nr_throttled") total = total.value_or(0) + value;
    }
  }
  return total;
}

std::optional<std::uint64_t> control_groups::memory_limit() const {
  std::optional<std::uint64_t> tightest;
  for (const fs::path& group : memory_) {
    for (const char* name : {"memory.max", "memory.limit_in_bytes"}) {
      std::uint64_t bytes = 0;
      if (std::ifstream(group / name) >> bytes)
        tightest = std::min(tightest.value_or(bytes), bytes);
    }
  }
  return tightest;
}

}  // namespace lockmark::run
