#include "harness/analysis/diagnosis/writes.hpp"

#include "harness/analysis/diagnosis/wait_analysis.hpp"
#include "harness/analysis/sections.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

struct stock_audit {
  std::uint64_t overwritten = 0;
  std::uint64_t overwritten_in_doubt = 0;  // not among those, because no client relied on them
  std::uint64_t unreported = 0;            // by participants that died
  std::uint64_t missing = 0;               // acknowledged but gone; commits in doubt may hide more
  std::uint64_t unexplained = 0;           // in the database, but neither acknowledged nor in doubt
  std::uint64_t oversold = 0;

  explicit stock_audit(const result& r) {
    if (!r.rows.counted) return;
    const auto excess = [](std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); };
    const stock_totals& rows = *r.rows.counted;
    const write_totals& told = r.totals.writes;
    overwritten = excess(rows.commits, rows.sold);
    missing = excess(told.acknowledged_rows, rows.commits);
    // A commit can end after its client has timed out or died, and so after the release.
    const std::uint64_t in_doubt =
        told.doubtful_rows + (r.found.orphaned * config::most_keys_per_attempt(r.job));
    overwritten_in_doubt =
        std::min({overwritten, in_doubt, excess(rows.commits, told.acknowledged_rows)});
    overwritten -= overwritten_in_doubt;
    oversold = excess(rows.oversold, overwritten_in_doubt);
    if (r.job.stock > 0 && told.acknowledged_rows / r.job.key_count() >= r.job.stock)
      oversold = std::max(oversold, told.acknowledged_rows - (r.job.stock * r.job.key_count()));
    const std::uint64_t unknown = excess(rows.commits, told.acknowledged_rows + told.doubtful_rows);
    unreported = r.absent_share > 0 ? unknown : 0;
    unexplained =
        excess(rows.sold, rows.commits) + (r.how == ending::complete ? unknown - unreported : 0);
  }

  std::uint64_t lost() const { return overwritten + missing; }
};

struct loss_cause {
  std::string name;  // in run.json
  message clause;
};

// Each cause needs evidence from the run's history (check/overwrites.hpp) or from the server.
// `has_missing`: the database lacks commits that it acknowledged.
std::vector<loss_cause> loss_causes(const result& r, bool has_overwritten, bool has_missing) {
  std::vector<loss_cause> causes;
  const bool failed_over = r.rows.counted && r.rows.counted->failed_over;
  if (has_missing && failed_over) causes.emplace_back("failover", msg<"loss_failover">());
  if (!has_overwritten) return causes;
  const check::overwrite_counts& seen = r.found.overwrites;
  const bool releases_early = r.job.write == config::write_mode::early_release;
  // The clocks of several hosts may swap a grant and the commit or release next to it.
  const bool has_one_clock = r.hosts.empty();
  const bool is_unprotected = r.rows.place == row_place::only_rows && r.promises == safety::none;
  if (is_unprotected && r.job.clients_in_all() > 1 && !r.job.has_private_keys())
    causes.emplace_back("no_lock", msg<"loss_no_lock">());
  if (seen.ended_lease > 0) causes.emplace_back("ended_lease", msg<"loss_ended_lease">());
  if (seen.two_holders > 0 && (has_one_clock || r.found.certain_violations > 0))
    causes.emplace_back("two_holders", msg<"loss_two_holders">());
  if (seen.early_release > 0 && releases_early)
    causes.emplace_back("early_release", msg<"loss_early_release">());
  // A read is also lower than an acknowledged commit if a second holder or a failover has set the
  // row back. A commit in doubt can hide either.
  const bool has_doubts = r.totals.writes.doubtful_rows + r.found.orphaned > 0;
  const bool may_be_set_back = seen.ended_lease + seen.two_holders > 0 || has_missing ||
                               (has_doubts && (seen.overlaps > 0 || failed_over));
  if (seen.stale_read > 0 && !may_be_set_back && (has_one_clock || !releases_early))
    causes.emplace_back("stale_read", msg<"loss_stale_read">());
  return causes;
}

