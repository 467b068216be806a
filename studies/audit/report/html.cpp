// The result of an audit as a page with a sequence diagram for each case.
#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/base/templates/fill.hpp"
#include "harness/output/sheet/shell.hpp"
#include "harness/output/text/escape.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/audit/report/formats.hpp"

namespace lockmark::audit {

extern const lockmark::templates::texts templates;

namespace {

using page_data = lockmark::templates::json;

// A grid with the times in column 1, and one column to the right of each client's lifeline.
page_data diagram_data(const std::vector<trace_event>& events) {
  std::vector<std::string> clients = distinct(events, &trace_event::who);
  std::ranges::sort(clients);
  const auto column_of = [&clients](const std::string& who) {
    return std::ranges::find(clients, who) - clients.begin() + 2;
  };
  page_data data{{"rows", events.size()}, {"lanes", clients.size()}};
  for (const std::string& who : clients) {
    data["clients"].push_back({{"who", who}, {"column", column_of(who)}});
  }
  std::size_t row = 1;
  for (const trace_event& e : events) {
    const bool is_request = e.kind == event_kind::request;
    const bool is_from_server = e.kind == event_kind::from_server;
    data["events"].push_back({{"row", ++row},
                              {"column", column_of(e.who)},
                              {"who", e.who},
                              {"ms", std::to_string(e.at / std::chrono::milliseconds{1})},
                              {"request", is_request ? e.text : ""},
                              {"reply", is_from_server ? e.text : e.reply},
                              {"remark", is_request || is_from_server ? "" : e.text},
                              {"is_fault", e.kind == event_kind::intervention},
                              {"is_proof", e.is_proof},
                              {"repeats", e.repeats > 1 ? std::to_string(e.repeats) : ""}});
  }
  return data;
}

page_data group_data(const audit_result& r, const finding_group& g) {
  page_data data{
      {"verdict", name_of(g.is)},
      {"tone", report::box_class(g.is_accepted ? report::tone::doubtful : tone_of(g.is))},
      {"finding", g.finding},
      {"accepted", g.is_accepted}};
  for (const case_result* c : g.cases) {
    page_data one{{"id", c->id},
                  {"about", c->title},
                  {"own_finding", g.finding.starts_with(c->shown.finding) ? "" : c->shown.finding},
                  {"rules", rules_line(*c)},
                  {"is_accepted_alone", c->is_accepted && !g.is_accepted},
                  {"starts_others", g.is == verdict::fail && g.cases.size() > 1 && c == g.cases[1]},
                  {"has_proof", std::ranges::any_of(c->shown.events, &trace_event::is_proof)},
                  {"is_open", c == g.cases.front() && c->fails_audit()},
                  {"is_skipped", g.is == verdict::skip || g.is == verdict::not_run},
                  {"rerun", rerun_hint(r, *c) + " " + rerun_command(r, *c)}};
    if (!c->shown.events.empty()) one["diagram"] = diagram_data(c->shown.events);
    data["cases"].push_back(std::move(one));
  }
  return data;
}

}  // namespace

std::string audit_html(const audit_result& r, const verdicts::verdict& v) {
  page_data data{{"summary", summary_of(r)},
                 {"answer", answer_of(r, v)},
                 {"overall", report::box_class(report::tone_of(v))},
                 {"method", method_of(r)},
                 {"notes", r.notes}};
  for (const verdict is : {verdict::fail, verdict::inconclusive, verdict::limit, verdict::pass,
                           verdict::skip, verdict::not_run}) {
    for (const finding_group& g : grouped(r, is)) data["groups"].push_back(group_data(r, g));
  }
  const lockmark::templates::kind markup{templates, report::markup_text};
  return report::html_document({.title = "Audit of " + title_of(r),
                                .footer = report::provenance_lines(provenance_of(r)),
                                .style = lockmark::templates::filled(markup, "audit_style", {}),
                                .main = lockmark::templates::filled(markup, "audit", data)});
}

}  // namespace lockmark::audit
