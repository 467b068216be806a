#include "harness/output/junit/junit.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "harness/base/lists.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::report {

namespace junit_file {
extern const lockmark::templates::texts templates;
}

namespace {

using outcome = test_case::outcome;
using properties = std::vector<std::pair<std::string, std::string>>;

json json_of(const properties& all) {
  json list = json::array();
  for (const auto& [name, value] : all) list.push_back({{"name", name}, {"value", value}});
  return list;
}

json json_of(const test_case& c, const properties& common) {
  static constexpr const char* elements[] = {"", "failure", "error", "skipped"};
  properties own = c.properties;
  std::erase_if(own, [&](const auto& p) { return std::ranges::find(common, p) != common.end(); });
  return {{"name", c.name},       {"time", fmt::format("{:.3f}", c.seconds)},
          {"own", json_of(own)},  {"element", elements[static_cast<std::size_t>(c.how)]},
          {"message", c.message}, {"type", c.how == outcome::skipped ? "" : c.type},
          {"report", c.report}};
}

// The properties that all cases of a suite share.
properties common_to(const std::vector<test_case>& cases) {
  properties common = cases.front().properties;
  std::erase_if(common, [&](const auto& property) {
    return std::ranges::any_of(cases, [&](const test_case& c) {
      return std::ranges::find(c.properties, property) == c.properties.end();
    });
  });
  return common;
}

json totals_of(const std::vector<test_case>& cases) {
  const auto ended = [&](outcome how) { return std::ranges::count(cases, how, &test_case::how); };
  double seconds = 0;
  for (const test_case& c : cases) seconds += c.seconds;
  return {{"tests", cases.size()},
          {"failures", ended(outcome::failed)},
          {"errors", ended(outcome::error)},
          {"skipped", ended(outcome::skipped)},
          {"time", fmt::format("{:.3f}", seconds)}};
}

std::string suite_of(const test_case& c) {
  return c.scenario.empty() ? "lockmark" : c.scenario;
}

json suite_json(const std::string& name, const std::vector<test_case>& cases) {
  json suite = totals_of(cases);
  suite["suite"] = name;
  std::string began;
  for (const test_case& c : cases) {
    const bool earlier = began.empty() || c.started_utc < began;
    if (!c.started_utc.empty() && earlier) began = c.started_utc;
  }
  // Older readers accept no time zone here; the time is UTC.
  suite["began"] = began.substr(0, 19);
  const properties common = common_to(cases);
  suite["properties"] = json_of(common);
  for (const test_case& c : cases) suite["cases"].push_back(json_of(c, common));
  return suite;
}

std::string client_of(const test_case& c) {
  for (const auto& [name, value] : c.properties) {
    if (name == "options.client" || name == "options.command") return value;
  }
  return "";
}

void tell_clients_apart(std::vector<test_case>& cases) {
  std::map<std::string, std::set<std::string>> clients;
  for (const test_case& c : cases) clients[c.name].insert(client_of(c));
  for (test_case& c : cases) {
    const std::string client = client_of(c);
    if (clients.at(c.name).size() > 1 && !client.empty()) c.name += " (" + client + ")";
  }
}

// GitLab shows only one of the cases that have the same name and outcome.
void number_repeated_names(std::vector<test_case>& cases) {
  std::set<std::string> used;
  std::map<std::string, int> repeats;
  for (test_case& c : cases) {
    const std::string name = c.name;
    while (!used.insert(c.name).second) c.name = fmt::format("{} #{}", name, ++repeats[name] + 1);
  }
}

}  // namespace

test_case unmeasured(std::string scenario, std::string name, const std::string& why,
                     verdicts::kind of) {
  test_case c;
  c.scenario = std::move(scenario);
  c.name = std::move(name);
  set_result(c, verdicts::conclude(verdicts::ledger_of_error(why, of)));
  return c;
}

std::string junit_xml(const std::vector<test_case>& cases) {
  json all = totals_of(cases);
  for (const std::string& name : distinct(cases, suite_of)) {
    std::vector<test_case> its;
    std::ranges::copy_if(cases, std::back_inserter(its),
                         [&](const test_case& c) { return suite_of(c) == name; });
    tell_clients_apart(its);
    number_repeated_names(its);
    all["suites"].push_back(suite_json(name, its));
  }
  return templates::filled({junit_file::templates, markup_text}, "junit", all) + "\n";
}

}  // namespace lockmark::report
