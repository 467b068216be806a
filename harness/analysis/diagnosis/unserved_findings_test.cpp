#include "harness/analysis/diagnosis/unserved_findings.hpp"

#include <gmock/gmock.h>

#include "harness/analysis/diagnosis/nodes.hpp"

namespace lockmark::run {
namespace {

using check::unserved_scope;
using testing::ElementsAre;
using testing::HasSubstr;

// Ten seconds with two clients on each of three servers.
class unserved : public testing::Test {
 protected:
  unserved() {
    r.job = config::parse_job(
        "{load: {instances: 3, clients: 2}, keys: own, stop: {duration: 10s}}", "job");
    r.target = "etcd://a:1,b:1,b:12";
    r.window_ns = 10'000 * ms;
    add_visit(r.totals.visits, {0, 0, "a:1"});
    add_visit(r.totals.visits, {1, 0, "b:1"});
    add_visit(r.totals.visits, {2, 0, "b:12"});
  }

  void wait_in_vain(unserved_scope scope, std::uint32_t client, std::int64_t from_ms,
                    std::int64_t until_ms) {
    r.found.intervals.push_back({.scope = scope,
                                 .key = client,
                                 .client = client,
                                 .from_ns = from_ms * ms,
                                 .until_ns = until_ms * ms,
                                 .served_ns = until_ms * ms,
                                 .waited_ns = (until_ms - from_ms) * ms,
                                 .requests = 1});
  }

  std::vector<std::string> findings() {
    r.progress = {};
    judge_unserved(r, progress_rules(r, lock));
    std::vector<std::string> texts;
    texts.reserve(r.progress.unserved.size());
    for (const unserved_finding& f : r.progress.unserved) texts.push_back(text_of(f.summary));
    return texts;
  }

  static constexpr std::int64_t ms = 1'000'000;
  result r;
  lock_kind lock{};
};

TEST_F(unserved, outages_count_from_their_threshold_unless_a_fault_excuses_them) {
  wait_in_vain(unserved_scope::all, 0, 1000, 1800);
  EXPECT_THAT(findings(), ElementsAre());
  wait_in_vain(unserved_scope::all, 0, 5000, 7000);
  EXPECT_THAT(findings(), ElementsAre(HasSubstr("no lock was granted from 5.0 s to 7.0 s")));
  fault_finding& fault = r.faults.emplace_back();
  fault.at_s = 5;
  fault.for_s = 2;
  EXPECT_THAT(findings(), ElementsAre());
}

TEST_F(unserved, time_is_excused_only_by_options_that_declare_a_delay) {
  wait_in_vain(unserved_scope::all, 0, 5000, 7000);
  lock.options = {{"interval", "", "5s", "", nullptr}};
  EXPECT_EQ(findings().size(), 1U);
  lock.options[0].timing = option_timing::delays_calls;
  EXPECT_THAT(findings(), ElementsAre());
}

TEST_F(unserved, clients_of_one_server_are_one_finding_that_names_it) {
  wait_in_vain(unserved_scope::client, 2, 2000, 4000);
  wait_in_vain(unserved_scope::client, 3, 2100, 4100);
  EXPECT_THAT(findings(),
              ElementsAre(HasSubstr("connected to b:1 got no lock from 2.0 s to 4.1 s")));
  wait_in_vain(unserved_scope::client, 0, 2000, 4000);
  EXPECT_THAT(findings(), testing::Each(HasSubstr("instance ")));
}

TEST_F(unserved, errors_belong_to_a_server_only_if_nearly_all_name_it_alone) {
  r.totals.errors.add("b:12 did not reply", 95);
  r.totals.errors.add("a:1 did not reply", 5);
  EXPECT_EQ(find_failing_server(r).value_or(failing_server{}).address, "b:12");
  r.totals.errors.add("a:1 did not reply", 50);
  EXPECT_FALSE(find_failing_server(r));
  r.totals.errors = {};
  r.totals.errors.add("none of a:1,b:1,b:12 replied", 50);
  EXPECT_FALSE(find_failing_server(r));
}

}  // namespace
}  // namespace lockmark::run
