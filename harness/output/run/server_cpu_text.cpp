#include "harness/output/run/server_cpu_text.hpp"

#include <fmt/format.h>

#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

std::string connection_mode_text(const std::string& mode) {
  if (mode.empty()) return "the client's own connections";
  if (mode == "per_client") return "one connection per client";
  return mode == "shared" ? "shared connections" : "connections=" + mode;
}

}  // namespace

std::string server_cpu_text(const stored::run_record& run) {
  const stored::server_cpu_section& cpu = run.server_cpu;
  std::string unknown = cpu.unknown ? "unknown, because " + text_of(*cpu.unknown) : "";
  if (!cpu.busiest_node_ns_per_cycle) return unknown;
  const std::string load = fmt::format("per cycle at {}/s, with {}", rate_text(cpu.cycles_per_s),
                                       connection_mode_text(cpu.connections));
  const std::string busiest = ns_text(cpu.busiest_node_ns_per_cycle);
  if (!run.server_cpu_ns_per_cycle)
    return fmt::format("{} {}, on {}; the sum is {}", busiest, load, cpu.busiest_node, unknown);
  std::string all = fmt::format("{} {}", ns_text(run.server_cpu_ns_per_cycle), load);
  if (cpu.nodes <= 1) return all;
  return fmt::format("{}, on {} nodes; {} on the busiest, {}", all, cpu.nodes, busiest,
                     cpu.busiest_node);
}

std::string server_cpu_method(const stored::run_record& run) {
  const stored::server_cpu_section& cpu = run.server_cpu;
  if (!cpu.busiest_node_ns_per_cycle) return "";
  return fmt::format(
      "{:.1f} % of a core by the server's {}, less {:.1f} % when idle; the cost changes with the "
      "rate",
      100 * cpu.cores, cpu.source, 100 * cpu.idle_cores);
}

}  // namespace lockmark::report
