#include "studies/audit/audit.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/base/strings.hpp"
#include "harness/engine/housekeeping/housekeeper.hpp"
#include "harness/engine/housekeeping/limits.hpp"
#include "harness/engine/housekeeping/survey.hpp"
#include "studies/audit/case_list.hpp"
#include "studies/audit/conclusion.hpp"
#include "studies/audit/exploration.hpp"
#include "studies/audit/generated/families.hpp"
#include "studies/audit/stage/calibration.hpp"
#include "studies/audit/time_left.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t keys_per_audit = 3000;
constexpr std::uint32_t keys_per_search = 10'000;
constexpr std::string_view basic_case = "exclusion.two-processes";

std::string bypass_doubt(const subject& s) {
  std::string doubt =
      "the client does not use the addresses that lockmark gives it, so no fault reaches it";
  if (!s.hidden_servers.empty()) {
    doubt += "; map the addresses that the servers announce with the adapter's setup.nat";
  } else if (s.is_opaque) {
    doubt += "; connect only to setup.hosts, and turn off the library's discovery of other servers";
  }
  return doubt;
}

// The report must not suggest that lockmark knows more about the server than it does.
void add_unchecked(const subject& s, std::vector<std::string>& notes) {
  if (!s.is_opaque) return;
  notes.emplace_back(
      "lockmark does not know this server's protocol, so it treated each burst of bytes as a "
      "request; it did not check error replies, server restarts, failovers or leaks of stored "
      "data");
  if (s.can_expire() || s.has(feature::session_bound) || !s.false_grant.empty()) return;
  notes.emplace_back(
      "the adapter declares neither \"lease\" nor \"session-bound\", so a holder that dies may "
      "block its key for ever; expiry and takeover were not checked");
}

// A large case has three sessions with nine clients in all. Two more sessions cover the stall
// monitor and the sessions that are closing, and the stress case of a read-write lock needs
// another.
demand demand_of_lanes(const subject& s, std::uint32_t lanes) {
  constexpr std::uint64_t grants_per_audit = 5000;
  const std::uint32_t spare = s.has_reader() || s.has_writer() ? 3 : 2;
  demand load{.instances = 3 * lanes + spare,
              .clients = 3,
              .lease = s.lease,
              .session_timeout = s.session_timeout,
              .wait = s.lease,
              .longest_hold = s.lease,
              .max_grants = grants_per_audit,
              .connections = s.connections};
  // The stand-in is binding only for one connection per instance.
  if (s.is_external && !s.assumed.has(feature::session_timeout)) {
    load.instances *= load.clients;
    load.clients = 1;
  }
  return load;
}

// Returns the number of lanes, up to `wanted`, that a shared server has room for, and adds the
// warnings to the remarks of the prepared bench. Throws usage_error if even one lane is too many.
task<std::uint32_t> admit_lanes(bench& on, housekeeping::stand_in_maker stand_in,
                                std::uint32_t wanted) {
  const subject& s = on.about();
  std::string limit;
  for (std::uint32_t lanes = wanted;; lanes = lanes * 3 / 4) {
    const std::vector<finding> found = co_await housekeeping::check_limits(
        on.l(), on.direct(s.kind), stand_in, demand_of_lanes(s, lanes), patience);
    if (const auto fatal = std::ranges::find_if(found, &finding::fatal); fatal != found.end()) {
      if (lanes == 1) throw usage_error("the audit cannot run here: {}", fatal->sentence);
      if (limit.empty()) limit = fatal->sentence;
      continue;
    }
    if (lanes < wanted) {
      on.remark(fmt::format("--parallel was lowered from {} to {}, because with {}, {}", wanted,
                            lanes, wanted, limit));
    }
    for (const finding& f : found) {
      if (!f.unchecked) on.remark(f.sentence);
    }
    co_return lanes;
  }
}

class auditor {
 public:
  auditor(loop& l, const subject& s, const audit_plan& plan)
      : loop_(l),
        plan_(plan),
        began_(l.now()),
        lanes_(plan.lanes),
        bench_(l, s, plan.budget > 0s ? keys_per_search : keys_per_audit, std::max(lanes_, 12U)),
        monitor_(bench_),
        runner_(bench_, monitor_),
        keeper_(l, plan.make_admin ? plan.make_admin(l, bench_.run_names().run) : nullptr) {
    if (plan.on_progress) runner_.on_progress = [this] { report_progress(); };
    runner_.ends_audit = plan.ends_audit;
    runner_.on_attempt = [this](const case_entry& e, const attempt& done) {
      search_.add(e.which.id, done);
    };
    bench_.is_stopping = [this] {
      return !keeper_.stop_reason().empty() || !bench_.error().empty() || is_interrupted();
    };
  }

