#include "program/commands/doctor_report.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "harness/output/text/text.hpp"

namespace lockmark::cli {
namespace {

using doctor::check_status;

struct status_label {
  std::string_view json;
  std::string_view text;
  report::tone tone;
};

status_label label_for(check_status status) {
  switch (status) {
    case check_status::ok: return {"ok", "ok", report::tone::good};
    case check_status::warning: return {"warning", "warning", report::tone::doubtful};
    case check_status::failed: return {"failed", "failed", report::tone::bad};
    case check_status::unchecked: break;
  }
  return {"unchecked", "not tested", report::tone::plain};
}

std::string checklist_text(const doctor::checklist& checks, std::size_t width,
                           const report::style& style) {
  constexpr std::size_t name_width = 12;
  constexpr std::size_t narrowest_detail = 30;
  std::size_t status_width = 0;
  for (const auto& c : checks) {
    status_width = std::max(status_width, label_for(c.status).text.size() + 2);
  }
  const std::size_t indent = status_width + name_width;
  const std::size_t detail_width = std::max(width, indent + narrowest_detail) - indent;
  std::string text;
  for (const auto& c : checks) {
    const status_label label = label_for(c.status);
    const std::string status = fmt::format("{:<{}}", label.text, status_width);
    const std::vector<std::string> lines = report::wrapped(c.detail, detail_width);
    text += fmt::format("{}{:<{}}{}\n", style.paint(status, label.tone), c.name, name_width,
                        fmt::join(lines, "\n" + std::string(indent, ' ')));
  }
  return text;
}

std::string_view doctor_conclusion(const doctor::checklist& checks) {
  if (count_of(checks, check_status::failed) > 0) return "Fix the failed checks before a run.";
  if (count_of(checks, check_status::warning) > 0) {
    return "A run is possible, but the warnings may affect its result.";
  }
  if (count_of(checks, check_status::unchecked) > 0) {
    return "No problems found, but the server did not allow every check.";
  }
  return "No problems found.";
}

}  // namespace

std::string doctor_text(const doctor_report& r, std::size_t width, const report::style& style) {
  std::string text = fmt::format("{} on {}\n", r.lock, r.target);
  for (const auto& [name, value] : r.found.server)
    text += fmt::format("  {:<32} {}\n", name, value);
  text += "\n" + checklist_text(r.found.checks, width, style);
  if (!r.permissions.empty()) {
    text += fmt::format(
        "\n"
        "Minimum privileges for {}:\n  {}\n",
        r.lock, fmt::join(r.permissions, "\n  "));
  }
  return fmt::format("{}\n{}\n", text, doctor_conclusion(r.found.checks));
}

std::string doctor_json(const doctor_report& r) {
  using document = nlohmann::ordered_json;
  document all{{"lock", r.lock},
               {"target", r.target},
               {"server", document::object()},
               {"checks", document::array()},
               {"permissions", r.permissions}};
  for (const auto& [name, value] : r.found.server) all["server"][name] = value;
  for (const auto& c : r.found.checks) {
    all["checks"].push_back(
        {{"name", c.name}, {"status", label_for(c.status).json}, {"detail", c.detail}});
  }
  return all.dump(2, ' ', false, document::error_handler_t::replace) + "\n";
}

}  // namespace lockmark::cli
