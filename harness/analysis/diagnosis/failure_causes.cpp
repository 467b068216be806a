#include "harness/analysis/diagnosis/failure_causes.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/analysis/diagnosis/wait_analysis.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::run {
namespace {

// "instance 0 client 3", or "5 clients".
std::string clients_text(const result& r, const std::vector<std::uint32_t>& clients) {
  if (clients.size() != 1) return counted(clients.size(), "client");
  const std::uint64_t per_instance = std::max<std::uint64_t>(1, r.job.clients);
  return fmt::format("instance {} client {}", clients[0] / per_instance, clients[0] % per_instance);
}

std::string queue_text(const result& r, const waits::key_queue& q) {
  std::vector<std::string> facts;
  if (!q.holders.empty()) facts.push_back("held by " + clients_text(r, q.holders));
  if (!q.releasers.empty()) facts.push_back("being released by " + clients_text(r, q.releasers));
  if (facts.empty()) facts.emplace_back("granted to nobody");
  if (!q.waiters.empty()) facts.push_back("awaited by " + clients_text(r, q.waiters));
  return fmt::format("{} is {}", key_name(r, q.key), joined(facts, {}, " and "));
}

// One connection for each process is a multiplexed client, and one for each client is no pool.
std::string connections_text(const result& r) {
  const auto use = std::ranges::find(r.resources, "connections", &resource_use::name);
  if (use == r.resources.end() || use->end <= static_cast<std::int64_t>(r.job.instances) ||
      use->end >= static_cast<std::int64_t>(r.job.clients_in_all())) {
    return "";
  }
  return fmt::format(". The {} clients have {} connections", r.job.clients_in_all(), use->end);
}

}  // namespace

bool has_hung(const result& r) {
  const auto& texts = r.totals.errors.texts;
  const bool had_no_reply =
      std::ranges::contains(texts, error_origin::no_reply, &error_counts::entry::origin);
  return r.totals.errors.hung_clients > 0 || (r.how == ending::server_lost && had_no_reply);
}

message describe_hang(const result& r) {
  constexpr std::size_t keys_named = 2;
  std::vector<waits::key_queue> queues = r.found.waits.at_end;
  const char* const others = queues.size() > keys_named ? "; other keys are awaited too" : "";
  queues.resize(std::min(queues.size(), keys_named));
  const auto text = [&r](const waits::key_queue& q) { return queue_text(r, q); };
  const std::string keys =
      queues.empty() ? "no key is known to be awaited" : joined(queues, text, "; ") + others;
  if (!r.server_replied) return msg<"hang_server_unknown">(keys);
  if (!*r.server_replied) return msg<"hang_server_silent">(keys);
  return msg<"hang_server_replies">(keys + connections_text(r));
}

bool client_hangs(const result& r) {
  const bool most_hang =
      r.how == ending::server_lost || is_most(r.totals.errors.hung_clients, r.job.clients_in_all());
  return has_hung(r) && most_hang && r.server_replied == true;
}

// Timeouts behind a holder need no further explanation, even if the library logs each of them.
std::optional<cause> find_logged_errors(const result& r) {
  if (r.logged_errors.texts.empty() || has_harmful_faults(r.job)) return std::nullopt;
  const tally& n = r.totals.counts;
  const bool waited_for_holders =
      r.found.waits.all().share(waits::part::free) < notable_queue_share;
  const std::uint64_t failed = n[counter::refused_busy] + n.failed_attempts() +
                               (waited_for_holders ? 0 : n[counter::refused_deadline]);
  const error_counts::entry& top = r.logged_errors.texts.front();
  if (failed < fewest_failures || !reaches_tail(failed, n.attempts()) ||
      !reaches(top.count, notable_queue_share, failed))
    return std::nullopt;
  const double share = quotient(n.not_granted(), n.attempts());
  return cause{cause_kind::errors, msg<"bottleneck_logged">(arg::share(share))};
}

std::optional<cause> find_refusals(const result& r) {
  const waits::profile& profile = r.found.waits;
  const bool is_otherwise_healthy = r.totals.errors.total() == 0 && !has_harmful_faults(r.job) &&
                                    !r.progress.stuck() && !r.progress.leaks();
  const auto tries = static_cast<double>(r.totals.counts[counter::tries]);
  if (!is_otherwise_healthy || tries <= 0 || r.job.has_steps() || profile.all().attempts <= 0)
    return std::nullopt;
  const double retries = tries - static_cast<double>(r.attempts());
  const double refused =
      (retries + static_cast<double>(r.totals.counts[counter::refused_busy])) / tries;
  // Waiters that have met a holder may be few, and still make most of the tries.
  const waits::split all = profile.all();
  const double of_waiters = (all[waits::part::held] + profile.handoff_ns) /
                            std::max(1.0, all.total_ns() - all[waits::part::queued]);
  const double with_holder = std::max(profile.contended / all.attempts, of_waiters);
  if (refused < named_wait_share || !is_negligible(with_holder, refused)) return std::nullopt;
  return cause{cause_kind::unknown, msg<"bottleneck_refusals">(arg::share(refused))};
}

// A role starves if most of its attempts fail, or wait for much of the run, unlike the other's.
std::optional<cause> find_starved_role(const result& r) {
  if (r.totals.roles.empty() || r.found.waits.contended <= 0) return std::nullopt;
  const auto median_ns = [](const operation_totals& role) {
    return static_cast<double>(role.responses().at_quantile(0.5).value_ns);
  };
  for (const bool is_reader : {false, true}) {
    const operation_totals& role = r.totals.roles[is_reader ? 1 : 0];
    const operation_totals& other = r.totals.roles[is_reader ? 0 : 1];
    const std::uint64_t granted = role.counts[counter::granted], due = role.counts.due();
    if (due < fewest_failures || other.response.empty() ||
        !is_negligible(other.counts.not_granted(), other.counts.due()))
      continue;
    const bool waited_long =
        r.job.burst == 0 && reaches(median_ns(role), notable_queue_share, r.window_ns);
    if (is_most(granted, due) && !(waited_long && is_negligible(median_ns(other), median_ns(role))))
      continue;
    const auto finding = is_reader ? msg<"starved_readers"> : msg<"starved_writers">;
    const arg::ns own(median_ns(role)), others(median_ns(other));
    return cause{cause_kind::starvation, finding(granted, due, own, others), resource::keys};
  }
  return std::nullopt;
}

std::optional<cause> find_leak(const result& r) {
  const bool has_cost = reaches_tail(r.totals.counts.not_granted(), r.attempts()) ||
                        r.found.waits.all().share(waits::part::free) >= notable_queue_share;
  if (!r.progress.leaks() || !has_cost) return std::nullopt;
  return cause{cause_kind::outage, msg<"bottleneck_leak">(), resource::outage};
}

}  // namespace lockmark::run
