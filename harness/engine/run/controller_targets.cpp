// Protects the servers of a run: the checks before the load, the quotas, the cluster inspections
// and the clean-up. The lock's target and resource.target go through the same steps.
#include <fmt/format.h>

#include <algorithm>

#include "harness/base/process/process.hpp"
#include "harness/engine/housekeeping/limits.hpp"
#include "harness/engine/run/cluster_events.hpp"
#include "harness/engine/run/controller.hpp"
#include "harness/engine/run/demand.hpp"
#include "harness/job/faults/injector.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

// For a clean-up after a first contact that failed.
constexpr duration farewell_within = 500ms;

// Some backends remove each key with a request of its own.
duration wipe_timeout(const config::job& job) {
  const auto keys = static_cast<std::int64_t>(job.key_count());
  return cleaning_within + std::min<duration>(keys / 2000 * 1s, 5min);
}

}  // namespace

std::string run_controller::run_target::named(const std::string& sentence) const {
  const std::string shown =
      network == nullptr ? sentence : network->with_server_addresses(sentence);
  return is_second && !shown.empty() ? "resource.target: " + shown : shown;
}

std::string run_controller::run_target::proxy_trouble() const {
  return network == nullptr ? "" : named(network->trouble());
}

void run_controller::add_targets() {
  run_target& lock = targets_.emplace_back(loop_, setup_.behind, setup_.target,
                                           setup_.make_admin ? setup_.make_admin(loop_) : nullptr);
  lock.load = demand_of(job_);
  lock.stand_in = setup_.make_stand_in;
  lock.network = setup_.injector;
  lock.is_external = setup_.external.has_value();
  lock.is_temporary = !setup_.make_admin;
  const resource_setup& given = setup_.resource;
  if (given.rows == nullptr) return;
  const bool has_admin = given.make_admin && !given.shares_server;
  run_target& rows = targets_.emplace_back(loop_, *given.rows, given.target,
                                           has_admin ? given.make_admin(loop_) : nullptr);
  rows.load = demand_on_resource(job_, setup_.target, given.target);
  rows.network = given.shares_server ? setup_.injector : given.network;
  rows.is_temporary = !given.make_admin;
  rows.is_second = !given.shares_server;
  // Its driver knows whether it has created a table, even if prepare() fails.
  rows.may_have_created = true;
}

// Anything that would make the run pointless ends it here, before its load does harm.
task<description> run_controller::prepare(run_target& t, result& r) {
  description server;
  std::vector<finding> found;
  const bool has_proxies = t.network != nullptr && t.network->has_proxies();
  try {
    co_await t.keeper.check_target(t.is_external);
    t.began_preparing = true;
    // A first contact takes a dozen round trips or more, and the job's rtt lengthens each.
    constexpr int round_trips = 30;
    const duration added = round_trips * (job_.rtt + job_.rtt_jitter);
    time_point by = loop_.now() + housekeeping::contact_timeout + added;
    // If prepare() outlasts the first contact, it is creating data, which needs the run's marker.
    t.keeper.start(by + 500ms);
    const time_point prepared_by = by + creating_within + time_to_start(t.is_external);
    server = co_await calls_.wait_for(t.data.prepare(loop_, by), prepared_by, "prepare");
    t.may_have_created = true;
    by = loop_.now() + housekeeping::time_to_check_limits(t.stand_in) + added;
    auto check = housekeeping::check_limits(loop_, t.data, t.stand_in, t.load,
                                            housekeeping::contact_timeout + added);
    found = co_await calls_.wait_for(std::move(check), by, "preflight");
  } catch (const no_server& e) {
    t.may_have_created |= dynamic_cast<const unanswered_change*>(&e) != nullptr;
    if (!t.is_second && !has_proxies) throw;
    // A proxy accepts a connection even if its server refuses it. The housekeeper uses no proxy.
    const std::string direct = t.named(t.keeper.contact_failure());
    const std::string proxied = t.named(e.what());
    if (!has_proxies || direct.empty() || direct == proxied) throw no_server(proxied);
    throw no_server(fmt::format("{} (through lockmark's proxy: {})", direct,
                                t.network->with_server_addresses(e.what())));
  } catch (const usage_error& e) {
    if (t.named(e.what()) == e.what()) throw;
    throw usage_error(t.named(e.what()));
  }
  // Only the first error is reported, so the larger need of descriptors must come first.
  const auto add_shortage = [&found](std::optional<finding> few) {
    const auto smaller = std::ranges::find(found, client_limit::of_this_machine, &finding::exceeds);
    if (few) found.insert(smaller, std::move(*few));
  };
  if (targets_.size() > 1) add_shortage(judge_shared_descriptors(job_, setup_.behind));
  // The proxy process runs lockmark's own program, and inherits its limit.
  if (has_proxies) add_shortage(judge_proxies(t.data.connections(t.load), descriptor_limit()));
  if (std::ranges::none_of(found, &finding::fatal)) co_await t.keeper.first_round();
  found.push_back({false, t.keeper.marker_warning()});
  found.push_back({false, t.keeper.quota_warning()});
  found.push_back({true, t.keeper.stop_reason()});
  for (finding& f : found) f.sentence = t.named(f.sentence);
  accept_findings(found, r);
  co_return server;
}

