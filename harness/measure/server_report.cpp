#include "harness/measure/server_report.hpp"

#include <algorithm>
#include <span>

#include "harness/base/invariant.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::run {
namespace {

// Removes one of the names and its slash from the start of `id`.
template <class Enum>
Enum take_name(std::string_view& id, std::span<const std::string_view> names) {
  const auto found = std::ranges::find(names, id.substr(0, id.find('/')));
  invariant(found != names.end(), "report_work() has named the counter");
  id.remove_prefix(found->size() + 1);
  return static_cast<Enum>(found - names.begin());
}

server_work work_in(const server_counters& all, const std::string& id) {
  std::string_view rest = id;
  const auto kind = take_name<work_kind>(rest, work_kind_names);
  const auto effect = take_name<work_effect>(rest, work_effect_names);
  const std::size_t at = rest.find('@');
  server_work work{kind,
                   effect,
                   std::string(rest.substr(0, at)),
                   std::string(rest.substr(at + 1)),
                   found_in(all, "report.events." + id),
                   found_in(all, "report.us." + id),
                   found_in(all, "report.last.us." + id)};
  if (work.total_us == 0) work.total_us = work.events * work.each_us;
  if (work.events > 0) work.each_us = work.total_us / work.events;
  return work;
}

}  // namespace

server_report take_report(server_counters& from) {
  server_report found;
  for (const auto& [counter, count] : from) {
    std::string_view name = counter;
    if (take_prefix(name, "report.us.")) {
      found.work.push_back(work_in(from, std::string(name)));
    } else if (take_prefix(name, "report.items.")) {
      found.item_unit = name;
      found.items = count;
    } else if (take_prefix(name, "report.cpu_us.")) {
      found.cpu.push_back({std::string(name), static_cast<double>(count) / 1e6});
    } else if (name == "report.last.free_bytes") {
      found.free_bytes = count;
    }
  }
  found.bytes = found_in(from, "report.bytes");
  found.cpu_error_s = static_cast<double>(found_in(from, "report.last.cpu_error_us")) / 1e6;
  found.nodes = found_in(from, "report.last.nodes");
  found.received_bytes = found_in(from, received_bytes);
  found.received_commands = found_in(from, received_commands);
  found.maintenance_requests = found_in(from, maintenance_requests);
  found.statistics_requests = found_in(from, statistics_requests);
  found.is_trimmed = found_in(from, "report.last.trimmed") > 0;
  std::erase_if(found.work, [](const server_work& w) { return w.total_us == 0; });
  std::erase_if(from, [](const auto& entry) { return entry.first.starts_with(report_prefix); });
  return found;
}

bool is_work_of_other_clients(std::string_view counter) {
  return (take_prefix(counter, "report.us.") || take_prefix(counter, "report.events.")) &&
         counter.starts_with(name_of(work_kind::other_clients));
}

}  // namespace lockmark::run