  task<void> run(audit_result& result) {
    std::exception_ptr failure;
    try {
      co_await prepare();
      co_await find_cases(result.doubt);
      if (!plan_.lists_only) co_await run_cases(result.doubt);
      co_await check_cluster(result);
    } catch (...) {
      failure = std::current_exception();
    }
    // Clients that were starting report the interrupt as an error.
    if (is_interrupted() && !plan_.lists_only) failure = nullptr;
    co_await bench_.close_sessions();
    co_await keeper_.finish();
    std::string leftovers;
    if (may_have_created_) leftovers = co_await clean_up();
    if (!bench_.error().empty()) failure = std::make_exception_ptr(no_server(bench_.error()));
    if (failure) housekeeping::rethrow_with(failure, leftovers);
    if (!leftovers.empty()) result.notes.push_back(leftovers);
    conclude(result);
  }

 private:
  const subject& about() const { return bench_.about(); }
  bool is_interrupted() const { return plan_.interrupts != nullptr && *plan_.interrupts > 0; }

  void report_progress() const {
    audit_progress progress = progress_of(runner_.entries(), lanes_, loop_.now());
    if (progress.left && cases_.includes_search())
      progress.left = std::max(*progress.left, began_ + plan_.budget - loop_.now());
    plan_.on_progress(progress);
  }

  task<void> prepare() {
    co_await keeper_.check_target(about().is_external);
    try {
      co_await bench_.prepare();
    } catch (const unanswered_change&) {
      may_have_created_ = true;
      throw;
    }
    may_have_created_ = true;
    if (!keeper_.has_server()) co_return;
    const std::uint32_t wanted = lanes_ == 0 ? audit_plan{}.lanes : lanes_;
    lanes_ = co_await admit_lanes(bench_, plan_.make_stand_in, wanted);
    bench_.set_lanes(lanes_);
    bench_.enforce_lanes();
    keeper_.start(loop_.now());
    co_await keeper_.first_round();
    if (!keeper_.stop_reason().empty()) throw usage_error(keeper_.stop_reason());
    for (const std::string& warning : {keeper_.marker_warning(), keeper_.quota_warning()}) {
      if (!warning.empty()) bench_.remark(warning);
    }
  }

  task<void> check_cluster(audit_result& result) {
    const std::optional<housekeeping::removed_data> removed = co_await keeper_.take_removal();
    if (removed) throw usage_error(text_of(removed->what));
    const auto has_failed = [](const case_entry& e) { return e.attempts.has_failed(); };
    const bool any_failed = std::ranges::any_of(runner_.entries(), has_failed);
    if (!bench_.is_stopping()) co_await keeper_.inspect_again(any_failed);
    for (const housekeeping::cluster_change& change : keeper_.cluster().take_changes()) {
      const auto after = std::chrono::round<std::chrono::seconds>(change.before - began_);
      result.notes.push_back(fmt::format("after {} s, {}{}", after.count(), text_of(change.what),
                                         any_failed ? ". This may explain failed cases" : ""));
    }
    if (keeper_.cluster().is_split()) result.doubt = "the target is not one cluster";
  }

  // Returns the warning about data that remains, if any.
  task<std::string> clean_up() {
    std::string error;
    try {
      co_await bench_.wipe();
    } catch (const std::runtime_error& e) {
      error = e.what();
    }
    const std::string target = config::parse_target(about().target)->redacted();
    co_return keeper_.leftovers(error, target, bench_.run_names());
  }

  task<void> calibrate(std::string& doubt) {
    doubt = co_await try_client(bench_);
    if (!doubt.empty()) {
      doubt.insert(0, "the client cannot acquire and release a lock without any fault: ");
      if (bench_.is_stopping()) doubt = "it was stopped before its first case";
      co_return;
    }
    // Most of a case is waiting, so the limit is the cost of the processes.
    if (lanes_ == 0) lanes_ = bench_.fastest_start() < 600ms ? 32 : 20;
    bench_.set_lanes(lanes_);
    if (about().bypasses_proxy) doubt = bypass_doubt(about());
    if (!about().false_grant.empty()) doubt = about().false_grant;
    co_await calibrate_tries(bench_);
    co_await calibrate_expiry(bench_);
    if (!bench_.error().empty()) throw no_server(bench_.error());
  }

  // With --fail-fast, these cases precede the recordings, which are slow if the lock is broken.
  task<void> run_opening_early(std::string& doubt) {
    for (const audit_case& c : scripted_cases(about())) {
      if (c.needs == isolation::opening && cases_.is_wanted(c.id)) runner_.add({c});
    }
    const auto show = std::exchange(runner_.on_progress, nullptr);  // the total is not known yet
    co_await run_opening(doubt);
    runner_.on_progress = show;
  }

