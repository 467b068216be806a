#include "tests/conformance/conformance.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <stdexcept>

#include "drivers/framing/framing.hpp"
#include "studies/audit/audit.hpp"

namespace lockmark::conformance {
namespace {

using audit::verdict;

// [a-z0-9]+, unique to each case of each process on this host.
std::string unique_run() {
  return fmt::format("conf{}x{}", getpid(), to_ns(real_clock{}.now()) / 1000);
}

subject completed(subject s) {
  s.new_run_id = unique_run;
  s.min_clients = audit::clients_per_session;
  s.framing = framing::for_scheme(s.target.substr(0, s.target.find(':')));
  return s;
}

std::string failure_text(const audit::attempt& result, verdict expected) {
  std::string text =
      fmt::format("{} instead of {}: {}", name_of(result.is), name_of(expected), result.finding);
  for (const audit::trace_event& e : result.events) {
    text += fmt::format("\n{:>6} ms  {:<2} {}{}{}", e.at / std::chrono::milliseconds{1}, e.who,
                        e.text, e.reply.empty() ? "" : " -> ", e.reply);
  }
  return text;
}

// The cases that a release without an owner check can fail.
bool needs_owner_check(const std::string& id) {
  return id.starts_with("release.") || id == "holder.paused" || id == "driver.release-free" ||
         id == "driver.release-expired";
}

// The cases in which a fault ends a hold without the holder's knowledge, and another client takes
// over. Only a fencing token protects the new holder.
bool has_stale_holder(const std::string& id) {
  return id == "holder.paused" || id == "watchdog.after-takeover" || id == "driver.session-lost";
}

// Never SKIP, because the cases that a lock's features rule out are not run.
verdict expected_verdict(const subject& s, const std::string& id) {
  if (!s.release_checks_owner && needs_owner_check(id)) return verdict::fail;
  return has_stale_holder(id) && !s.has(feature::fencing_token) ? verdict::limit : verdict::pass;
}

// A stall can end a short lease, swap two waiters, or make a fault miss its request or its hold.
bool may_be_accident(const audit::attempt& result, verdict expected) {
  if (result.is == expected) return false;
  if (result.is != verdict::fail) return result.is != verdict::limit || expected == verdict::fail;
  const std::string& broken = result.rules.front();
  const bool is_overlap = broken == "exclusion" || broken == "harm" || broken == "renewal";
  return result.finding.find("expired") != std::string::npos || broken == "order" ||
         broken == "validity" || result.may_be_slowness || (is_overlap && !result.is_proof);
}

// Repeats an attempt with longer times if its result may be an accident.
audit::attempt attempt_patiently(subject s, const audit::audit_case& which, verdict expected) {
  for (int tries = 1;; ++tries) {
    audit::attempt result = audit::attempt_once(s, which);
    if (tries == 4 || !may_be_accident(result, expected)) return result;
    s.lease *= 2;
  }
}

class conformance_test final : public testing::Test {
 public:
  conformance_test(subject s, audit::audit_case which)
      : subject_(std::move(s)), case_(std::move(which)) {}

  void TestBody() override {
    const verdict expected = expected_verdict(subject_, case_.id);
    const audit::attempt result = attempt_patiently(subject_, case_, expected);
    if (result.is != expected) ADD_FAILURE() << failure_text(result, expected);
  }

 private:
  const subject subject_;
  const audit::audit_case case_;
};

}  // namespace

damage hammer(driver& d, const lock_kind& kind, const hammering& how) {
  using audit::rule;
  const audit::history made = audit::contend({{&d}}, how);
  const audit::judgement found =
      check_safety({.has_tokens = kind.has.has(feature::fencing_token)}, made);
  damage seen{.granted = completed_cycles(made),
              .overlaps = found.count(rule::exclusion) + found.count(rule::harm),
              .tokens_fell = found.count(rule::tokens),
              .lost_holds = found.count(rule::release)};
  for (const audit::call_record& c : made.calls) {
    seen.doubts += c.got == audit::reply::error ? 1U : 0U;
    seen.refused += c.was_kept_out() || c.got == audit::reply::unavailable ? 1U : 0U;
  }
  return seen;
}

std::vector<std::string> findings(const subject& s, std::string_view case_id) {
  for (const audit::audit_case& c : audit::scripted_cases(s)) {
    if (c.id != case_id || !c.skip_reason.empty()) continue;
    const audit::attempt result = audit::attempt_once(completed(s), c);
    const verdict expected = expected_verdict(s, c.id);
    if (result.is == expected) return {};
    return {failure_text(result, expected)};
  }
  throw std::logic_error(fmt::format("no case {} for {}", case_id, s.kind.name));
}

void add_variants(const subject& s) {
  using type = connection_mode::type;
  subject variant = s;
  variant.large_key_space = s.kind.needs_rows == nullptr && !s.kind.has.has(feature::optimistic);
  // A lock that lives in its connection needs one for each holder. Others must share the pool.
  const std::uint32_t pool_size =
      audit::clients_per_session - (s.kind.has.has(feature::session_bound) ? 0 : 1);
  const std::string label = s.label.empty() ? "" : s.label + ":";
  for (const connection_mode mode :
       {connection_mode{type::pool, pool_size}, connection_mode{type::shared}}) {
    if (!s.kind.connections.reason_against(mode).empty()) continue;
    variant.connections = mode;
    variant.label = label + (mode.is_pool() ? "pool" : "shared");
    add(variant);
  }
}

void add(const subject& s) {
  std::string suite{s.kind.name};
  if (!s.label.empty()) suite += ":" + s.label;
  for (const audit::audit_case& c : audit::scripted_cases(s)) {
    const bool is_left_out =
        c.takes > (s.label.empty() ? audit::length::slow : audit::length::brief) ||
        (!s.release_checks_owner && c.id.starts_with("driver.release-") && needs_owner_check(c.id));
    if (!c.skip_reason.empty() || is_left_out) continue;
    std::string name = c.id;
    std::ranges::replace_if(name, [](char letter) { return letter == '.' || letter == '-'; }, '_');
    testing::RegisterTest(
        suite.c_str(), name.c_str(), nullptr, nullptr, __FILE__, __LINE__,
        [whole = completed(s), c]() -> testing::Test* { return new conformance_test(whole, c); });
  }
}

}  // namespace lockmark::conformance
