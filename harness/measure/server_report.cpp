#include "harness/measure/server_report.hpp"

#include <array>

#include "harness/base/strings.hpp"

namespace lockmark::run {
namespace {

std::uint64_t reported(const server_counters& all, const std::string& name) {
  const auto found = all.find(name);
  return found == all.end() ? 0 : found->second;
}

server_work work_in(const server_counters& all, const std::string& id) {
  const std::size_t at = id.find('@');
  server_work work{static_cast<work_kind>(id.at(0) - '0'),
                   static_cast<work_effect>(id.at(1) - '0'),
                   id.substr(2, at - 2),
                   id.substr(at + 1),
                   reported(all, "report.events." + id),
                   reported(all, "report.us." + id),
                   reported(all, "report.last.us." + id)};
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
    } else if (name == "report.last.free_bytes") {
      found.free_bytes = count;
    }
  }
  found.bytes = reported(from, "report.bytes");
  found.is_trimmed = reported(from, "report.last.trimmed") > 0;
  std::erase_if(found.work, [](const server_work& w) { return w.total_us == 0; });
  std::erase_if(from, [](const auto& entry) { return entry.first.starts_with(report_prefix); });
  return found;
}

bool is_work_of_other_clients(std::string_view counter) {
  return (take_prefix(counter, "report.us.") || take_prefix(counter, "report.events.")) &&
         counter.starts_with(std::to_string(static_cast<int>(work_kind::other_clients)));
}

std::string_view name_of(work_kind kind) {
  constexpr std::array names{"other_clients", "log_sync", "replication", "background"};
  return names.at(static_cast<std::size_t>(kind));
}

}  // namespace lockmark::run
