#include "studies/gate/report/history.hpp"

#include <algorithm>

#include "harness/report/data/record.hpp"
#include "harness/report/text/formats.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {
namespace {

using nlohmann::ordered_json;

// Keeps a value within the range of a 64-bit count of nanoseconds.
constexpr double largest_history_value = 1e18;
constexpr double smallest_history_value = 1e-9;

const ordered_json& member_or_null(const ordered_json& object, const char* name) {
  static const ordered_json null;
  return object.is_object() && object.contains(name) ? object.at(name) : null;
}

std::string text_member(const ordered_json& object, const char* name) {
  const ordered_json& value = member_or_null(object, name);
  return value.is_string() ? value.get<std::string>() : "";
}

std::map<std::string, double> metric_values(const ordered_json& object) {
  std::map<std::string, double> values;
  for (const metric& m : known_metrics(true)) {
    const double value = report::real_of(member_or_null(object, m.name.c_str()));
    if (value > smallest_history_value && value < largest_history_value) values[m.name] = value;
  }
  return values;
}

std::map<std::string, double> changes_in(const ordered_json& worsening) {
  std::map<std::string, double> changes;
  for (const metric& m : known_metrics(true)) {
    const ordered_json& value = member_or_null(worsening, m.name.c_str());
    if (!value.is_number()) continue;
    const double ratio = 1 + value.get<double>();
    if (ratio > smallest_history_value && ratio < 1 / smallest_history_value) {
      changes[m.name] = change_of(m, value.get<double>());
    }
  }
  return changes;
}

}  // namespace

std::string history_line(const outcome& o) {
  const verdicts::verdict v = verdicts::conclude(ledger_of(o));
  ordered_json line{{"time", o.started_utc},
                    {"commit", o.commit.empty() ? ordered_json() : ordered_json(o.commit)},
                    {"lockmark_commit", member_or_null(o.provenance, "git_revision")},
                    {"job", o.job},
                    {"baseline", o.baseline},
                    {"candidate", o.candidate},
                    {"verdict", verdict_of(o, v)},
                    {"seed", o.seed},
                    {"order", o.order},
                    {"pairs", o.found.pairs},
                    {"violations", o.found.violations},
                    {"baseline_values", ordered_json::object()},
                    {"candidate_values", ordered_json::object()},
                    {"worsening", ordered_json::object()},
                    {"host", member_or_null(member_or_null(o.provenance, "host"), "name")}};
  report::set_fields(report::provenance_fields(provenance_of(o)), line);
  report::set_fields(identity_fields(o), line);
  line["invalid"] = o.is_invalid;
  line["grade"] = name_of(v.is());
  line.erase("started_utc");  // the same as "time"
  for (const finding& f : o.found.metrics) {
    if (!f.baseline_not_granted) line["baseline_values"][f.of.name] = f.baseline;
    if (!f.candidate_not_granted) line["candidate_values"][f.of.name] = f.candidate;
    if (f.is_change_known) line["worsening"][f.of.name] = f.shown.effect;
  }
  return line.dump(-1, ' ', false, ordered_json::error_handler_t::replace) + "\n";
}

std::vector<history_record> parse_history(std::string_view text) {
  // Records are two levels deep, and copying a deeply nested value would overflow the stack.
  const auto is_shallow = [](int depth, ordered_json::parse_event_t /*event*/,
                             ordered_json& /*value*/) { return depth < 4; };
  std::vector<history_record> records;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const auto line = ordered_json::parse(text.substr(0, end), is_shallow, false);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (!line.is_object() || !line.contains("candidate_values") || !line.contains("time")) continue;
    records.push_back(
        {text_member(line, "time"), text_member(line, "commit"), text_member(line, "job"),
         text_member(line, "candidate"), text_member(line, "verdict"),
         metric_values(member_or_null(line, "baseline_values")),
         metric_values(line.at("candidate_values")), report::provenance_of_fields(line),
         changes_in(member_or_null(line, "worsening")), member_or_null(line, "invalid") == true});
    records.back().has_reservations = member_or_null(line, "grade") == "qualified";
    records.back().origin.started_utc = records.back().time;
  }
  return records;
}

}  // namespace lockmark::gate
