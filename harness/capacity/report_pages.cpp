// The reports for people: terminal text, Markdown and HTML. The templates are filled with the JSON
// report and a few derived values.
#include <fmt/format.h>

#include <cmath>

#include "harness/base/lists.hpp"
#include "harness/capacity/curve.hpp"
#include "harness/capacity/report.hpp"
#include "harness/report/html/template.hpp"
#include "harness/report/markdown.hpp"
#include "harness/report/text.hpp"
#include "harness/templates/fill.hpp"

namespace lockmark::capacity {

extern const lockmark::templates::texts templates;

namespace {

using json = nlohmann::ordered_json;

std::string time_text(double s) {
  return report::duration_text(std::llround(std::max(0.0, s) * 1e9));
}

// Two digits: most shares are fractions of a percent, and their distance from 1 % matters.
std::string late_text(double v) {
  return v < 0.1 ? fmt::format("{:.2g} %", 100 * v) : fmt::format("{:.0f} %", 100 * v);
}

std::string estimate_text(const json& e) {
  const auto one = [](const json& t) {
    return (t.at("at_least") == true ? "> " : "") + time_text(t.at("s"));
  };
  return fmt::format("{} ({} to {})", one(e.at("value")), one(e.at("low")), one(e.at("high")));
}

std::string number_text(const std::string& format, double v) {
  if (format == "time") return time_text(v);
  if (format == "rate") return report::rate_text(v);
  if (format == "share") return report::share_text(v);
  if (format == "late") return late_text(v);
  if (format == "quantile") return quantile_name(v);
  if (format == "signed") return fmt::format("{:+.0f} %", 100 * v);
  if (format == "percent") return fmt::format("{:.0f} %", 100 * v);
  if (format == "2g") return fmt::format("{:.2g}", v);
  if (format == "3g") return fmt::format("{:.3g}", v);
  return fmt::format("{:.{}f}", v, format.at(1) - '0');
}

// "-" for what is unknown.
std::optional<std::string> formatted(const std::string& format, const json& value,
                                     const lockmark::templates::lookup&) {
  if (format == "safe") return report::markdown_text(value.get<std::string>());
  if (format == "list")
    return joined(value,
                  [](const json& run) { return fmt::format("`{}`", run.get<std::string>()); });
  if (format == "estimate") {
    return value.is_object() && value.at("value").is_object() ? estimate_text(value) : "-";
  }
  return value.is_number() && std::isfinite(value.get<double>()) ? number_text(format, value) : "-";
}

void add_to_probes(json& probes) {
  for (json& p : probes) {
    const json& quantiles = p.at("quantiles_of_last_run");
    for (std::size_t i = 0; i < p.at("late").size() && i < quantiles.size(); ++i) {
      p["late"][i]["quantile"] = quantiles[i];
    }
  }
}

// Scripts look plan lines up by their names in the JSON report, so only the display differs.
void label_plan(json& plan) {
  for (json& line : plan) {
    json& name = line.at("name");
    if (name == "wanted rate") name = "target rate";
    if (name == "distance from the edge") name = "headroom";
  }
}

void add_to_sweep(json& data) {
  data["random_arrivals_too"] = false;
  for (json& c : data.at("sweep")) {
    if (c.at("handoff_mean_s") == 0) c["handoff_mean_s"] = nullptr;
    if (!c.at("random_arrivals").is_null()) data["random_arrivals_too"] = true;
  }
}

// Templates do not escape the result of a format.
std::optional<std::string> formatted_in_markup(const std::string& format, const json& value,
                                               const lockmark::templates::lookup& get) {
  return lockmark::templates::in_markup(formatted(format, value, get).value_or(""));
}

json page_data(const findings& r) {
  json data = to_json(r);
  const std::vector<std::string> answer = answer_of(r);
  data["headline"] = answer.front();
  data["details"] = std::vector(answer.begin() + 1, answer.end());
  data["fair"] = r.what.fair;
  data["optimistic"] = r.what.optimistic;

  data["limits"] = json::array();
  for (const objective& o : r.objectives) {
    data["limits"].push_back({{"q", o.quantile},
                              {"s", static_cast<double>(o.limit_ns) / 1e9},
                              {"allowed", o.allowed()}});
  }
  data["sure"] = 100 * (1 - rate_search::doubt);

  for (std::size_t i = 0; i < r.model.size(); ++i) {
    data["model"][i]["quantile"] = r.model[i].quantile;
  }
  for (std::size_t i = 0; i < r.cells.size(); ++i) {
    if (r.cells[i].open)
      data["sweep"][i]["random_arrivals"]["quantile"] = r.cells[i].open->quantile;
  }
  add_to_probes(data.at("probes"));
  if (!r.probes.empty()) data["search_runs"] = r.probes.back().runs;
  add_to_sweep(data);
  label_plan(data.at("plan"));
  return data;
}

// Wraps a paragraph, and indents all its lines but the first.
json hanging(const std::string& first, const std::string& text, std::size_t width) {
  json lines = json::array();
  for (const std::string& line :
       report::wrapped(text, std::max(width, first.size() + 20) - first.size())) {
    lines.push_back((lines.empty() ? first : std::string(first.size(), ' ')) + line);
  }
  return lines;
}

}  // namespace

std::string to_text(const findings& r, std::size_t width) {
  constexpr std::size_t widest = 100;
  width = std::min(width, widest);
  json data = page_data(r);
  data["paragraphs"] = json::array();
  for (const auto& texts : {answer_of(r), r.notes}) {
    for (const std::string& text : texts)
      data["paragraphs"].push_back({{"lines", hanging("", text, width)}});
  }
  data["curve"] = curve_lines(r, width);
  for (json& line : data.at("plan")) {
    const std::string head = fmt::format("  {:<27}", line.at("name").get<std::string>());
    line["lines"] = hanging(head,
                            fmt::format("{}. {}", line.at("value").get<std::string>(),
                                        line.at("why").get<std::string>()),
                            width);
  }
  return templates::filled({templates, templates::unchanged, formatted}, "terminal", data);
}

std::string to_markdown(const findings& r) {
  json data = page_data(r);
  data["curve"] = curve_lines(r, 80);
  return templates::filled({templates, templates::unchanged, formatted}, "markdown", data);
}

std::string to_html(const findings& r) {
  json data = page_data(r);
  data["curve"] = curve_drawing(r);
  data["report_css"] = report::html::assets.at("report_css");
  return templates::filled({templates, templates::in_markup, formatted_in_markup}, "page", data);
}

}  // namespace lockmark::capacity
