#include "harness/audit/audit.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "harness/audit/exploration.hpp"
#include "harness/audit/stall_monitor.hpp"
#include "harness/audit/tally.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/housekeeping/housekeeper.hpp"
#include "harness/housekeeping/survey.hpp"

namespace lockmark::audit {
namespace {

constexpr std::uint32_t keys_per_audit = 3000;
constexpr std::uint32_t keys_per_case = 48;

task<void> attempt_on_own_run(loop& l, subject s, stage::script play, attempt& result) {
  bench own(l, std::move(s), keys_per_case, 1);
  co_await own.prepare();
  std::exception_ptr failure;
  try {
    stage on(own);
    result = co_await on.play(std::move(play));
  } catch (...) {
    failure = std::current_exception();
  }
  co_await own.close_sessions();
  if (failure) std::rethrow_exception(failure);
  const auto left = co_await own.wipe();
  if (!left.empty()) result = {verdict::fail, "left on the server: " + joined(left)};
}

// Also finds out whether a waiting client blocks the other clients of its process.
task<void> try_client(stage& s) {
  const party holder = co_await s.join_rival();
  co_await holder.take();
  if (!s.about().is_external) co_return;
  constexpr duration wait = std::chrono::seconds{1};
  const party waiter = co_await s.join({.clients = 2});
  const party neighbor = waiter.other_client(1);
  const call_ptr waiting = waiter.start(operation::acquire, wait, s.about().tolerance);
  const call_ptr other = neighbor.start(operation::acquire, wait, s.about().tolerance, 2);
  const bool has_returned = co_await neighbor.finish(other, wait + s.about().tolerance);
  const bool has_waited = !waiting->is_running() && waiting->ended - waiting->began > wait / 2;
  if (!has_returned || (has_waited && other->ended >= waiting->ended)) s.run().treat_as_serial();
}

// PHASE.FAULT.N stands for every number.
bool is_selected(const std::string& glob, const std::string& id) {
  if (matches_glob(glob, id)) return true;
  for (int n = 1; id.ends_with(".N") && n <= 99; ++n) {
    if (matches_glob(glob, fmt::format("{}{}", id.substr(0, id.size() - 1), n))) return true;
  }
  return false;
}

class auditor {
 public:
  auditor(loop& l, const subject& s, const audit_plan& plan)
      : loop_(l),
        plan_(plan),
        bench_(l, s, keys_per_audit, plan.lanes),
        monitor_(bench_),
        keeper_(l, plan.make_admin ? plan.make_admin(l, bench_.run_names().run) : nullptr),
        has_work_(l) {}

  task<void> run(audit_result& result) {
    co_await bench_.prepare();
    keeper_.start(loop_.now());
    scope watching{loop_};
    std::exception_ptr failure;
    try {
      co_await check_client();
      watching.spawn(monitor_.watch());
      co_await find_cases();
      if (!plan_.lists_only) co_await run_cases(isolation::none);
    } catch (...) {
      failure = std::current_exception();
    }
    monitor_.stop();
    co_await watching.join();
    co_await bench_.close_sessions();
    is_monitored_ = false;
    if (!failure && !plan_.lists_only) co_await run_cases(isolation::alone);
    co_await bench_.close_sessions();
    co_await keeper_.finish();
    try {
      co_await bench_.wipe();
    } catch (const std::runtime_error& e) {
      const std::string target = config::parse_target(bench_.about().target)->redacted();
      result.notes.push_back(housekeeping::leftovers_warning(e.what(), target, bench_.run_names()));
    }
    if (failure) std::rethrow_exception(failure);
    conclude(result);
  }

 private:
  struct entry {
    audit_case which;
    tally attempts{};
    std::uint32_t outstanding = 0;
    duration took{};
    bool is_done = false;
  };

  bool is_stopping() const {
    return !keeper_.stop_reason().empty() || (plan_.interrupts != nullptr && *plan_.interrupts > 0);
  }

  bool is_wanted(const audit_case& c) const {
    return plan_.only.empty() || std::ranges::any_of(plan_.only, [&c](const std::string& glob) {
             return is_selected(glob, c.id);
           });
  }

  task<void> check_client() {
    stage on(bench_);
    const attempt first = co_await on.play(try_client);
    if (first.is != verdict::pass) throw no_server("the audit cannot start: " + first.finding);
    if (bench_.about().is_serial) co_await bench_.close_sessions();
  }

  task<void> record_phase(phase in, std::vector<audit_case>& cases) {
    const subject& about = bench_.about();
    std::string why_none = reason_to_skip(about, in);
    cases = exploration_cases(about, in, {}, why_none);
    const auto wanted = [this](const audit_case& c) { return is_wanted(c); };
    if (!why_none.empty() || std::ranges::none_of(cases, wanted)) co_return;
    std::vector<request_point> points;
    attempt recorded{verdict::inconclusive};
    // The first recording may include requests that happen only once, such as loading a script.
    for (int tries = 0; tries < 2 || (tries < 3 && recorded.is == verdict::inconclusive); ++tries) {
      stage on(bench_);
      stage::script play = [in, &points](stage& s) { return record(s, in, points); };
      recorded = co_await on.play(std::move(play));
    }
    if (recorded.is != verdict::skip) {
      recorded.finding.insert(0, "the operation does not work without a fault: ");
    }
    cases = exploration_cases(about, in, points, recorded.finding);
  }