  task<void> find_cases(std::string& doubt) {
    co_await calibrate(doubt);
    const bool works = doubt.empty() || about().bypasses_proxy;
    const bool grants_falsely = !about().false_grant.empty();
    const bool opens_early = works && plan_.ends_audit && !plan_.lists_only;
    if (opens_early) co_await run_opening_early(doubt);
    std::vector<case_entry> all = co_await cases_.find(works && !runner_.has_ended());
    for (case_entry& e : all) {
      if (opens_early && e.which.needs == isolation::opening) continue;
      // Every other case would only show the same defect again.
      if (grants_falsely && e.which.skip_reason.empty() && e.which.id != basic_case) {
        e.which.skip_reason = fmt::format("acquire does not lock anything (see {})", basic_case);
      } else if (!works && !grants_falsely) {
        e.which = {e.which.id, e.which.title, {}, e.which.skip_reason, {}, {}, doubt};
      }
      runner_.add(std::move(e));
    }
  }

  // A sequence may take 20 s, so none starts in the last 20 s of the budget.
  std::optional<case_entry> next_sequence() {
    if (loop_.now() + 20s >= began_ + plan_.budget) return std::nullopt;
    // An adapter may be unable to play one family, such as that with threads.
    for (int tries = 0; tries < 3; ++tries) {
      std::optional<case_entry> next = cases_.sequence_case(search_.next_id());
      if (next && next->can_run() && std::ranges::count(plan_.only, next->which.id) == 0)
        return next;
    }
    return std::nullopt;
  }

  task<void> run_cases(std::string& doubt) {
    if (std::ranges::none_of(runner_.entries(), &case_entry::can_run)) co_return;
    if (plan_.budget > 0s && !cases_.includes_search()) {
      bench_.remark("--budget had no effect; add --case 'generated.*' to search for that long");
    }
    if (!about().count_state && !about().in_process && !about().is_opaque &&
        cases_.is_wanted("leak.cycles")) {
      bench_.remark(
          "the leak cases counted only connections; use a local: server to count stored data as "
          "well");
    }
    co_await run_opening(doubt);
    co_await run_alone(isolation::basic, std::min(lanes_, 2U));
    if (about().count_state) co_await run_alone(isolation::first);
    const std::function<task<void>()> usual = [this] { return run_usual(); };
    co_await monitor_.watch_during(usual, true);
    co_await bench_.close_sessions();
    co_await run_alone(isolation::last);
  }

  bool has_two_holders(std::string_view id) const {
    return std::ranges::any_of(runner_.entries(), [id](const case_entry& e) {
      return e.which.id == id && e.attempts.is_confirmed() && e.attempts.failure().is_proof &&
             e.attempts.failure().rules.front() == name_of(rule::exclusion);
    });
  }

  // Cases run side by side on different keys, and share processes. If that cannot work, each of
  // them would show the same bug under another cause.
  task<void> run_opening(std::string& doubt) {
    co_await run_alone(isolation::opening);
    if (has_two_holders(basic_case)) {
      if (doubt.empty())
        doubt = "the lock does not keep a second client out, so the other cases were skipped";
      runner_.skip_rest(fmt::format("acquire does not lock anything (see {})", basic_case));
    } else if (has_two_holders("exclusion.one-process")) {
      bench_.calibrated().is_serial = bench_.calibrated().threads_collide = true;
    }
    if (runner_.has_confirmed(std::string(crossed_keys))) {
      doubt = "calls on different keys affect each other, so the other cases were skipped";
    }
  }

  // The monitor's client would disturb these cases, and would not survive a restart.
  task<void> run_alone(isolation which, std::uint32_t lanes = 1) {
    const std::function<task<void>()> work = [this, which, lanes] {
      return runner_.run(lanes, [which](const audit_case& c) { return c.needs == which; });
    };
    co_await monitor_.watch_during(work, false);
  }

  task<void> run_usual() {
    const std::function<bool(const audit_case&)> is_due = [this](const audit_case& c) {
      return c.needs < isolation::opening || (c.needs == isolation::first && !about().count_state);
    };
    std::function<std::optional<case_entry>()> more;
    if (cases_.includes_search()) more = [this] { return next_sequence(); };
    co_await runner_.run(lanes_, is_due, more);
    if (cases_.includes_search()) {
      bench_.remark(fmt::format(
          "the search saw {} patterns of requests and replies, and kept {} for mutation",
          search_.patterns_seen(), counted(search_.sequences_kept(), "sequence")));
    }
    co_await runner_.shrink_new_failures(plan_.budget > 0s ? 60s : 15s);
  }

