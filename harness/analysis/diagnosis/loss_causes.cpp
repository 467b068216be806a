#include "harness/analysis/diagnosis/loss_causes.hpp"

#include "harness/base/messages/catalog_safety.hpp"

namespace lockmark::run {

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

}  // namespace lockmark::run
