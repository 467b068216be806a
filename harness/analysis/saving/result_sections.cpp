// The sections of a run's record about who was granted the lock, and about where the figures come
// from: the build, the hosts, the server and the whole job.
#include <fmt/core.h>
#include <gnu/libc-version.h>

#include <algorithm>

#include "harness/analysis/saving/build_info.hpp"
#include "harness/analysis/sections.hpp"
#include "harness/job/redaction.hpp"

namespace lockmark::run {
namespace {

// With more clients the list would be most of the file.
constexpr std::size_t most_clients_listed = 1000;

// Of the client whose p99 is highest.
stored::fairness_section::client_response worst_response(const result& r) {
  stored::fairness_section::client_response s;
  if (r.found.clients.too_many_for_quantiles) {
    s.why_unknown =
        fmt::format("more than {} clients", stats::client_outcomes::most_with_quantiles);
  }
  const auto& worst = r.found.clients.highest_p99;
  if (!worst) return s;
  s.client = worst->client;
  s.quantiles = {{.q = 0.99,
                  .n = worst->attempts,
                  .supported = worst->supported,
                  .refused = worst->supported && worst->value.refused}};
  if (worst->supported) s.quantiles[0].value_ns = time_of(worst->value);
  return s;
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

stored::fairness_section fairness_section(const result& r) {
  const stats::fairness_totals& f = r.found.fairness;
  stored::fairness_section s;
  if (!r.job.ramps_clients()) {
    s.jain_run = number(jain_of_run(r));
    s.jain_windowed = number(f.jain_windowed());
  }
  s.windows = static_cast<std::uint64_t>(f.windows());
  s.owner_change_share = number(f.owner_change_share());
  s.working_set_size = number(f.working_set_size());
  s.grants_to_reacquire_median = quantile_of(f.reacquire_distance(), 0.5);
  s.bypass_p99 = quantile_of(f.bypass(), 0.99);
  s.bypass_max = quantile_of(f.bypass(), 1);
  if (const auto& by_client = r.found.grants_by_client; !by_client.empty()) {
    if (r.attempts() > 0 || f.longest_wait_ns() > 0) s.longest_wait_ns = longest_client_wait_ns(r);
    s.grants_per_client_min = std::ranges::min(by_client);
    s.grants_per_client_max = std::ranges::max(by_client);
    if (by_client.size() <= most_clients_listed) s.grants_per_client = by_client;
    s.clients_without_grant = std::ranges::count(by_client, 0U);
  }
  if (const auto& worst = r.found.clients.lowest_success) {
    s.worst_success = {.client = worst->client,
                       .attempts = static_cast<std::uint64_t>(worst->attempts),
                       .granted = static_cast<std::uint64_t>(worst->granted),
                       .rate = ratio(worst->granted, worst->attempts)};
  }
  s.worst_response = worst_response(r);
  s.starvation = r.starvation();
  return s;
}

stored::run_record::load_host host_section(const load_host& h) {
  return {.agent = h.name,
          .host = h.host,
          .cores = number(h.cores),
          .participants = {h.participants.begin(), h.participants.end()},
          .clock = {.offset_ns = h.clock_offset_ns,
                    .exchanges = h.clock_exchanges,
                    .breaks = h.clock_breaks,
                    .error_p50_ns = quantile_of(h.clock_error, 0.5),
                    .error_p99_ns = quantile_of(h.clock_error, 0.99),
                    .error_max_ns = quantile_of(h.clock_error, 1)},
          .late_ns = h.late_ns,
          .lost = h.lost,
          .relayed = h.relayed};
}

stored::provenance_section provenance_section(const result& r) {
  const build_info b = this_build();
  const config::job open = config::redacted(r.job);
  stored::provenance_section s;
  s.lockmark_version = b.version;
  if (b.git_revision != "unknown") s.git_revision = b.git_revision;
  s.git_dirty = b.git_dirty;
  s.compiler = b.compiler;
  s.build_type = b.build_type;
  s.sanitizers = b.sanitizers;
  s.assertions = b.assertions;
  s.libraries = {{"glibc", gnu_get_libc_version()},
                 {"fmt", fmt::format("{}.{}.{}", FMT_VERSION / 10000, FMT_VERSION / 100 % 100,
                                     FMT_VERSION % 100)}};
  s.host = {.name = r.host.host_name,
            .kernel = r.host.kernel,
            .cpu_model = r.host.cpu_model,
            .cores = r.host.cores,
            .clock_source = r.host.clock_source,
            .load_average_before = r.host.cores > 0 ? number(r.host.load_average) : std::nullopt};
  s.server = r.server_is;
  s.preflight = r.preflight;
  s.lock_options = {open.options.begin(), open.options.end()};
  s.job = config::print_job(open);
  return s;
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

void add_context_sections(const result& r, stored::run_record& to) {
  to.fairness = fairness_section(r);
  for (const load_host& h : r.hosts) to.hosts.push_back(host_section(h));
  to.provenance = provenance_section(r);
}

}  // namespace lockmark::run
