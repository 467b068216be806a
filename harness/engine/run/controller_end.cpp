// The end of a run: the server's counts, the sessions, the wiping, and the conclusions.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/analysis/diagnosis/freezes.hpp"
#include "harness/analysis/diagnosis/progress_rules.hpp"
#include "harness/analysis/diagnosis/shortfalls.hpp"
#include "harness/analysis/diagnosis/writes.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/base/messages/catalog_validity.hpp"
#include "harness/base/stats/littles_law.hpp"
#include "harness/engine/housekeeping/survey.hpp"
#include "harness/engine/load/batching.hpp"
#include "harness/engine/run/cluster_events.hpp"
#include "harness/engine/run/controller.hpp"
#include "harness/engine/run/final_probe.hpp"
#include "harness/measure/logged_errors.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

// Time for a session to close its connections.
constexpr duration closing_within = 5s;

// See mark_late(). Unset: the counter is always complete.
std::optional<duration> delay_of(const std::string& counter, const server_counters& reading) {
  const auto mark = reading.find(std::string(late_prefix) + counter);
  if (mark == reading.end()) return std::nullopt;
  return std::chrono::milliseconds{mark->second};
}

// The options that the lock really got.
config::job with_presets(config::job j, const lock_kind& lock) {
  for (const lock_option& o : lock.options) {
    j.options.emplace(std::string{o.name}, std::string{o.preset});
  }
  return j;
}

// Attempts that never left the backlog have no events. They are the newest ones, so they belong to
// the last stage that began any and to the stages after it, in proportion to what those lack.
void count_backlog(stage_meter& meter, const result& r) {
  const std::vector<stage_result> stages = meter.results(duration{r.window_ns});
  auto unseen = static_cast<double>(r.attempts());
  for (const stage_result& s : stages) unseen -= static_cast<double>(s.attempts);
  unseen = std::min(unseen, static_cast<double>(r.totals.counts[counter::in_flight_at_end]));

  std::vector<std::pair<duration, double>> lacking_at;
  double lacking = 0;
  for (const stage_result& s : stages) {
    const config::load_stage& load = s.offered;
    const double offered = (load.from_per_s + load.to_per_s) / 2 * to_seconds(load.length);
    if (offered <= 0) continue;
    if (s.attempts > 0) {
      lacking_at.clear();
      lacking = 0;
    }
    const double seen = static_cast<double>(s.attempts) + static_cast<double>(s.dropped);
    lacking_at.emplace_back(load.start + load.length - 1ns, std::max(1.0, offered - seen));
    lacking += lacking_at.back().second;
  }
  for (const auto& [end, its_lack] : lacking_at) {
    const std::int64_t count = std::llround(unseen * its_lack / lacking);
    if (count > 0) meter.see({.due_ns = end.count(), .count = count});
    unseen -= static_cast<double>(count);
    lacking -= its_lack;
  }
}

// The controller notices the end of a burst only some time later, which is no part of the window.
void end_with_burst(result& r) {
  const bool lost_some_on_purpose = !r.job.faults.empty() && r.absent_share > 0;
  if (r.attempts() < r.job.burst && !lost_some_on_purpose) {
    return r.shortfalls.push_back(msg<"burst_unfinished">(r.attempts(), r.job.burst));
  }
  findings& found = r.found;
  if (found.coverage.is_partial() || found.last_end_ns <= r.window_start_ns) return;
  r.window_ns = std::min(r.window_ns, found.last_end_ns - r.window_start_ns);
  found.longest_gap_ns = 0;
  for (gap& g : found.gaps) {
    g.length_ns = std::clamp<std::int64_t>(found.last_end_ns - g.began_ns, 0, g.length_ns);
    if (g.length_ns <= found.longest_gap_ns) continue;
    found.longest_gap_ns = g.length_ns;
    found.gap_began_ns = g.began_ns;
  }
}

}  // namespace