void run_controller::accept_findings(const std::vector<finding>& found, result& r) const {
  for (const finding& f : found) {
    if (f.unchecked || f.sentence.empty()) continue;
    if (f.fatal && f.exceeds != client_limit::none) {
      throw too_many_clients(f.sentence, f.exceeds == client_limit::of_this_machine);
    }
    if (f.fatal) throw usage_error(f.sentence);
    if (std::ranges::count(r.preflight, f.sentence) > 0) continue;
    r.preflight.push_back(f.sentence);
    if (setup_.on_finding) setup_.on_finding(f.sentence);
  }
}

task<void> run_controller::load_rows(run_target& t) {
  constexpr std::uint64_t rows_per_call = 25'000;
  const std::uint64_t rows = setup_.keys.size();
  const time_point since = loop_.now();
  housekeeping::housekeeper& keeper = t.is_second ? t.keeper : lock_keeper();
  for (std::uint64_t from = 0; from < rows && interrupts() == 0; from += rows_per_call) {
    // A fast server takes several batches between two of the regular checks.
    co_await keeper.check_quota_now();
    if (const std::string why = stop_reason(); !why.empty()) throw usage_error(why);
    watch_->look(phase::loading, to_seconds(loop_.now() - since),
                 static_cast<double>(from) / static_cast<double>(rows));
    const auto until = static_cast<std::uint32_t>(std::min(rows, from + rows_per_call));
    const time_point by = loop_.now() + creating_within;
    try {
      auto batch = t.data.load_rows(loop_, static_cast<std::uint32_t>(from), until, by);
      co_await calls_.wait_for(std::move(batch), by, "load_rows");
    } catch (const no_server& e) {
      throw no_server(t.named(e.what()));
    }
  }
}

std::string run_controller::stop_reason() const {
  for (const run_target& t : targets_) {
    if (!t.keeper.stop_reason().empty()) return t.named(t.keeper.stop_reason());
  }
  return "";
}

// A violation is not blamed on the lock until the clusters have been inspected again.
task<void> run_controller::check_clusters(result& r) {
  const bool has_lock_failed =
      r.violations() > 0 || has_finding(r.shortfalls, finding_type::locks_not_held);
  for (run_target& t : targets_) {
    if (!t.keeper.has_server()) continue;
    if (r.how == ending::complete || (has_lock_failed && !t.is_lost(r))) {
      co_await t.keeper.inspect_again(has_lock_failed);
    }
    r.cluster.inspected = true;
    housekeeping::cluster_log& log = t.keeper.cluster();
    const auto add = t.is_second ? add_resource_changes : add_cluster_changes;
    if (!t.is_second) r.cluster.unproven = t.keeper.unproven();
    add(r, log.take_changes(), faults_.all(), log.is_split());
    if (r.cluster.unproven.empty()) r.cluster.unproven = t.named(t.keeper.unproven());
  }
}

task<void> run_controller::check_removal(result& r) {
  data_was_removed_ = false;  // each block has its own result
  for (run_target& t : targets_) {
    if (t.is_lost(r)) continue;
    const std::optional<housekeeping::removed_data> removed = co_await t.keeper.take_removal();
    if (removed && add_removal(r, *removed, faults_.all(), loop_.now())) data_was_removed_ = true;
  }
}

// A client that reaches a second server fails with an error such as "no such table". The sessions
// are still open, so a balancer that overflows sends the inspection there too.
task<bool> run_controller::blame_split(result& r) {
  if (!pool_started_ || !pool_.failure() || interrupts() > 0) co_return false;
  for (run_target& t : targets_) {
    co_await t.keeper.inspect_again(true);
    const housekeeping::cluster_log& log = t.keeper.cluster();
    if (!log.is_split()) continue;
    r.why = fmt::format("{}; a client failed with: {}", t.named(log.split_reason()), r.why);
    co_return true;
  }
  co_return false;
}

task<void> run_controller::clean_up(run_target& t, result& r) {
  co_await t.keeper.finish();
  if (!t.began_preparing) co_return;
  duration within =
      t.may_have_created ? wipe_timeout(job_) : std::min(job_.command_timeout, farewell_within);
  // A lost server is asked once more, in case it is back, but not waited for.
  if (t.is_lost(r) || !t.proxy_trouble().empty()) within = job_.command_timeout;
  const time_point by = loop_.now() + within;
  std::string wrong;
  try {
    co_await calls_.wait_for(t.data.wipe(loop_, by), by, "wipe");
  } catch (const std::exception& e) {
    wrong = e.what();
  }
  if (!t.may_have_created) co_return;
  if (t.is_temporary) {
    // There is no shared server to clean, and the run's ending already reports a lost one.
    if (wrong.empty() || t.is_lost(r)) co_return;
    r.preflight.push_back(t.named(fmt::format("the run's data could not be removed: {}", wrong)));
    co_return;
  }
  report_leftovers(r, t.named(t.keeper.leftovers(wrong, t.url, {setup_.run_id, {}, job_.prefix})));
}

void run_controller::report_leftovers(result& r, const std::string& warning) {
  if (warning.empty()) return;
  leftovers_ += (leftovers_.empty() ? "" : "; ") + warning;
  if (r.how != ending::complete) {
    r.leftovers += "; " + warning;
    return;
  }
  r.preflight.push_back(warning);
  if (setup_.on_leftovers) setup_.on_leftovers(warning);
}

}  // namespace lockmark::run
