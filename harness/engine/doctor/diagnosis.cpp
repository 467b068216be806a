#include "harness/engine/doctor/diagnosis.hpp"

#include <fmt/format.h>

#include <set>
#include <utility>

#include "harness/api/external_session.hpp"
#include "harness/engine/housekeeping/housekeeper.hpp"
#include "harness/measure/server_report.hpp"

namespace lockmark::doctor {
namespace {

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
