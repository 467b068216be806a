#include "harness/engine/doctor/diagnosis.hpp"

#include <fmt/format.h>

#include <cstdint>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>

#include "harness/api/driver.hpp"
#include "harness/api/external_session.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/engine/doctor/client_pair.hpp"
#include "harness/engine/housekeeping/housekeeper.hpp"
#include "harness/measure/server_report.hpp"

namespace lockmark::doctor {
namespace {

using namespace std::chrono_literals;

constexpr duration step_timeout = 8s;
constexpr duration reply_grace = 4s;
constexpr duration contended_wait = 400ms;
// Longer than the exercise, so that an expiry cannot pass for a hand-off.
constexpr duration exercise_lease = 60s;

struct exclusion_failure : std::runtime_error {
  explicit exclusion_failure(const std::string& observed)
      : runtime_error(observed +
                      "; choose another lock, or check that the address leads to one server and "
                      "that no pooler shares sessions between clients") {}
};

class exercise {
 public:
  exercise(loop& l, driver& lock, const exercise_plan& plan)
      : loop_(l),
        plan_(plan),
        places_(std::max(plan.holders, 1U)),
        clients_(l, lock,
                 {.id = plan.run_id,
                  .clients = places_,
                  .session_timeout = plan.session_timeout,
                  .lease = exercise_lease}) {}

  task<checklist> run() {
    checklist checks;
    const std::vector<step> all = steps();
    bool stopped = false;
    for (const step& next : all) {
      check_result result{next.name, check_status::unchecked, "an earlier step did not pass"};
      if (!stopped) co_await perform(next, result);
      stopped = result.status != check_status::ok;
      checks.push_back(std::move(result));
    }
    const std::string error = co_await clients_.close();
    if (!stopped && !error.empty()) checks.push_back({"disconnect", check_status::failed, error});
    co_return checks;
  }

 private:
  // A step returns what it observed, or throws.
  struct step {
    const char* name;
    task<std::string> (exercise::*action)();
  };

  std::vector<step> steps() const {
    std::vector<step> all{{"sessions", &exercise::connect}, {"acquire", &exercise::acquire}};
    const bool optimistic = plan_.has.has(feature::optimistic);
    const bool excludes = !optimistic && plan_.holders > 0;
    if (excludes) all.push_back({"wait", &exercise::wait});
    if (plan_.has.has(feature::renewable)) all.push_back({"renew", &exercise::renew});
    if (excludes) {
      all.push_back({"hand-off", &exercise::hand_off});
    } else {
      all.push_back(optimistic ? step{"conflict", &exercise::conflict}
                               : step{"share", &exercise::share});
    }
    all.push_back({"release", &exercise::release});
    if (plan_.with_readers) all.push_back({"read lock", &exercise::read_lock});
    return all;
  }

  task<void> perform(step next, check_result& result) {
    clients_.forget_error();
    result.status = check_status::failed;
    try {
      result.detail = co_await (this->*next.action)();
      result.status = check_status::ok;
    } catch (const exclusion_failure& e) {
      const bool by_design = plan_.promises == safety::none && plan_.has.has(feature::optimistic);
      if (by_design) result.status = check_status::warning;
      result.detail = e.what();
    } catch (const std::exception& e) {
      result.detail = e.what();
    }
  }

  task<std::string> connect() {
    co_await clients_.open(0, loop_.now() + step_timeout);
    co_await clients_.open(1, loop_.now() + step_timeout);
    co_return "clients A and B connected";
  }

  task<std::string> acquire() {
    for (std::uint32_t client = 0; client < places_; ++client) {
      co_await must_acquire(a(), request_of(client));
    }
    if (places_ > 1) co_return fmt::format("A acquired all {} permits", places_);
    co_return "A acquired the lock";
  }

  task<std::string> wait() {
    request brief = request_of(0);
    brief.deadline = loop_.now() + contended_wait;
    const auto reply = co_await b().acquire(brief);
    if (reply.done()) throw exclusion_failure("B was granted the lock while A held it");
    if (!is_taken(reply)) require("acquire", reply);
    co_return "B was not granted the lock while A held it";
  }

  task<std::string> renew() {
    const auto reply = co_await a().renew(request_of(0));
    require("renew", reply);
    co_return "A extended its lease";
  }

  task<std::string> hand_off() {
    scope both(loop_);
    both.spawn(wait_for_hand_off());
    both.spawn(release_to_waiter());
    co_await both.join();
    co_return "B waited and was granted the lock after A released it";
  }