// After the last client and before the sessions close, so that it covers exactly the load. If the
// server is gone by now, only its own counts are lost.
task<void> run_controller::count_on_server(result& r) {
  r.grants_in_all = static_cast<std::uint64_t>(collector_->sum(&gauges::granted));
  if (setup_.external && (r.how == ending::server_lost || !pool_.all_quiet())) {
    co_await ask_lost_server(r);
  }
  if (!pool_.all_quiet()) co_return;
  for (const pool_member* w : pool_.members()) r.sent += w->sent();
  if (r.how == ending::server_lost || !ways_lost().empty()) co_return;
  const std::uint64_t rounds = lock_keeper().counted_rounds();
  try {
    co_await ask_server(r, loop_.now() + cleaning_within);
    co_await discount_housekeeping(r, rounds);
  } catch (const no_server& gone) {
    r.end_as(ending::server_lost, fmt::format("after the load, {}", gone.what()));
  } catch (const std::exception& e) {
    r.end_as(ending::failed, fmt::format("after the load, {}", e.what()));
  }
}

// An external client that hangs looks like a server that does not reply.
task<void> run_controller::ask_lost_server(result& r) {
  try {
    const server_counters now = co_await read_counters(2s);
    if (!now.empty()) r.server_replied = true;
    resources_.see(now);
  } catch (const std::exception&) {
    r.server_replied = false;
  }
}

task<void> run_controller::ask_server(result& r, time_point deadline) {
  const server_counters after =
      co_await calls_.wait_for(setup_.behind.counters(loop_, deadline), deadline, "counters");
  r.server = grown(server_before_, after);
  std::erase_if(r.server,
                [&](const auto& count) { return delay_of(count.first, after).has_value(); });
  connections_after_load_ = found_in(after, "now.connections");
  if (!after.empty()) r.server_replied = true;
  resources_.see(after);
  r.server_counted_s = to_seconds(loop_.now() - went_);
  for (const auto& [name, sum] : watch_->sampled_waits()) r.server[name] = sum;
  r.server_did = take_report(r.server);
  if (!setup_.lock.has.has(feature::optimistic) || job_.writes()) co_return;
  const auto totals =
      co_await calls_.wait_for(setup_.behind.commits(loop_, deadline), deadline, "commits");
  std::vector<std::uint64_t> commits = totals;
  for (std::size_t i = 0; i < std::min(commits.size(), commits_before_.size()); ++i) {
    commits[i] -= std::min(commits[i], commits_before_[i]);
  }
  commits_before_ = totals;
  // The server has also counted the commits on keys that were dropped from the check.
  history_checker& history = collector_->history();
  if (setup_.keys.is_large()) {
    if (history.sample().is_whole()) history.updates().server_counted_in_total(commits.at(0));
    co_return;
  }
  for (std::uint32_t key = 0; key < commits.size(); ++key) {
    if (history.sample().keeps(key)) history.updates().server_counted(key, commits[key]);
  }
}

// The server also counts the housekeeper's requests. Their number depends on the backend and its
// topology, so it is measured, unless the load makes it negligible.
task<void> run_controller::discount_housekeeping(result& r, std::uint64_t rounds) {
  constexpr std::uint64_t negligible_from = 10'000;  // commands of the load for each round
  const auto commands = r.server.find("commands");
  if (commands == r.server.end() || commands->second >= rounds * negligible_from) co_return;
  if (r.how != ending::complete) co_return;
  const std::function<task<server_counters>()> read = [this] { return read_counters(2s); };
  try {
    if (!overhead_) overhead_ = co_await lock_keeper().measure_overhead(read);
  } catch (const no_server&) {
    co_return;  // the measurement is complete, and its counts are only slightly too high
  }
  subtract_overhead(r.server, *overhead_, rounds, 1 + watch_->readings());
}

task<void> run_controller::count_stock(result& r) {
  run_target& rows = targets_.back();
  const time_point by =
      loop_.now() + (rows.is_lost(r) ? job_.command_timeout : cleaning_within + creating_within);
  try {
    const stock_totals all =
        co_await calls_.wait_for(rows.data.count_stock(loop_, by), by, "count_stock");
    const stock_totals before = std::exchange(stock_before_, all);
    r.rows.counted = {all.commits - std::min(all.commits, before.commits),
                      all.sold - std::min(all.sold, before.sold), all.oversold, all.failed_over};
  } catch (const std::exception& e) {
    r.end_as(ending::failed,
             rows.named(fmt::format("the rows could not be counted after the load: {}", e.what())));
  }
}

