#include "studies/gate/report/history.hpp"

#include <algorithm>

#include "harness/base/strings.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {
namespace {

using nlohmann::ordered_json;

// Keeps a value within the range of a 64-bit count of nanoseconds.
constexpr double largest_history_value = 1e18;
constexpr double smallest_history_value = 1e-9;

// A history shows only the metrics that every job can have.
void drop_unusable_values(history_record& r) {
  static const std::vector<metric> known = known_metrics(true);
  const auto is_usable = [](const std::string& name, double value, double largest) {
    return std::ranges::contains(known, name, &metric::name) && value > smallest_history_value &&
           value < largest;
  };
  for (auto* values : {&r.baseline_values, &r.candidate_values}) {
    std::erase_if(*values, [&](const auto& one) {
      return !is_usable(one.first, one.second, largest_history_value);
    });
  }
  std::erase_if(r.worsening, [&](const auto& one) {
    return !is_usable(one.first, 1 + one.second.value_or(-1), 1 / smallest_history_value);
  });
}

}  // namespace

std::optional<double> history_record::paired_change(const std::string& metric) const {
  for (const auto& [name, effect] : worsening) {
    const std::optional<gate::metric> known = name == metric ? metric_named(name) : std::nullopt;
    if (known && effect) return change_of(*known, *effect);
  }
  return std::nullopt;
}

std::optional<double> value_in(const stored::named<double>& values, const std::string& metric) {
  const auto found = std::ranges::find(values, metric, &std::pair<std::string, double>::first);
  return found == values.end() ? std::nullopt : std::optional(found->second);
}

std::string history_line(const outcome& o) {
  const verdicts::verdict v = verdicts::conclude(ledger_of(o));
  const auto section = stored::decode<stored::provenance_section>(o.provenance);
  history_record r{.time = o.started_utc,
                   .commit = o.commit,
                   .lockmark_commit = section.git_revision,
                   .job = o.job,
                   .baseline = o.baseline,
                   .candidate = o.candidate,
                   .verdict = decision_of(o, v),
                   .seed = o.seed,
                   .order = o.order,
                   .pairs = o.found.pairs,
                   .violations = o.found.violations,
                   .host = section.host.name,
                   .origin = provenance_of(o),
                   .invalid = o.is_invalid,
                   .grade = std::string(name_of(v.is()))};
  for (const finding& f : o.found.metrics) {
    if (!f.not_granted.baseline) r.baseline_values.emplace_back(f.of.name, f.baseline);
    if (!f.not_granted.candidate) r.candidate_values.emplace_back(f.of.name, f.candidate);
    if (f.is_change_known) r.worsening.emplace_back(f.of.name, f.shown.effect);
  }
  // The fingerprints, which only other programs read, come before `invalid`.
  const ordered_json fields = stored::encode(r);
  ordered_json line;
  for (const auto& [name, value] : fields.items()) {
    if (name == "invalid") report::set_fields(identity_fields(o), line);
    line[name] = value;
  }
  return line.dump(-1, ' ', false, ordered_json::error_handler_t::replace) + "\n";
}

std::vector<history_record> parse_history(std::string_view text) {
  // Records are two levels deep, and copying a deeply nested value would overflow the stack.
  const auto is_shallow = [](int depth, ordered_json::parse_event_t /*event*/,
                             ordered_json& /*value*/) { return depth < 4; };
  std::vector<history_record> records;
  for (const std::string_view one : split(text, '\n')) {
    const auto line = ordered_json::parse(one, is_shallow, false);
    const bool is_record = stored::member_of(line, "time").is_string() &&
                           stored::member_of(line, "candidate_values").is_object();
    if (!is_record) continue;
    history_record& r = records.emplace_back(stored::decode_usable<history_record>(line));
    r.origin.started_utc = r.time;
    r.lock = r.candidate.substr(0, r.candidate.find(" on "));
    drop_unusable_values(r);
  }
  return records;
}

}  // namespace lockmark::gate