  task<void> wait_for_hand_off() {
    const request waiting = request_of(0);
    co_await must_acquire(b(), waiting);
    if (!releasing_) throw exclusion_failure("B was granted the lock before A released it");
    if (loop_.now() >= waiting.deadline) {
      throw std::runtime_error(
          "B was not woken when A released the lock; check that notifications reach clients");
    }
  }

  task<void> release_to_waiter() {
    co_await loop_.sleep_for(contended_wait);
    releasing_ = true;
    co_await must_release(a(), request_of(0));
  }

  task<std::string> share() {
    co_await must_acquire(b(), request_of(0));
    co_await must_release(a(), request_of(0));
    co_return "B was granted the shared lock while A held it";
  }

  task<std::string> conflict() {
    co_await must_acquire(b(), request_of(0));
    co_await must_release(a(), request_of(0));
    const auto reply = co_await b().release(request_of(0));
    if (reply.done()) throw exclusion_failure("A and B both committed the same version");
    if (!reply.refused(refusal::conflict)) require("commit", reply);
    co_await must_acquire(b(), request_of(0));
    co_return "B's commit was rejected after A committed first";
  }

  task<std::string> release() {
    co_await must_release(b(), request_of(0));
    co_await must_acquire(a(), request_of(0));
    for (std::uint32_t client = 0; client < places_; ++client) {
      co_await must_release(a(), request_of(client));
    }
    co_return "B released the lock, and A acquired it again";
  }

  task<std::string> read_lock() {
    request reading = request_of(0);
    reading.shared = true;
    co_await must_acquire(a(), reading);
    co_await must_acquire(b(), reading);
    co_await must_release(a(), reading);
    co_await must_release(b(), reading);
    co_return "A and B held the read lock together";
  }

  task<void> must_acquire(session& client, request r) {
    const auto reply = co_await clients_.acquire(client, r);
    require("acquire", reply);
  }

  task<void> must_release(session& client, request r) {
    const auto reply = co_await client.release(r);
    require("release", reply);
  }

  template <class T>
  void require(std::string_view call, const outcome<T>& reply) const {
    if (reply.done()) return;
    throw std::runtime_error(
        clients_.failure_of(call, reply) +
        "; check the user's permissions, the server's log and any proxy in between");
  }

  request request_of(std::uint32_t client) const {
    return {.client = client,
            .lease = exercise_lease,
            .deadline = loop_.now() + step_timeout,
            .grace = reply_grace};
  }

  session& a() const { return clients_.a(); }
  session& b() const { return clients_.b(); }

