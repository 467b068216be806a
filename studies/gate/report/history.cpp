#include "studies/gate/report/history.hpp"

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/output/data/record.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {
namespace {

using nlohmann::ordered_json;

// Keeps a value within the range of a 64-bit count of nanoseconds.
constexpr double largest_history_value = 1e18;
constexpr double smallest_history_value = 1e-9;

using metric_values = std::map<std::string, stored::number>;

struct saved_line {
  std::optional<std::string> time;
  std::string commit, job, candidate, verdict, grade;
  metric_values baseline_values, worsening;
  std::optional<metric_values> candidate_values;
  bool invalid = false;
  LOCKMARK_FIELDS(time, commit, job, candidate, verdict, grade, baseline_values, worsening,
                  candidate_values, invalid)
};

std::map<std::string, double> usable_values(const metric_values& saved) {
  std::map<std::string, double> values;
  for (const metric& m : known_metrics(true)) {
    const double value = found_in(saved, m.name).value_or(0);
    if (value > smallest_history_value && value < largest_history_value) values[m.name] = value;
  }
  return values;
}

std::map<std::string, double> changes_in(const metric_values& worsening) {
  std::map<std::string, double> changes;
  for (const metric& m : known_metrics(true)) {
    const double value = found_in(worsening, m.name).value_or(-1);
    if (1 + value > smallest_history_value && 1 + value < 1 / smallest_history_value)
      changes[m.name] = change_of(m, value);
  }
  return changes;
}

}  // namespace

std::string history_line(const outcome& o) {
  const verdicts::verdict v = verdicts::conclude(ledger_of(o));
  const auto origin = stored::decode<stored::provenance_section>(o.provenance);
  ordered_json line{{"time", o.started_utc},
                    {"commit", report::text_or_null(o.commit)},
                    {"lockmark_commit", report::text_or_null(origin.git_revision)},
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
                    {"host", report::text_or_null(origin.host.name)}};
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
    const auto s = stored::decode_usable<saved_line>(line);
    if (!s.time || !s.candidate_values) continue;
    records.push_back({*s.time, s.commit, s.job, s.candidate, s.verdict,
                       usable_values(s.baseline_values), usable_values(*s.candidate_values),
                       stored::decode_usable<report::provenance>(line), changes_in(s.worsening),
                       s.invalid});
    records.back().has_reservations = s.grade == "qualified";
    records.back().origin.started_utc = *s.time;
  }
  return records;
}

}  // namespace lockmark::gate
