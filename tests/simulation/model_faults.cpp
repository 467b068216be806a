#include "tests/simulation/model_faults.hpp"

#include <csignal>

#include "harness/job/faults/kind.hpp"

namespace lockmark::simulation {
namespace {

using namespace std::chrono_literals;

// One participant, or else the server.
class model_target final : public faults::targets {
 public:
  model_target(model_server& server, simulated_pool& pool, std::optional<std::uint32_t> participant)
      : server_(server), pool_(pool), link_(participant.value_or(model_server::everyone)) {}

  task<void> signal(loop&, int number) override {
    using enum faults::link_mode;
    if (number == SIGKILL) server_.set_link(link_, cut);
    if (link_ != model_server::everyone) {
      number == SIGKILL ? pool_.kill(link_) : pool_.set_paused(link_, number == SIGSTOP);
    } else if (number != SIGKILL) {
      server_.set_link(link_, number == SIGSTOP ? stall : pass);
    }
    co_return;
  }
  task<void> restart(loop& l, bool keeps_data) override {
    if (!keeps_data) server_.lose_data();
    return set_links(l, faults::link_mode::pass, {});
  }
  task<void> set_links(loop&, faults::link_mode mode, duration by) override {
    server_.set_link(link_, mode, by);
    co_return;
  }
  // The old master keeps serving for a while.
  task<void> promote(loop& l) override {
    co_await l.sleep_for(200ms);
    if (!server_.fails_over_without_gap()) server_.set_link(link_, faults::link_mode::cut);
    co_await l.sleep_for(600ms);
    server_.set_link(link_, faults::link_mode::pass);
  }
  // The generator draws only jumps that are too small to matter.
  task<void> set_clocks(loop&, duration) override { co_return; }
  // model_faults::check() refuses this.
  task<void> shell(loop&, std::string) override { co_return; }

 private:
  model_server& server_;
  simulated_pool& pool_;
  const std::uint32_t link_;
};

}  // namespace

void model_faults::check(const faults::fault_plan& plan) const {
  if (!plan.on.empty() || plan.what->name == "run") {
    throw usage_error("the model cannot inject {}", name_of(plan));
  }
}

task<faults::active_fault> model_faults::begin(loop& l, faults::fault_plan plan) {
  faults::active_fault hit;
  if (hits_participants(plan)) {
    const time_point until = l.now() + 500ms;
    while (!pool_.holder() && l.now() < until) co_await l.sleep_for(1ms);
    hit.participant = plan.who == "holder" ? pool_.holder().value_or(0) : 0;
  }
  hit.began = l.now();
  model_target target(server_, pool_, hit.participant);
  co_await plan.what->inject(l, plan, target);
  hit.handle = static_cast<int>(all_.size());
  all_.push_back({plan, hit, l.now()});
  co_return hit;
}

task<void> model_faults::end(loop& l, faults::fault_plan plan, faults::active_fault which) {
  model_target target(server_, pool_, which.participant);
  co_await plan.what->undo(l, plan, target);
  all_.at(static_cast<std::size_t>(which.handle)).ended = l.now();
}

// The columns are those of record.Fault.
json model_faults::record(time_point window) const {
  json rows = json::array();
  for (const auto& [plan, hit, ended] : all_) {
    rows.push_back({plan.what->name, hit.participant ? json(*hit.participant) : json(),
                    to_seconds(hit.began - window), to_seconds(ended - window)});
  }
  return rows;
}

}  // namespace lockmark::simulation
