#include "harness/report/run/load_text.hpp"

#include <fmt/format.h>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/report/rows/caveats.hpp"
#include "harness/report/rows/operations.hpp"
#include "harness/report/text/formats.hpp"
#include "harness/report/text/run_numbers.hpp"
#include "harness/report/text/text.hpp"
#include "harness/verdict/run_ledger.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t hottest_keys_shown = 3;

// Null for a run that is older than the field.
json optional_field(const json& content, const char* path) {
  const json::json_pointer at(path);
  return content.contains(at) ? content.at(at) : json();
}

json stage_data(const json& stage, bool writes) {
  const double at_s = stage.at("at_s");
  const std::string to = rate_text(stage.at("to_per_s").get<double>());
  const bool is_ramp = stage.at("from_per_s") != stage.at("to_per_s");
  json data{
      {"period",
       fmt::format("{:.1f} to {:.1f} s", at_s, at_s + stage.at("length_s").get<double>())},
      {"offered",
       is_ramp ? fmt::format("{} to {}/s", rate_text(stage.at("from_per_s").get<double>()), to)
               : to + "/s"},
      {"granted",
       stage.at("tps").is_number() ? rate_text(stage.at("tps").get<double>()) + "/s" : "-"},
      {"success", shown_share(stage.at("success_rate"))},
      {"p50", shown_percentile(stage.at("response_p50_ns"), look(stage, {"response_p50_refused"}))},
      {"p99",
       shown_percentile(stage.at("response_p99_ns"), look(stage, {"response_p99_refused"}))}};
  if (stage.contains("to_clients")) {
    const json& from = stage.at("from_clients");
    data["offered"] = (from == stage.at("to_clients") ? "" : shown(from) + " to ") +
                      counted(count_of(stage.at("to_clients")), "client");
  }
  std::string note;
  if (stage.at("dropped") != 0) note = fmt::format("{} dropped", stage.at("dropped").dump());
  if (stage.at("follows_spike") == true) {
    const json& recovery = stage.at("recovery_ns");
    note += note.empty() ? "" : "; ";
    if (recovery.is_null()) {
      note += "did not recover from the spike";
    } else {
      note += recovery == 0 ? "recovered from the spike at once"
                            : fmt::format("recovered from the spike after {:.1f} s",
                                          recovery.get<double>() / 1e9);
    }
  }
  const bool has_refused = is_true(look(stage, {"response_p50_refused"})) ||
                           is_true(look(stage, {"response_p99_refused"}));
  if (const json& p50 = look(stage, {"granted_p50_ns"}); has_refused && !p50.is_null()) {
    note += fmt::format("{}p50 of the grants {}", note.empty() ? "" : "; ", shown_time(p50));
  }
  data["note"] = note;
  const auto part = [&](const char* name) { return data.at(name).get<std::string>(); };
  data["text"] = with_plain_numbers(
      fmt::format("{}: {}{}, {} {}, success {}, p50 {}, p99 {}{}{}", part("period"),
                  stage.contains("to_clients") ? "" : "offered ", part("offered"),
                  writes ? "committed" : "granted", part("granted"), part("success"), part("p50"),
                  part("p99"), note.empty() ? "" : "; ", note));
  return data;
}

json operation_data(const operation_row& o, bool writes) {
  const auto cell = [](const char* figure, const reading& r) {
    return cell_text(known_figure(figure), r);
  };
  json data{{"name", o.name},
            {"attempts", cell("samples", o.samples)},
            {"success", cell("success_rate", o.success_rate)},
            {"granted", o.tps.value ? cell("tps", o.tps) + "/s" : "-"},
            {"p50", cell("p50", o.p50)},
            {"p99", cell("p99", o.p99)}};
  std::string text =
      fmt::format("{}: {} of {} {}", o.name, cell("success_rate", o.success_rate),
                  with_plain_numbers(cell("samples", o.samples)), writes ? "succeeded" : "granted");
  if (o.p50.value) text += ", p50 " + cell("p50", o.p50);
  if (o.p99.value) text += ", p99 " + cell("p99", o.p99);
  if (o.p50.refused && o.granted_p50.value) {
    const std::string of_grants = cell("p50", o.granted_p50);
    text += "; p50 of the grants " + of_grants;
    data["p50"] = fmt::format("{} (grants: {})", cell("p50", o.p50), of_grants);
  }
  data["text"] = text;
  return data;
}

