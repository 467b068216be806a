// The limits that control groups (v1, v2 or both) put on this process. A limit can be set on the
// process's own group or on any ancestor, such as a systemd slice or a Kubernetes pod.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>

namespace lockmark::run {

class control_groups {
 public:
  // Locates the groups. `root` is the directory that contains proc and sys.
  explicit control_groups(const std::filesystem::path& root = "/");

  // The tightest CPU quota, in cores; nothing if there is none.
  std::optional<double> cpu_quota() const;
  // How often any of the groups has been throttled; nothing if none reports it.
  std::optional<std::uint64_t> times_throttled() const;
  // The tightest memory limit in bytes; nothing if none is reported.
  std::optional<std::uint64_t> memory_limit() const;

 private:
  std::set<std::filesystem::path> cpu_;
  std::set<std::filesystem::path> memory_;
};

}  // namespace lockmark::run