// What kept the job from losing updates. REQUIRES: the rows were counted, and none was lost.
std::optional<message> protection_of(const result& r) {
  const write_totals& writes = r.totals.writes;
  const bool releases_early =
      r.job.write == config::write_mode::early_release && r.rows.place == row_place::second_target;
  const bool is_exposed = r.found.overwrites.exposed > 0;
  const bool has_no_lock = r.lock_has.has(feature::optimistic);
  const bool has_two_holders = r.found.certain_violations > 0;
  if (!r.rows.is_control && r.job.write != config::write_mode::early_release && !has_two_holders)
    return std::nullopt;
  // Rejections that the server did not report as errors are those of the fence.
  if (r.job.write == config::write_mode::fenced && writes.conflicts.texts.empty() &&
      writes.endings[write_ending::rejected] > 0) {
    return msg<"protected_by_fence">();
  }
  // A serializable server also rejects transactions that have no row in common.
  const bool has_raced = has_no_lock
                             ? r.found.chances > 0
                             : is_exposed || has_two_holders || r.found.overwrites.overlaps > 0;
  if (!writes.conflicts.texts.empty() && has_raced) {
    const error_counts::entry& most = writes.conflicts.texts.front();
    return msg<"protected_by_server">(most.count, most.text);
  }
  const bool has_one_connection = r.job.instances == 1 && r.job.connections.is_pool() &&
                                  r.job.connections.connections_for(2) == 1;
  if (has_one_connection && is_exposed) return msg<"protected_by_pool">();
  const auto reads =
      std::ranges::find(r.rows.server, session_fact::reads, &description::value_type::first);
  if (releases_early && is_exposed && reads != r.rows.server.end() && !has_two_holders) {
    return reads->second == "wait" ? msg<"protected_by_waiting_reads">()
                                   : msg<"protected_by_dirty_reads">();
  }
  if (releases_early || has_no_lock || is_exposed || r.found.transfers == 0 || r.violations() > 0)
    return std::nullopt;
  return msg<"protected_by_lock">();
}

message count_losses(const stock_audit& audit) {
  const std::uint64_t lost = audit.lost();
  if (audit.missing > 0) return msg<"writes_missing">(lost, audit.missing);
  if (audit.oversold > 0) return msg<"writes_oversold">(audit.oversold, lost);
  if (audit.lost() == 1) return msg<"writes_lost_one">();
  return msg<"writes_lost">(lost);
}

message describe_losses(const stock_audit& audit, const std::vector<loss_cause>& causes) {
  message losses = count_losses(audit);
  const bool is_plain = audit.lost() > 1 && audit.missing + audit.oversold == 0;
  if (is_plain && causes.size() == 1 && causes.front().name == "early_release")
    return msg<"writes_lost_early">(audit.lost());
  for (const loss_cause& cause : causes) losses.add_cause(cause.clause);
  return losses;
}

// Whether a queue built up that chance and the length of one operation do not explain. With enough
// clients, the lock can keep up with the arrivals while the database does not.
bool commits_fell_behind(const result& r) {
  const write_totals& w = r.totals.writes;
  if (!w.operation || r.window_ns <= 0 || !r.job.arrives_by_rate() || r.paced ||
      !r.job.faults.empty())
    return false;
  const auto due = static_cast<double>(w.endings[write_ending::committed]);
  const double usual_ns = r.totals[series::hold].mean_ns() - (w.calls ? w.calls->mean_ns() : 0) +
                          static_cast<double>(w.operation->min_ns());
  const double in_progress = due * std::max(0.0, usual_ns) / static_cast<double>(r.window_ns);
  return due - static_cast<double>(w.commits) > in_progress + (3 * std::sqrt(due));
}

stored::latencies operation_quantiles(const result& r) {
  write_totals w = r.totals.writes;
  w.failed.merge(r.totals.failed_response.times);
  const auto failed = r.responses().censored + static_cast<std::int64_t>(w.endings.unsuccessful());
  return over_all_attempts({w.operation_times(), failed, &w.failed}, {}, r.job.seed,
                           r.totals.longest_uncounted);
}

}  // namespace

void judge_writes(result& r) {
  const stock_audit audit(r);
  r.totals.writes.commits += static_cast<std::uint64_t>(static_cast<double>(audit.unreported) /
                                                        config::mean_keys_per_attempt(r.job));
  r.found.lost_updates += r.rows.is_control ? audit.missing : audit.lost();
  if (audit.unexplained > 0) r.shortfalls.push_back(msg<"writes_unexplained">(audit.unexplained));
}

std::optional<message> why_writes_untested(const result& r) {
  if (!r.job.writes()) return std::nullopt;
  if (!r.rows.counted) return msg<"untested_uncounted">();
  if (r.rows.counted->commits == 0) return msg<"untested_no_commit">();
  if (r.rows.is_control) return msg<"untested_control">();
  return std::nullopt;
}