json writes_text(const json& writes) {
  if (!writes.is_object()) return {};
  std::vector<std::string> parts;
  for (const auto& [name, n] : writes.at("counts").items()) {
    if (n == 0 && name != "committed") continue;
    std::ranges::replace(parts.emplace_back(shown(n) + " " + name), '_', ' ');
  }
  std::string text = joined(parts);
  if (const json& lost = writes.at("lost_updates"); !lost.is_null()) {
    text += fmt::format("; {} of all {} row updates lost", shown(lost),
                        std::max(count_of(writes.at("stored_updates")),
                                 count_of(writes.at("acknowledged_updates"))));
  }
  if (const auto late = count_of(writes.at("overwritten_in_doubt")); late > 0)
    text += fmt::format(", and {} overwritten while commits were in doubt", late);
  if (!writes.at("oversold").is_null()) text += ", " + shown(writes.at("oversold")) + " oversold";
  // The verdict has the causes of all other losses.
  if (writes.at("control") == true) {
    for (const json& cause : look(writes, {"causes"}))
      text += "; cause: " + text_of({"loss_" + shown(cause), {}});
  }
  if (const json& protection = look(writes, {"protection"}); protection.is_object())
    return text + "; " + text_of(verdicts::saved_message(protection));
  for (const json& conflict : look(writes, {"conflicts"}))
    text += fmt::format("; {} x {}", shown(conflict.at("count")), shown(conflict.at("text")));
  return text;
}

json operation_text(const json& content) {
  if (look(content, {"writes"}).is_null()) return {};
  std::vector<std::string> parts;
  for (const char* name : {"p50", "p99"}) {
    const figure& f = known_figure(fmt::format("operation_{}", name));
    const bool is_bound =
        !look(content, {"verdict", "bound"}).is_null() && affected_metrics_of(content).includes(f);
    parts.push_back(fmt::format("{} {}", name, cell_text(f, read_figure(f, content), is_bound)));
  }
  if (const json& ns = look(content, {"writes", "write_p50_ns"}); !ns.is_null())
    parts.push_back("write p50 " + shown_time(ns));
  if (const json& ns = look(content, {"writes", "pool_wait_mean_ns"}); real_of(ns) > 0)
    parts.push_back(shown_time(ns) + " on average for a database connection");
  if (const double each = real_of(look(content, {"writes", "retries_per_attempt"})); each > 0)
    parts.push_back(fmt::format("{:.2f} retries each", each));
  return joined(parts);
}

json burst_text(const json& burst) {
  if (!burst.is_object()) return {};
  const json& rate = burst.at("per_s");
  const json& length = burst.at("length_ns");
  return fmt::format("{} {}; {}", counted(count_of(burst.at("requests")), "request"),
                     rate.is_null() ? "at once" : "at " + rate_text(rate.get<double>()) + "/s",
                     length.is_null() ? "not all of them ended"
                                      : "the last one ended after " + shown_time(length));
}

}  // namespace

json load_data(const json& content) {
  json data{{"limited_by", optional_field(content, "/verdict/bottleneck/text")},
            {"also_limited_by", optional_field(content, "/verdict/bottleneck/second/text")},
            {"slow_tail", optional_field(content, "/verdict/bottleneck/tail/text")},
            {"server_costs", optional_field(content, "/server/costs")},
            {"replayed", optional_field(content, "/trace")},
            {"stage_lines", json::array()},
            {"operation_lines", json::array()},
            {"burst_text", burst_text(optional_field(content, "/burst"))},
            {"writes_text", writes_text(look(content, {"writes"}))},
            {"operation_text", operation_text(content)},
            {"takeover_text", optional_field(content, "/standby/text")},
            {"deadlock_text", optional_field(content, "/deadlocks/text")},
            {"pool_wait", nullptr}};
  for (const operation_row& o : operation_rows(content)) {
    data["operation_lines"].push_back(operation_data(o, !data["writes_text"].is_null()));
    data["operation_lines"].back()["first"] = data["operation_lines"].size() == 1;
  }
  if (json& trace = data["replayed"]; trace.is_object()) {
    json hottest = json::array();
    for (const json& key : trace.at("hottest_keys")) {
      if (hottest.size() < hottest_keys_shown) hottest.push_back(key);
    }
    trace["hottest"] = std::move(hottest);
  }
  for (const json& stage : optional_field(content, "/stages")) {
    data["stage_lines"].push_back(stage_data(stage, !data["writes_text"].is_null()));
    data["stage_lines"].back()["first"] = data["stage_lines"].size() == 1;
  }
  if (json pool = optional_field(content, "/durations/pool_wait");
      pool.is_object() && pool.at("count") != 0) {
    pool["connections"] = optional_field(content, "/run/connections");
    data["pool_wait"] = std::move(pool);
  }
  return data;
}

}  // namespace lockmark::report
