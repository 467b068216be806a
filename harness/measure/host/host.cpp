#include "harness/measure/host/host.hpp"

#include <sched.h>
#include <sys/utsname.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <thread>

#include "harness/base/files.hpp"
#include "harness/base/time/clock.hpp"
#include "harness/measure/host/cgroup.hpp"
#include "harness/measure/host/cpu_model.hpp"

namespace lockmark::run {
namespace {

std::string first_line(const char* path) {
  std::ifstream file(path);
  std::string line;
  std::getline(file, line);
  return line;
}

void read_steal(host_sample& into) {
  std::istringstream fields(first_line("/proc/stat"));
  std::string cpu;
  fields >> cpu;
  std::uint64_t total = 0, ticks = 0, steal = 0;
  for (int i = 0; i < 8 && fields >> ticks; ++i) {
    total += ticks;
    if (i == 7) steal = ticks;
  }
  if (cpu != "cpu") return;
  into.steal_ticks = steal;
  into.total_ticks = total;
}

// Located once, because samples are taken while the load runs.
const control_groups& own_groups() {
  static const control_groups groups;
  return groups;
}

}  // namespace

host_sample sample_host() {
  host_sample s;
  s.process_cpu_ns = process_cpu_ns();
  read_steal(s);
  s.waiting_us = waiting_us_in(first_line("/proc/pressure/cpu"));
  s.times_throttled = own_groups().times_throttled();
  return s;
}

double steal_share(const host_sample& before, const host_sample& after) {
  if (!before.steal_ticks || !after.steal_ticks) return 0;
  const auto all = static_cast<double>(*after.total_ticks - *before.total_ticks);
  const auto stolen = static_cast<double>(*after.steal_ticks - *before.steal_ticks);
  return all > 0 ? stolen / all : 0;
}

std::optional<std::uint64_t> waiting_us_in(std::string_view pressure) {
  constexpr std::string_view before = " total=";
  const auto at = pressure.find(before);
  if (!pressure.starts_with("some ") || at == pressure.npos) return std::nullopt;
  const std::string_view digits = pressure.substr(at + before.size());
  std::uint64_t us = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), us);
  return error == std::errc{} ? std::optional{us} : std::nullopt;
}

std::optional<double> waiting_share(const host_sample& before, const host_sample& after,
                                    std::int64_t window_ns) {
  const bool known = before.waiting_us && after.waiting_us && window_ns > 0;
  if (!known || *after.waiting_us < *before.waiting_us) return std::nullopt;
  const auto waited_us = static_cast<double>(*after.waiting_us - *before.waiting_us);
  // The kernel brings its total up to date every two seconds, so it may be ahead or behind.
  return std::min(1.0, 1e3 * waited_us / static_cast<double>(window_ns));
}

std::set<int> allowed_cores() {
  cpu_set_t mask;
  CPU_ZERO(&mask);
  std::set<int> cores;
  if (sched_getaffinity(0, sizeof mask, &mask) != 0) return cores;
  for (std::size_t core = 0; core < CPU_SETSIZE; ++core) {
    if (CPU_ISSET(core, &mask)) cores.insert(static_cast<int>(core));
  }
  return cores;
}

double usable_cores() {
  const std::size_t allowed = allowed_cores().size();
  auto cores = static_cast<double>(allowed > 0 ? allowed : std::thread::hardware_concurrency());
  cores = std::min(cores, own_groups().cpu_quota().value_or(cores));
  return std::max(cores, 0.01);
}

host_facts describe_host() {
  host_facts h;
  utsname names{};
  if (uname(&names) == 0) {
    h.host_name = names.nodename;
    h.kernel = names.release;
  }
  h.cpu_model = cpu_model_in(readable_text("/proc/cpuinfo"));
  h.clock_source = first_line("/sys/devices/system/clocksource/clocksource0/current_clocksource");
  h.cores = std::thread::hardware_concurrency();
  double averages[1];
  if (getloadavg(averages, 1) == 1) h.load_average = averages[0];
  return h;
}

}  // namespace lockmark::run
