#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <numeric>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/html/charts.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report::html {
namespace {

using stored::cost_section;
using stored::counts_section;

constexpr std::size_t most_shares = 100;

// Of the run; of a killed run, as far as it had written.
std::uint64_t ended(const subject& s, std::size_t e) {
  if (s.in_table.samples() > 0) return s.run.counts.*endings[e].count;
  std::uint64_t sum = 0;
  for (const stretch& t : s.stretches) sum += t.ended[e];
  return sum;
}

// Counts of things other than attempts; shown only if above 0.
constexpr std::array<ending, 9> besides{
    ending{&counts_section::dropped, "dropped", "not started because the backlog was full"},
    ending{&counts_section::release_not_owner, "releases that found the lock already lost"},
    ending{&counts_section::release_doubt, "releases that failed with an error or got no reply"},
    ending{&counts_section::release_unavailable, "releases that failed"},
    ending{&counts_section::renewals, "lease renewals"},
    ending{&counts_section::renewals_lost,
           "failed renewals (the client kept working without the lock)"},
    ending{&counts_section::renewals_late, "late renewals (the lease may already have expired)"},
    ending{&counts_section::broken_promises, "nested acquires or releases that the lock refused"},
    ending{&counts_section::holds_stopped,
           "holds that ended early because the lease or session expired"}};

// A bar has room for two lines.
std::vector<std::string> label_of(const ending& e) {
  if (e.detail.empty()) return {std::string(e.words)};
  return {std::string(e.words), std::string(e.detail)};
}

std::string words_of(const ending& e) {
  return lockmark::joined(label_of(e), {}, ": ");
}

// The clients in groups of `each`, those with the most grants first.
struct share_group {
  std::string name;
  double grants_each = 0;
};

std::vector<share_group> groups_of(const std::vector<std::uint64_t>& grants) {
  std::vector<std::size_t> clients(grants.size());
  std::iota(clients.begin(), clients.end(), std::size_t{0});
  std::stable_sort(clients.begin(), clients.end(),
                   [&](std::size_t a, std::size_t b) { return grants[a] > grants[b]; });
  const std::size_t each = (clients.size() + most_shares - 1) / most_shares;
  std::vector<share_group> groups;
  for (std::size_t i = 0; i < clients.size(); i += each) {
    const std::size_t end = std::min(i + each, clients.size());
    std::uint64_t sum = 0;
    for (std::size_t k = i; k < end; ++k) sum += grants[clients[k]];
    groups.push_back({each == 1 ? fmt::format("client {}", clients[i])
                                : fmt::format("ranks {} to {}", i + 1, end),
                      static_cast<double>(sum) / static_cast<double>(end - i)});
  }
  return groups;
}

struct cost {
  stored::number cost_section::* value;
  const char* what;
  const char* which;
};

constexpr std::array costs{
    cost{&cost_section::client_commands_per_grant, "commands", "sent by the clients"},
    cost{&cost_section::round_trips_per_grant, "round trips", "made by the clients"},
    cost{&cost_section::server_commands_per_grant, "commands", "counted by the server"},
    cost{&cost_section::wakeups_per_grant, "wake-ups", "of waiting clients"}};

}  // namespace

json bars_json(const std::vector<bar>& bars, const std::string& axis, bool logarithmic) {
  json labels = json::array(), values = json::array(), states = json::array();
  for (const bar& b : bars) {
    labels.push_back(b.label);
    // Counts and rates are printed beside their bars, so all their digits are shown.
    const bool large = b.value >= 1000 || std::floor(b.value) == b.value;
    values.push_back(large ? json(std::llround(b.value)) : rounded(b.value));
    states.push_back(b.state);
  }
  return {{"kind", "bars"},   {"labels", labels}, {"values", values},
          {"states", states}, {"axis", axis},     {"logarithmic", logarithmic}};
}

json outcome_chart(const subject& s, chart_sheet& sheet) {
  std::uint64_t attempts = 0;
  for (std::size_t e = 0; e < endings.size(); ++e) attempts += ended(s, e);
  if (attempts == 0) return {};
  json rows = json::array();
  std::vector<bar> bars;
  for (std::size_t e = 0; e < endings.size(); ++e) {
    const std::uint64_t n = ended(s, e);
    if (n == 0 && e > 0) continue;
    const double share = static_cast<double>(n) / static_cast<double>(attempts);
    rows.push_back(numbers_row(words_of(endings[e]), {with_separators(n), share_text(share)}));
    if (n > 0) bars.push_back({label_of(endings[e]), static_cast<double>(n), ""});
  }
  for (const ending& b : besides) {
    const std::uint64_t n = s.run.counts.*b.count;
    if (n == 0) continue;
    rows.push_back(numbers_row(words_of(b), {with_separators(n), "-"}));
    if (b.count == &counts_section::dropped)
      bars.push_back({label_of(b), static_cast<double>(n), ""});
  }
  return sheet.place({{"id", s.id + "-outcomes"}, {"rows", rows}},
                     bars_json(bars, "attempts", true));
}

json share_chart(const subject& s, chart_sheet& sheet) {
  const std::vector<std::uint64_t>& grants = s.run.fairness.grants_per_client;
  double sum = 0;
  for (const std::uint64_t n : grants) sum += static_cast<double>(n);
  if (sum == 0) return {};
  json labels = json::array(), values = json::array(), rows = json::array();
  for (const share_group& g : groups_of(grants)) {
    labels.push_back(g.name);
    values.push_back(rounded(100 * g.grants_each / sum));
    rows.push_back(numbers_row(g.name, {with_separators(fmt::format("{:.0f}", g.grants_each)),
                                        share_text(g.grants_each / sum)}));
  }
  const double even = 100 / static_cast<double>(grants.size());
  return sheet.place(
      {{"id", s.id + "-shares"}, {"even", fmt::format("{:.3g}", even)}, {"rows", rows}},
      {{"kind", "shares"},
       {"labels", labels},
       {"values", values},
       {"even", rounded(even)},
       {"axis", "% of the grants"}});
}

json cost_chart(const subject& s, chart_sheet& sheet) {
  json rows = json::array();
  std::vector<bar> bars;
  for (const cost& c : costs) {
    const stored::number& value = s.run.cost_per_acquire.*c.value;
    if (!value) continue;
    bars.push_back({{c.what, c.which}, *value, ""});
    rows.push_back(numbers_row(fmt::format("{} {}", c.what, c.which), {shown_number(value, 2)}));
  }
  if (bars.empty()) return {};
  for (const auto& [value, words] :
       {std::pair(s.run.cost_per_acquire.bytes_out_per_grant, "bytes sent"),
        std::pair(s.run.cost_per_acquire.bytes_in_per_grant, "bytes received")}) {
    if (value) rows.push_back(numbers_row(words, {shown_number(value, 1)}));
  }
  return sheet.place({{"id", s.id + "-cost"}, {"rows", rows}}, bars_json(bars, "per grant"));
}

}  // namespace lockmark::report::html