  loop& loop_;
  const exercise_plan& plan_;
  const std::uint32_t places_;  // A takes all of them, so that B has to wait
  client_pair clients_;
  bool releasing_ = false;
};

// Uses key 0 of a prepared driver. Returns one result for each step that applies to the lock; the
// steps after a failed one are unchecked. Closes its sessions and does not throw.
task<checklist> exercise_lock(loop& l, driver& lock, const exercise_plan& plan) {
  exercise steps(l, lock, plan);
  co_return co_await steps.run();
}

// The same limits as in a run.
constexpr duration wipe_timeout = std::chrono::seconds{10};
constexpr duration brief_wipe_timeout = std::chrono::milliseconds{500};

check_status status_of(const finding& f) {
  if (f.unchecked) return check_status::unchecked;
  return f.fatal ? check_status::failed : check_status::warning;
}

task<void> check_settings(loop& l, subject& what, checklist& checks) {
  const auto findings = co_await housekeeping::check_limits(l, what.lock, what.stand_in, what.load);
  for (const finding& f : findings) checks.push_back({"settings", status_of(f), f.sentence});
  if (findings.empty()) {
    checks.push_back({"settings", check_status::ok, "no server setting conflicts with the job"});
  }
}

void report_housekeeping(const housekeeping::housekeeper& keeper, checklist& checks) {
  const auto add = [&checks](const char* name, check_status status, const std::string& detail) {
    if (!detail.empty()) checks.push_back({name, status, detail});
  };
  add("run marker", check_status::warning, keeper.marker_warning());
  add("quota", check_status::unchecked, keeper.quota_warning());
  add("quota", check_status::failed, keeper.stop_reason());
}

check_result cluster_check(const housekeeping::housekeeper& keeper) {
  if (keeper.unproven().empty()) {
    return {"cluster", check_status::ok, "no split or read-only server was found"};
  }
  return {"cluster", check_status::unchecked, keeper.unproven()};
}

// A failover or a split during the checks can explain why one of them failed.
task<void> report_cluster_changes(housekeeping::housekeeper& keeper, checklist& checks) {
  if (count_of(checks, check_status::failed) > 0) co_await keeper.inspect_again(true);
  for (const housekeeping::cluster_change& change : keeper.cluster().take_changes()) {
    const auto status = change.kind == "failover" ? check_status::warning : check_status::failed;
    checks.push_back({"cluster", status, text_of(change.what)});
  }
}

// These are means since the server started. Only a run can tell whether they delay a lock.
task<void> check_server_work(loop& l, subject& what, checklist& checks) {
  constexpr std::uint64_t slow_step_us = 5'000;
  constexpr std::uint64_t long_stall_us = 50'000;
  server_counters counted;
  try {
    counted = co_await what.lock.counters(l, l.now() + housekeeping::contact_timeout);
  } catch (const std::runtime_error& e) {
    checks.push_back({"server work", check_status::unchecked, e.what()});
  }
  std::set<std::string> named;
  const run::server_report report = run::take_report(counted);
  for (const server_work& work : report.work) {
    const bool stalls = work.effect == work_effect::stalls_server;
    if (work.each_us < (stalls ? long_stall_us : slow_step_us) || !named.insert(work.name).second)
      continue;
    checks.push_back(
        {"server work",
         work.kind == work_kind::other_clients ? check_status::warning : check_status::ok,
         fmt::format(
             "{} takes {} ms on average (count since the server started: {}), and {}", work.name,
             work.each_us / 1000, work.events,
             stalls ? "every request waited for it" : "each of those writes waited for it")});
  }
}

task<void> check_lock(loop& l, subject& what, diagnosis& result) {
  if (what.has_only_rows) {
    if (!result.setup_error) co_await check_server_work(l, what, result.checks);
    co_return;
  }
  if (count_of(result.checks, check_status::failed) > 0) {
    result.checks.push_back({"lock", check_status::unchecked, "fix the failed checks first"});
    co_return;
  }
  if (what.client_declares_features && !declared_in(result.server).has.has(feature::renewable)) {
    what.plan.has = what.plan.has.without(feature::renewable);
  }
  const checklist steps = co_await exercise_lock(l, what.lock, what.plan);
  result.checks.insert(result.checks.end(), steps.begin(), steps.end());
  if (count_of(steps, check_status::failed) == 0)
    co_await check_server_work(l, what, result.checks);
}

task<check_result> clean_up(loop& l, subject& what, const housekeeping::housekeeper& keeper,
                            duration timeout) {
  std::string error;
  try {
    co_await what.lock.wipe(l, l.now() + timeout);
  } catch (const std::exception& e) {
    error = e.what();
  }
  check_result result{"clean-up", check_status::failed,
                      keeper.leftovers(error, what.target, what.run_names)};
  if (result.detail.empty()) result = {"clean-up", check_status::ok, "the test data was removed"};
  co_return result;
}

}  // namespace

task<void> diagnose(loop& l, subject& what, diagnosis& result) {
  housekeeping::housekeeper keeper(l, std::move(what.admin));
  bool may_have_created = false;
  bool began_preparing = false;
  try {
    co_await keeper.check_target(what.is_external_client);
    began_preparing = true;
    result.server = co_await what.lock.prepare(l, l.now() + housekeeping::contact_timeout);
    may_have_created = true;
    result.checks.push_back({"set-up", check_status::ok,
                             what.has_only_rows ? "connected and created the rows"
                                                : "connected and prepared the lock"});
    if (keeper.has_server()) result.checks.push_back(cluster_check(keeper));
    co_await check_settings(l, what, result.checks);
    if (count_of(result.checks, check_status::failed) == 0) {
      keeper.start(l.now());
      co_await keeper.first_round();
      report_housekeeping(keeper, result.checks);
    }
  } catch (const std::exception& e) {
    result.setup_error = std::current_exception();
    const char* const step = may_have_created ? "settings" : "set-up";
    result.checks.push_back({step, check_status::failed, e.what()});
    may_have_created |= dynamic_cast<const unanswered_change*>(&e) != nullptr;
  }
  co_await check_lock(l, what, result);
  if (!result.setup_error) co_await report_cluster_changes(keeper, result.checks);
  co_await keeper.finish();
  if (!began_preparing) co_return;
  const duration timeout = may_have_created ? wipe_timeout : brief_wipe_timeout;
  const check_result cleaned = co_await clean_up(l, what, keeper, timeout);
  if (may_have_created) result.checks.push_back(cleaned);
}

}  // namespace lockmark::doctor
