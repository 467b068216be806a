// One fault in force on this machine: its targets and how each means affects them.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "deploy/inject/network.hpp"
#include "deploy/inject/server_links.hpp"
#include "deploy/local/cluster.hpp"
#include "harness/job/faults/kind.hpp"
#include "harness/job/faults/participant_control.hpp"
#include "harness/job/faults/side_thread.hpp"

namespace lockmark::inject {

// Everything within reach of one run's faults. Pointers are null where there is no such thing.
struct reach {
  local::cluster* own = nullptr;    // servers started for this run
  server_links* between = nullptr;  // of those
  network* clients = nullptr;       // links from clients to servers
  faults::participant_control* participants = nullptr;
  std::string key;  // the run's first key in Redis: its master is "the master"
  faults::side_thread servers_thread{};
  faults::side_thread commands_thread{};
};

class injection final : public faults::targets {
 public:
  // `what` must outlive this.
  injection(reach& what, faults::fault_plan its) : plan(std::move(its)), reach_(what) {}

  task<void> signal(loop& l, int number) override;
  task<void> restart(loop& l, bool keeps_data) override;
  task<void> set_clocks(loop& l, duration ahead) override;
  task<void> set_links(loop& l, faults::link_mode mode, duration by) override;
  task<void> promote(loop& l) override;
  task<void> shell(loop& l, std::string command) override;

  const faults::fault_plan plan;
  std::vector<std::string> servers{};
  std::vector<std::uint32_t> participants{};
  network::link_list links{};    // from clients to servers
  network::link_list between{};  // from servers to servers

 private:
  task<void> for_each_server(loop& l, std::function<void(const std::string&)> act);
  task<void> signal_participants(loop& l, faults::participant_signal what);

  reach& reach_;
};

// A participant that holds a key. Throws no_server if there is none for 5 s.
task<std::uint32_t> find_holder(loop& l, faults::participant_control& all);

}  // namespace lockmark::inject
