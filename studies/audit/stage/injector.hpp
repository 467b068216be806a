// Brings one fault of a sequence about, and ends it.
#pragma once

#include <memory>

#include "studies/audit/stage/clients.hpp"
#include "studies/audit/stage/sequence.hpp"

namespace lockmark::audit {

// Longer than common client timeouts, such as Redisson's 3 s and its retry delay of up to 2 s.
inline constexpr duration longest_lateness = std::chrono::seconds{6};
inline constexpr duration longest_loss = std::chrono::seconds{4};
// Longer than the retries of common clients.
inline constexpr duration longest_outage = std::chrono::seconds{8};

// How long a client must be silent before its lease or session has certainly ended.
duration time_to_outlast(const lock_contract& lock);

class injector {
 public:
  injector(stage& s, clients& all, client& victim, fault planned)
      : stage_(s), clients_(all), victim_(victim), fault_(std::move(planned)) {}

  const fault& planned() const { return fault_; }
  // Why the fault did not strike; null if it did, or if it still can.
  const char* missed() const { return missed_; }
  // It was missed because no such fault exists at that request.
  bool is_impossible() const;

  // `is_own_step`: the victim performs the first step, and not another client.
  task<void> before_first_step(bool is_own_step);
  task<void> after_first_step(bool is_own_step);
  // A request that waits on the server gets its reply only after a later step.
  task<void> after_later_step(bool has_released);
  task<void> end();

 private:
  struct match {
    time_point at{};
    std::size_t requests = 0;  // in the history at that time
  };

  void arm();
  bool stops_at_reply() const;
  task<void> strike();
  task<void> strike_message();
  task<void> strike_next_requests();
  void break_connection();
  void reply_with_error();
  task<void> cancel_call();
  task<void> disturb_servers();
  task<void> outlast_timeout(duration longest);
  void begin_delay(disruption what);
  task<void> deliver_during_pause();
  void deliver();
  void reset();

  stage& stage_;
  clients& clients_;
  client& victim_;
  fault fault_;
  std::shared_ptr<match> matched_ = std::make_shared<match>();
  time_point struck_at_ = never;
  const char* missed_ = nullptr;
};

}  // namespace lockmark::audit
