#include "studies/what_if/reliefs.hpp"

#include <gmock/gmock.h>

namespace lockmark::what_if {
namespace {

using testing::ElementsAre;

// Every setting must be valid for the job.
std::vector<std::string> settings_for(const std::string& yaml, bool was_busy) {
  run::result r;
  r.job = config::parse_job(yaml, "job");
  r.self.clients_all_busy = was_busy;
  r.found.waits.contended = was_busy ? 1 : 0;
  r.totals.counts[run::counter::tries] = was_busy ? 1 : 0;
  std::vector<std::string> all;
  for (const relief& each : reliefs_for(steady_job(r.job), r)) {
    config::job changed = shortened(steady_job(r.job), std::chrono::seconds{1});
    for (const std::string& setting : each.settings)
      config::apply_set(changed, all.emplace_back(setting));
    config::check_job(changed);
  }
  return all;
}

TEST(reliefs, change_one_thing_each) {
  EXPECT_THAT(settings_for("{load: {instances: 2, clients: 8}, connections: pool(4), keys: one, "
                           "hold: 10ms, retry: fixed(100ms), rtt: 2ms, stop: {duration: 1m}}",
                           true),
              ElementsAre("load.clients=16", "connections=pool(8)", "keys=uniform(8)", "hold=5ms",
                          "retry=fixed(10ms)", "rtt_jitter=0s", "rtt=0s"));
}

TEST(reliefs, leave_out_what_cannot_matter) {
  EXPECT_THAT(settings_for("{load: {loop: open, rate: 10/s}, keys: uniform(9), hold: 0s, "
                           "stop: {duration: 1m}}",
                           false),
              ElementsAre());
}

TEST(reliefs, reach_each_operation_of_a_mix_in_stages) {
  EXPECT_THAT(
      settings_for("{load: {loop: poisson, rate: 1/s, clients: 1, instances: 1, stages: "
                   "[{duration: 5s, target: 9/s}]}, retry: none, operations: {a: {weight: "
                   "1, keys: own, hold: 2ms}, b: {weight: 1, keys: 'zipf(900, 0.5)', hold: 0s}}}",
                   true),
      ElementsAre("load.clients=2", "operations.b.keys=uniform(900)", "operations.a.hold=1ms"));
}

}  // namespace
}  // namespace lockmark::what_if