  void conclude(audit_result& result) const {
    const subject& lock = about();
    result.lock = lock.client.label.empty()
                      ? std::string(lock.kind.name)
                      : fmt::format("{} [{}]", lock.kind.name, lock.client.label);
    result.client_label = lock.client.label;
    result.client = lock.client.version == "unknown" ? "" : lock.client.version;
    if (lock.options.contains("client")) result.client_file = lock.options.at("client");
    const bool is_known = !lock.is_external || !bench_.server().empty();
    result.features = is_known ? features_text(lock) : "unknown";
    result.features_are_assumed =
        is_known && lock.kind.takes_any_option && !lock.client.lists_features;
    result.lease = std::max(lock.lease, lock.own_lease);
    result.session_timeout = std::max(lock.session_timeout, lock.own_session_timeout);
    result.seed = plan_.seed;
    result.notes.insert(result.notes.end(), bench_.remarks().begin(), bench_.remarks().end());
    add_unchecked(lock, result.notes);
    if (lock.bypassed_later && result.doubt.empty()) result.doubt = bypass_doubt(lock);
    if (!keeper_.stop_reason().empty()) result.notes.push_back(keeper_.stop_reason());
    if (plan_.lists_only) return list_entries(result);
    conclude_cases(runner_.entries(), result);
    doubt_stray_errors(result);
    if (is_interrupted()) {
      result.is_complete = false;
      const auto left = std::ranges::count(runner_.entries(), false, &case_entry::is_done);
      result.doubt = "it was interrupted and is unfinished";
      if (left > 0)
        result.doubt += ", with " + counted(static_cast<std::uint64_t>(left), "case") + " left";
    }
    for (case_result& c : result.cases) {
      if (c.shown.finding == reason_against_takeover(lock)) c.shown.unmet_premise = premise::expiry;
    }
  }

  // An error that no case has shown has no trace and no id, but the audit must not pass.
  void doubt_stray_errors(audit_result& result) const {
    for (const auto& [cause, finding] : bench_.stray_errors) {
      const auto has_shown = [&cause](const case_entry& e) {
        return e.attempts.errors().contains(cause) ||
               std::ranges::contains(e.attempts.failure().clues, cause);
      };
      if (std::ranges::any_of(runner_.entries(), has_shown)) continue;
      const std::string text = "outside the cases, " + finding + "; see adapter.log";
      if (result.doubt.empty()) {
        result.doubt = text;
      } else {
        result.notes.push_back(text);
      }
    }
  }

  void list_entries(audit_result& result) const {
    for (const case_entry& e : runner_.entries()) {
      result.cases.push_back({e.which.id, e.which.title, {verdict::skip, e.which.skip_reason}});
    }
  }

  loop& loop_;
  const audit_plan& plan_;
  time_point began_;
  std::uint32_t lanes_;
  bench bench_;
  stall_monitor monitor_;
  case_runner runner_;
  housekeeping::housekeeper keeper_;
  bool may_have_created_ = false;  // data on the servers
  case_list cases_{bench_, plan_};
  guided_search search_;
};

}  // namespace

audit_result run_audit(const subject& s, const audit_plan& plan) {
  const real_clock clock;
  loop l{clock};
  const time_point began = l.now();
  audit_result result;
  auditor the_audit(l, s, plan);
  run_to_end(l, the_audit.run(result));
  result.took = l.now() - began;
  return result;
}

std::vector<audit_case> all_cases(const subject& s) {
  std::vector<audit_case> all = scripted_cases(s);
  for (const phase in : all_phases) {
    all.append_range(exploration_cases(s, in, {}, {verdict::skip, reason_to_skip(s, in)}));
  }
  all.push_back({"generated.N", "a generated sequence of three clients, with up to two faults"});
  all.push_back({"generated.fault.N", "a generated fault, and what the clients do next"});
  all.push_back({"generated.threads.N", "generated calls by many threads of one process"});
  all.push_back({"generated.boundary.N", "a generated sequence with tries and boundary waits"});
  return all;
}

attempt attempt_once(const subject& s, const audit_case& which) {
  const real_clock real;
  simulated_clock simulated;
  const auto l = s.in_process ? std::make_unique<loop>(simulated) : std::make_unique<loop>(real);
  attempt result;
  subject played = s;
  played.is_simulated = s.in_process;
  run_to_end(*l, attempt_on_own_run(*l, played, which.play, result));
  return result;
}

}  // namespace lockmark::audit