// After the server's counters were read, and before the load's sessions close.
task<void> run_controller::check_progress(result& r) {
  std::vector<check::suspect_key>& suspects = r.found.suspects;
  for (const fault_finding& f : r.faults) {
    for (const std::uint32_t key : f.unasked_keys) {
      if (std::ranges::count(suspects, key, &check::suspect_key::key) > 0) continue;
      suspects.push_back({.key = key, .since_ns = r.found.last_end_ns, .abandoned = true});
    }
  }
  if (suspects.empty()) co_return;
  const bool agent_lost = std::ranges::any_of(r.hosts, &load_host::lost);
  if (r.how != ending::complete || agent_lost) {
    const char* const why = agent_lost ? "a lost agent may hold it" : "the run ended early";
    r.progress = judge_without_probe(r, setup_.lock, false, why);
    co_return;
  }
  const time_point began = loop_.now();
  auto probe = probe_suspects(loop_, setup_, r, [this, began] {
    pool_.fetch();
    watch_->look(phase::probing, to_seconds(loop_.now() - began), 0);
  });
  const time_point by = began + 2 * (max_probe_wait + job_.command_timeout);
  try {
    r.progress = co_await calls_.wait_for(std::move(probe), by, "final probe");
  } catch (const std::exception& e) {
    r.end_as(ending::failed, e.what());
  }
  if (interrupts() > 0 && r.progress.state() == progress_state::unconfirmed) {
    r.end_as(ending::interrupted, "interrupted while probing for a stuck lock");
  }
}

task<void> run_controller::close(result& r) {
  if (r.how == ending::server_lost) lock_keeper().stop();
  co_await faults_.join();
  co_await watch_->end();
  // If nothing was begun, cleaning up is not worth showing.
  if (pool_started_) {
    watch_->look(phase::cleaning, 0, 0);
    co_await end_workers(r);
    co_await complete_counts(r);
  }
  // The lock comes last, because its marker also covers rows on its target.
  for (auto t = targets_.rbegin(); t != targets_.rend(); ++t) co_await clean_up(*t, r);
}

// False if the server has closed no connection within a second, as behind a proxy that keeps them.
// Other clients may have connected since the load began, so the count need not return to its start.
task<bool> run_controller::wait_for_disconnects() {
  std::uint64_t open = connections_after_load_;
  for (const time_point give_up_at = loop_.now() + 1s; loop_.now() < give_up_at;) {
    const server_counters now = co_await read_counters(2s);
    if (now.contains("now.connections")) open = now.at("now.connections");
    if (open < connections_after_load_ && open <= connections_before_load_) break;
    co_await loop_.sleep_for(50ms);
  }
  co_return open < connections_after_load_;
}

// Adds the late counters. Blocks have none, because their sessions stay open between them.
task<void> run_controller::complete_counts(result& r) {
  std::optional<duration> delay;
  for (const auto& count : server_before_)
    delay = std::max(delay, delay_of(count.first, server_before_));
  if (!delay || connections_after_load_ == 0 || blocks_.finish) co_return;
  server_counters late;
  try {
    const bool have_closed = co_await wait_for_disconnects();
    if (!have_closed) co_return;
    co_await loop_.sleep_for(*delay);
    const server_counters now = co_await read_counters(2s);
    late = grown(server_before_, now);
  } catch (const std::exception&) {
    co_return;  // only these counts are lost
  }
  std::erase_if(late, [this](const auto& count) { return !delay_of(count.first, server_before_); });
  if (const server_report left = take_report(late); !left.item_unit.empty()) {
    r.server_did.item_unit = left.item_unit;
    r.server_did.items = left.items;
  }
  r.server.merge(late);
}

