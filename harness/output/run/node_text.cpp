#include "harness/output/run/node_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <tuple>
#include <vector>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t most_nodes_shown = 9;

std::string one_node_text(const stored::node_section& node) {
  std::vector<std::string> facts;
  if (node.requests > 0) facts = {"p50 " + ns_text(node.p50_ns), "max " + ns_text(node.max_ns)};
  if (node.errors > 0) facts.push_back(counted(node.errors, "error"));
  return fmt::format("{} {}", node.address, joined(facts));
}

}  // namespace

std::string node_text(const stored::run_record& run) {
  if (run.nodes.size() < 2) return "";
  std::vector<stored::node_section> worst = run.nodes;
  std::ranges::sort(worst, std::greater{}, [](const stored::node_section& node) {
    return std::tuple(node.errors, node.p50_ns);
  });
  worst.resize(std::min(worst.size(), most_nodes_shown));
  const std::size_t others = run.nodes.size() - worst.size();
  return joined(worst, one_node_text, "; ") +
         (others > 0 ? fmt::format("; and {} more in run.json", others) : "");
}

}  // namespace lockmark::report
