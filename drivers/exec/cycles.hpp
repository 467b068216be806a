// Exchanges planned cycles and their events with one adapter process.
#pragma once

#include <cstdint>
#include <string>

#include "drivers/exec/call_failures.hpp"
#include "drivers/exec/cycle_wire.hpp"
#include "drivers/exec/link.hpp"

namespace lockmark::exec {

class exec_cycles final : public cycle_session {
 public:
  // `last_id` numbers all requests to `adapter`. The references must outlive this.
  exec_cycles(loop& l, link& adapter, call_failures& failures, std::uint64_t& last_id,
              std::uint32_t clients, key_namer name_of);

  task<void> start(cycle_plan plan, time_point limit) override;
  task<cycle_report> exchange(std::span<const planned_cycle> cycles, cycle_order order,
                              time_point limit) override;

 private:
  task<cycle_report> request_report(std::string line, time_point limit);
  cycle_event checked(const reported_event& reported, time_point read);
  void refuse_if(const std::string& problem);

  loop& loop_;
  link& link_;
  call_failures& failures_;
  std::uint64_t& last_id_;
  const std::uint32_t clients_;
  cycle_format format_;
  cycle_rules rules_;
};

}  // namespace lockmark::exec