double selling_time_s(const result& r) {
  const write_totals& w = r.totals.writes;
  if (w.endings[write_ending::sold_out] == 0 || w.last_commit_ns == 0) return r.window_s();
  return to_seconds(duration{w.last_commit_ns - r.window_start_ns});
}

std::optional<cause> find_sell_out(const result& r) {
  if (r.job.burst > 0 ||
      is_most(r.attempts() - r.totals.writes.endings[write_ending::sold_out], r.attempts()))
    return std::nullopt;
  return cause{cause_kind::none, msg<"bottleneck_sold_out">(), resource::keys};
}

std::optional<cause> find_hot_row(const result& r) {
  if (r.rows.place != row_place::only_rows || r.found.waits.contended > 0 ||
      r.totals[series::service].empty())
    return std::nullopt;
  const auto queued_ns = [&r](series s) {
    return r.totals[s].mean_ns() - static_cast<double>(r.totals[s].min_ns());
  };
  // By Little's law, this many updates of one row were queuing on average.
  const double queue =
      busiest_key_share(r, std::max(queued_ns(series::service), queued_ns(series::release)));
  if (queue <= 1 || r.job.has_private_keys()) return std::nullopt;
  return key_cause(msg<"bottleneck_hot_row">(arg::number(queue)));
}

std::optional<cause> find_slow_writes(const result& r, double busy_ns) {
  const write_totals& w = r.totals.writes;
  if (!w.calls) return std::nullopt;
  // A commit after the release is not part of the time under the lock.
  if (w.operation)
    busy_ns = std::max(
        busy_ns, static_cast<double>(w.operation->sum_ns() - r.totals[series::queue_lag].sum_ns()));
  const auto ns = static_cast<double>(w.calls->sum_ns());
  const auto pool_ns = static_cast<double>(w.pool_wait_ns);
  if (ns < notable_queue_share * busy_ns) return std::nullopt;
  const auto share = [busy_ns](double part) { return arg::share(std::min(1.0, part / busy_ns)); };
  if (is_most(pool_ns, ns))
    return cause{cause_kind::pool, msg<"bottleneck_write_pool">(share(pool_ns)), resource::pool,
                 ns};
  return cause{cause_kind::server, msg<"bottleneck_write">(share(ns), arg::ns(w.calls->mean_ns())),
               resource::server, ns};
}

stored::writes_section writes_section(const result& r) {
  const write_totals& w = r.totals.writes;
  const stock_audit audit(r);
  const auto causes = loss_causes(r, audit.overwritten > 0, audit.missing > 0);
  stored::writes_section s;
  s.mode = config::text_form<config::write_mode>::print(r.job.write);
  s.target = r.rows.target;
  s.has_lock = r.rows.place != row_place::only_rows;
  s.control = r.rows.is_control;
  s.stock = r.job.stock;
  std::size_t next = 0;
  stored::for_each_field(s.counts,
                         [&](std::string_view, auto& n) { n = w.endings.counts.at(next++); });
  s.fell_behind = commits_fell_behind(r);
  s.selling_s = selling_time_s(r);
  if (const bool hides_retries = r.client && w.retries == 0; !hides_retries)
    s.retries_per_attempt = ratio(w.retries, r.attempts() - w.endings[write_ending::sold_out]);
  if (w.calls && !r.lock_has.has(feature::optimistic)) {
    s.write_p50_ns = exact_time(w.calls->value_at_quantile(0.5));
    s.pool_wait_mean_ns = exact_time(w.pool_wait_ns / w.calls->count());
  }
  s.operation = operation_quantiles(r);
  s.acknowledged_updates = w.acknowledged_rows;
  s.doubtful_updates = w.doubtful_rows;
  if (r.rows.counted) {
    s.stored_updates = r.rows.counted->commits;
    s.lost_updates = audit.lost();
    s.overwritten_in_doubt = audit.overwritten_in_doubt;
    if (r.job.stock > 0) s.oversold = audit.oversold;
    if (r.rows.counted->commits > 0 && audit.lost() == 0) s.protection = protection_of(r);
  }
  if (audit.lost() > 0) s.message = describe_losses(audit, causes);
  s.causes = distinct(causes, &loss_cause::name);
  s.conflicts = counted_texts(w.conflicts);
  s.server = r.rows.server;
  return s;
}

}  // namespace lockmark::run
