// Two sections of run.json: who was granted the lock; and where the figures come from, which is the
// build, the host, the server and the whole job.
#include <gnu/libc-version.h>

#include <algorithm>

#include "harness/analysis/json_values.hpp"
#include "harness/analysis/saving/build_info.hpp"
#include "harness/job/redaction.hpp"

namespace lockmark::run {
namespace {

// With more clients the list would be most of the file.
constexpr std::size_t most_clients_listed = 1000;

// Of the client that was granted the smallest share of its attempts.
json worst_success(const result& r) {
  const auto& worst = r.found.clients.lowest_success;
  if (!worst) return {};
  return {{"client", worst->client},
          {"attempts", worst->attempts},
          {"granted", worst->granted},
          {"rate", static_cast<double>(worst->granted) / static_cast<double>(worst->attempts)}};
}

// Of the client whose p99 is highest.
json worst_response(const result& r) {
  const auto& worst = r.found.clients.highest_p99;
  json list = json::array();
  if (worst) {
    list.push_back({{"q", 0.99},
                    {"n", worst->attempts},
                    {"supported", worst->supported},
                    {"refused", worst->supported && worst->value.refused},
                    {"value_ns", worst->supported ? time_ns(worst->value) : json()}});
  }
  return {{"client", worst ? json(worst->client) : json()},
          {"quantiles", std::move(list)},
          {"why_unknown", r.found.clients.too_many_for_quantiles
                              ? json(fmt::format("more than {} clients",
                                                 stats::client_outcomes::most_with_quantiles))
                              : json()}};
}

// Among many keys, most are granted too rarely to have an index of their own. The grants of each
// client also include those of unchecked keys.
double jain_of_run(const result& r) {
  constexpr std::uint64_t fewest_grants_each = 20;  // chance then lowers the index by 0.05
  const bool many_keys =
      r.job.key_count() > 1 &&
      r.found.grants / fewest_grants_each / r.job.clients_in_all() < r.job.key_count();
  const bool by_key =
      !many_keys && r.job.key_count() <= check::max_dense_keys && !r.found.coverage.is_partial();
  if (by_key || r.job.has_private_keys()) return r.found.fairness.jain_run();
  double sum = 0, squares = 0;
  for (const std::uint64_t grants : r.found.grants_by_client) {
    sum += static_cast<double>(grants);
    squares += static_cast<double>(grants) * static_cast<double>(grants);
  }
  return sum * sum / (static_cast<double>(r.found.grants_by_client.size()) * squares);
}

json build_json() {
  const build_info b = this_build();
  const bool known = b.git_revision != "unknown";
  return {{"lockmark_version", b.version},
          {"git_revision", known ? json(b.git_revision) : json()},
          {"git_dirty", known ? json(b.git_dirty) : json()},
          {"compiler", b.compiler},
          {"build_type", text(b.build_type)},
          {"sanitizers", text(b.sanitizers)},
          {"assertions", b.assertions},
          {"libraries",
           {{"glibc", gnu_get_libc_version()},
            {"fmt", fmt::format("{}.{}.{}", FMT_VERSION / 10000, FMT_VERSION / 100 % 100,
                                FMT_VERSION % 100)}}}};
}

}  // namespace

// The checker's wait ends when a call is given up, but a client library may grant it much later.
std::int64_t longest_client_wait_ns(const result& r) {
  const stats::histogram& overruns = r.totals.overruns;
  const std::int64_t granted_ns =
      overruns.empty() ? 0 : overruns.max_ns() + r.job.shortest_wait().count();
  const bool has_backlog = r.job.arrives_by_rate();
  return std::max({r.found.fairness.longest_wait_ns(), granted_ns,
                   r.client && !has_backlog ? r.totals.longest_uncounted.value_ns : 0});
}

json fairness_section(const result& r) {
  const stats::fairness_totals& f = r.found.fairness;
  const auto of = [](const stats::histogram& h, double q) {
    return h.empty() ? json() : json(h.value_at_quantile(q));
  };
  const auto& by_client = r.found.grants_by_client;
  json j;
  j["jain_run"] = r.job.ramps_clients() ? json() : number(jain_of_run(r));
  j["jain_windowed"] = r.job.ramps_clients() ? json() : number(f.jain_windowed());
  j["windows"] = f.windows();
  j["owner_change_share"] = number(f.owner_change_share());
  j["working_set_size"] = number(f.working_set_size());
  j["grants_to_reacquire_median"] = of(f.reacquire_distance(), 0.5);
  j["bypass_p99"] = of(f.bypass(), 0.99);
  j["bypass_max"] = of(f.bypass(), 1);
  const bool has_waits = r.attempts() > 0 || f.longest_wait_ns() > 0;
  j["longest_wait_ns"] = has_waits && !by_client.empty() ? json(longest_client_wait_ns(r)) : json();
  j["grants_per_client_min"] =
      by_client.empty() ? json() : json(*std::min_element(by_client.begin(), by_client.end()));
  j["grants_per_client_max"] =
      by_client.empty() ? json() : json(*std::max_element(by_client.begin(), by_client.end()));
  j["grants_per_client"] =
      by_client.empty() || by_client.size() > most_clients_listed ? json() : json(by_client);
  j["clients_without_grant"] = by_client.empty() ? json() : json(std::ranges::count(by_client, 0U));
  j["worst_success"] = worst_success(r);
  j["worst_response"] = worst_response(r);
  j["starvation"] = messages_json(r.starvation());
  return j;
}

json hosts_section(const result& r) {
  json all = json::array();
  for (const load_host& h : r.hosts) {
    const auto error = [&](double q) {
      return h.clock_error.empty() ? json() : json(h.clock_error.value_at_quantile(q));
    };
    all.push_back({{"agent", h.name},
                   {"host", text(h.host)},
                   {"cores", number(h.cores)},
                   {"participants", h.participants},
                   {"clock",
                    {{"offset_ns", h.clock_offset_ns},
                     {"exchanges", h.clock_exchanges},
                     {"breaks", h.clock_breaks},
                     {"error_p50_ns", error(0.5)},
                     {"error_p99_ns", error(0.99)},
                     {"error_max_ns", error(1)}}},
                   {"late_ns", h.late_ns},
                   {"lost", h.lost},
                   {"relayed", h.relayed}});
  }
  return all;
}

json provenance_section(const result& r) {
  json server;
  for (const auto& [name, value] : r.server_is) server[name] = value;
  const config::job open = config::redacted(r.job);
  json j = build_json();
  j["host"] = {{"name", text(r.host.host_name)},
               {"kernel", text(r.host.kernel)},
               {"cpu_model", text(r.host.cpu_model)},
               {"cores", r.host.cores > 0 ? json(r.host.cores) : json()},
               {"clock_source", text(r.host.clock_source)},
               {"load_average_before", r.host.cores > 0 ? number(r.host.load_average) : json()}};
  j["server"] = std::move(server);
  j["preflight"] = r.preflight;
  j["lock_options"] = open.options;
  j["job"] = config::print_job(open);
  return j;
}

}  // namespace lockmark::run
