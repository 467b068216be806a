#include "studies/gate/report/exports.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "harness/base/utf8.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/text/text.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {
namespace {

using nlohmann::ordered_json;

// Never needs quotes, because the user configures Otava's CSV dialect.
std::string otava_field(std::string text) {
  const auto is_special = [](char c) {
    return std::string_view(",\"'\n\r").find(c) != std::string_view::npos;
  };
  std::ranges::replace_if(text, is_special, ' ');
  return report::csv_text(text);
}

bool is_latency(const metric& m) {
  return m.name.ends_with("_p50") || m.name.ends_with("_p99") || m.name == "recovery";
}

constexpr std::size_t longest_bencher_parameter = 64;  // bytes

}  // namespace

std::string otava_csv(const std::vector<history_record>& history) {
  const std::vector<metric> metrics = known_metrics(true);
  std::string csv = "time,commit,job,candidate,verdict";
  // Newer metrics come last, so that every released column keeps its position.
  const auto newer = std::ranges::find(metrics, true, &metric::is_counted_by_server);
  const std::span<const metric> before(metrics.begin(), newer), after(newer, metrics.end());
  for (const metric& m : before) csv += "," + m.name;
  csv += ",cpu,server_version,client_version,lockmark_version";
  for (const metric& m : after) csv += "," + m.name;
  csv += "\n";
  const auto add_values = [&csv](const history_record& r, std::span<const metric> some) {
    for (const metric& m : some) {
      const std::optional<double> value = value_in(r.candidate_values, m.name);
      csv += "," + (value ? ordered_json(*value).dump() : "nan");
    }
  };
  for (const history_record& r : history) {
    if (r.time.empty() || r.candidate_values.empty()) continue;
    csv += fmt::format("{},{},{},{},{}", otava_field(r.time), otava_field(r.commit),
                       otava_field(r.job), otava_field(r.candidate), name_of(r.verdict));
    add_values(r, before);
    const report::provenance& p = r.origin;
    for (const std::string& fact :
         {p.cpu, p.server_version, p.client_version, p.lockmark_version}) {
      csv += "," + (fact.empty() ? "unknown" : otava_field(fact));
    }
    add_values(r, after);
    csv += "\n";
  }
  return csv;
}

std::string benchmark_action_json(const outcome& o) {
  ordered_json all = ordered_json::array();
  for (const finding& f : o.found.metrics) {
    if (f.not_granted.candidate) continue;
    ordered_json entry{
        {"name", o.job + "/" + f.of.name},
        {"unit", is_latency(f.of) ? "ns" : "per grant"},
        {"value", f.candidate},
        {"extra", fmt::format("{}; baseline {}, candidate {}", name_of(f.how),
                              value_text(f.of.name, f.baseline, f.not_granted.baseline),
                              value_text(f.of.name, f.candidate))}};
    if (f.of.higher_is_better) {
      const bool is_rate = typical_name(f.of.name) == "throughput";
      entry["unit"] = is_rate ? "ns per grant" : "attempts per grant";
      entry["value"] = (is_rate ? 1e9 : 1) / f.candidate;
    }
    all.push_back(std::move(entry));
  }
  return report::json_document(all);
}

std::string bencher_json(const outcome& o, int version) {
  ordered_json all = ordered_json::object();
  for (const finding& f : o.found.metrics) {
    if (f.not_granted.candidate) continue;
    // Bencher has `latency` in nanoseconds and `throughput` built in, and creates other measures.
    std::string measure = is_latency(f.of) ? "latency" : f.of.name;
    std::ranges::replace(measure, '_', '-');
    ordered_json measures;
    measures[measure]["value"] = f.candidate;
    ordered_json& benchmark = all[o.job + "/" + f.of.name];
    if (version == 0) {
      benchmark = std::move(measures);
    } else {
      benchmark[0]["parameters"]["lock"] =
          leading_bytes(o.candidate_lock, longest_bencher_parameter);
      benchmark[0]["measures"] = std::move(measures);
    }
  }
  return report::json_document(all);
}

}  // namespace lockmark::gate