task<void> run_controller::end_workers(result& r) {
  pool_.stop();
  pool_.hurry();
  pool_.close();
  // Clients already given up on will not end any sooner now; the other sessions close.
  const duration more = pool_.all_quiet() ? calls_.patience() : duration::zero();
  pool_ended_ = co_await pool_.join(loop_, closing_within + more);
  if (!pool_ended_) r.end_as(ending::failed, calls_.sentence("close"));
  if (const std::string why = load_failure(); !why.empty()) r.end_as(ending::failed, why);
}

// Everything else has ended by now, and all measurements are in the result.
task<void> run_controller::end_the_stuck(result& r) {
  const bool all_ended = pool_ended_ && !calls_.any_left();
  if (!all_ended) on_stuck_(r, r.full_why().empty() ? calls_.sentence("wipe") : r.full_why());
  co_await calls_.join();
  if (!pool_ended_) pool_ended_ = co_await pool_.join(loop_, duration::max());
}

// A worker reports the unchecked keys that need cleaning up only at the end of each interval.
void run_controller::warn_of_unknown_keys(result& r) {
  const bool reports_late = r.found.coverage.is_partial() || runs_in_batches(job_, r.server_is);
  if (!reports_late || r.absent_share <= 0) return;
  if (!setup_.keys.is_large() || !setup_.make_admin) return;
  r.preflight.push_back(
      housekeeping::leftovers_warning("the last keys of a lost participant are unknown",
                                      setup_.target, {setup_.run_id, {}, job_.prefix}));
}

void run_controller::draw_conclusions(result& r) {
  mark_faults(r);
  // A run that ended early has its reason already.
  const bool was_cut =
      r.how != ending::complete || (setup_.seen_enough != nullptr && setup_.seen_enough->load());
  if (!was_cut) r.shortfalls.append_range(faults_.missed());
  if (!faults_.failure().empty()) r.end_as(ending::failed, faults_.failure());
  collector_->fill(r);
  if (!job_.stages.empty()) count_backlog(stages_, r);
  r.stages = stages_.results(duration{r.window_ns});
  // Redacting also merges the texts that have become equal.
  const auto prepare_texts = [this](error_counts& errors) {
    for (error_counts::entry& e : errors.texts) e.text = with_server_addresses(std::move(e.text));
    errors.redact(setup_.secrets);
  };
  prepare_texts(r.totals.errors);
  prepare_texts(r.totals.writes.conflicts);
  for (trouble& t : r.troubles) prepare_texts(t.errors);
  for (auto& [start, visit] : r.totals.visits) visit.server = with_server_addresses(visit.server);
  for (const auto& [address, node] : std::exchange(r.totals.nodes, {}))
    r.totals.nodes[with_server_addresses(address)].merge(node);
  r.resources = resources_.result();
  r.logged_errors = errors_in_log(read_log(setup_.client_log, logged_before_), r.totals.errors);
  if (!own_trouble().empty()) r.end_as(ending::failed, own_trouble());
  r.faults = judge_faults(faults_.all(), r.found, with_presets(job_, setup_.lock), setup_.lock.has,
                          window_, r.server_is);
  if (r.faults.size() < faults_.all().size()) {
    r.shortfalls.push_back(msg<"fault_unchecked">(faults_.all()[r.faults.size()].kind));
  }
  if (pool_.guard() != nullptr) r.found.guard = pool_.guard()->counts();
  if (guard_replay_) r.found.guard = guard_replay_->counts();
  pool_.tell(r);
  judge_writes(r);
  if (job_.burst > 0 && !was_cut) end_with_burst(r);
  warn_of_unknown_keys(r);
  check_locks_were_held(r);
  judge_freezes(r, faults_.all());
  if (!job_.has_timeline() && setup_.pacer == nullptr) r.steady = stability_of(r.timeline);
  const auto little =
      stats::check_littles_law(collector_->in_flight_samples(), r.found.clients_in_flight);
  // Samples that are skipped while the host is busy would miss the bursts of a timeline. With
  // batches, the gauge is derived from the timestamps, so it cannot check them.
  r.self.littles_law_fails = little.checked && little.failed && !job_.has_timeline() &&
                             !runs_in_batches(job_, r.server_is);
  r.self.littles_law_difference = little.relative_difference;
}

}  // namespace lockmark::run