  task<void> find_cases() {
    std::vector<std::vector<audit_case>> groups(1 + all_phases.size());
    groups.front() = scripted_cases(bench_.about());
    scope recording{loop_};
    for (std::size_t n = 0; n < all_phases.size(); ++n) {
      recording.spawn(record_phase(all_phases.at(n), groups[n + 1]));
    }
    co_await recording.join();
    for (const auto& group : groups) {
      for (const audit_case& c : group) {
        if (is_wanted(c)) entries_.push_back({.which = c, .is_done = !c.skip_reason.empty()});
      }
    }
    for (const std::string& glob : plan_.only) {
      const auto selects = [&glob](const entry& e) { return is_selected(glob, e.which.id); };
      if (std::ranges::any_of(entries_, selects)) continue;
      throw usage_error("--case: no case matches {}; --list shows the cases for this lock", glob);
    }
  }

  // Cases with the same lease run together, so that they can reuse each other's processes.
  task<void> run_cases(isolation kind) {
    for (const bool slow : {true, false}) {
      for (entry& e : entries_) {
        const bool is_due = (e.which.needs == isolation::alone) == (kind == isolation::alone);
        if (e.is_done || !is_due || e.which.is_slow != slow) continue;
        e.outstanding = 1;
        queue_.push_back(&e);
      }
    }
    scope lanes{loop_};
    const std::uint32_t count = kind == isolation::alone ? 1 : plan_.lanes;
    for (std::uint32_t n = 0; n < count; ++n) lanes.spawn(run_lane());
    co_await lanes.join();
  }

  task<void> run_lane() {
    while (!is_stopping() && (!queue_.empty() || running_ > 0)) {
      if (queue_.empty()) {
        co_await has_work_.wait_until(loop_.now() + std::chrono::seconds{1});
        continue;
      }
      entry& e = *queue_.front();
      queue_.pop_front();
      ++running_;
      std::exception_ptr failure;
      try {
        co_await run_attempt(e);
      } catch (...) {
        failure = std::current_exception();
        queue_.clear();
      }
      --running_;
      has_work_.wake_all();
      if (failure) std::rethrow_exception(failure);
    }
  }

  task<void> run_attempt(entry& e) {
    const time_point began = loop_.now();
    attempt done;
    time_point playing_since = began;
    if (e.which.needs == isolation::own_run) {
      co_await attempt_on_own_run(loop_, bench_.about(), e.which.play, done);
    } else {
      stage on(bench_);
      done = co_await on.play(e.which.play);
      playing_since = std::max(began, on.joined_at());
    }
    e.took += loop_.now() - began;
    e.attempts.add(std::move(done), is_monitored_ && monitor_.has_stalled_since(playing_since));
    --e.outstanding;
    for (; e.outstanding < e.attempts.attempts_needed(); ++e.outstanding) queue_.push_front(&e);
    e.is_done = e.outstanding == 0;
    if (!plan_.on_progress) co_return;
    const auto runs = [](const entry& other) { return other.which.skip_reason.empty(); };
    const auto is_over = [&runs](const entry& other) { return runs(other) && other.is_done; };
    plan_.on_progress(static_cast<std::size_t>(std::ranges::count_if(entries_, is_over)),
                      static_cast<std::size_t>(std::ranges::count_if(entries_, runs)));
  }

  void conclude(audit_result& result) const {
    const subject& about = bench_.about();
    result.lock = about.client.label.empty()
                      ? std::string(about.kind.name)
                      : fmt::format("{} [{}]", about.kind.name, about.client.label);
    result.client = about.client.version == "unknown" ? "" : about.client.version;
    if (about.options.contains("client")) result.client_file = about.options.at("client");
    result.features = to_string(about.kind.has) + (about.renews_itself ? ", watchdog" : "");
    result.features_are_assumed = about.kind.takes_any_option && !about.client.lists_features;
    result.lease = about.lease;
    result.session_timeout = about.session_timeout;
    if (!keeper_.stop_reason().empty()) result.notes.push_back(keeper_.stop_reason());
    for (const entry& e : entries_) {
      case_result one{.id = e.which.id, .title = e.which.title, .took = e.took};
      if (!e.which.skip_reason.empty()) {
        one.shown = {verdict::skip, e.which.skip_reason};
      } else if (e.is_done) {
        e.attempts.conclude(one);
      } else if (!plan_.lists_only) {
        one.shown = {verdict::inconclusive, "the audit was stopped before this case finished"};
        result.is_complete = false;
      }
      result.cases.push_back(std::move(one));
    }
  }

  loop& loop_;
  const audit_plan& plan_;
  bench bench_;
  stall_monitor monitor_;
  housekeeping::housekeeper keeper_;
  std::deque<entry> entries_;
  std::deque<entry*> queue_;
  wait_queue has_work_;
  std::uint32_t running_ = 0;
  bool is_monitored_ = true;
};

}  // namespace

audit_result run_audit(const subject& s, const audit_plan& plan) {
  audit_plan chosen = plan;
  if (plan.lanes == 0) chosen.lanes = audit_plan{}.lanes;
  const real_clock clock;
  loop l{clock};
  const time_point began = l.now();
  audit_result result;
  auditor the_audit(l, s, chosen);
  run_to_end(l, the_audit.run(result));
  result.took = l.now() - began;
  return result;
}

std::vector<audit_case> all_cases(const subject& s) {
  std::vector<audit_case> all = scripted_cases(s);
  for (const phase in : all_phases) {
    const auto explored = exploration_cases(s, in, {}, reason_to_skip(s, in));
    all.insert(all.end(), explored.begin(), explored.end());
  }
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
