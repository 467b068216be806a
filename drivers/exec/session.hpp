// One instance: a child process, and its clients' calls to it.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <unordered_map>

#include "drivers/exec/call_failures.hpp"
#include "drivers/exec/cycle_wire.hpp"
#include "drivers/exec/link.hpp"
#include "harness/api/external_session.hpp"

namespace lockmark::exec {

class exec_session final : public external_session {
 public:
  // `talk` has been greeted. `renews`: the client supports renew. `key_count`: of the run.
  exec_session(loop& l, std::unique_ptr<link> talk, bool renews, const instance& who,
               std::uint64_t key_count, key_namer name_of = nullptr, bool runs_cycles = false);

  task<outcome<grant>> acquire(request r) override;
  // Throws usage_error if the client does not renew.
  task<outcome<grant>> renew(request r) override;
  task<outcome<nothing>> release(request r) override;
  bool alive() const override { return link_->alive(); }
  task<void> close() override;
  traffic sent() const override { return sent_; }

  void send_signal(int number) override { link_->send_signal(number); }
  void cancel(std::uint32_t client) override;
  void use_old_handle(std::uint32_t client) override { clients_.at(client).old_handle = true; }
  void wait_for_late_replies() override { waits_forever_ = true; }
  void fail_on_early_exceptions() override { failures_.fail_early(); }
  std::size_t overdue_clients() const override;
  time_point overdue_since() const override;
  cycle_session* cycles() override { return cycles_.get(); }
  const reply_details& last_reply(std::uint32_t client) const override {
    return clients_.at(client).last_reply;
  }

 private:
  // A call that timed out here but may still be running in the child.
  struct overdue_call {
    request sent;
    time_point asked;
    bool release_if_granted = false;
  };

  struct client_state {
    explicit client_state(loop& l) : caught_up(l) {}
    std::size_t overdue = 0;
    std::optional<std::uint32_t> late_key;  // passed to on_late_grant, and not released yet
    signal caught_up;
    std::uint64_t last_id = 0;
    bool old_handle = false;  // for the next release or renew
    reply_details last_reply;
  };

  task<outcome<grant>> call(operation op, request r);
  task<bool> wait_for_overdue_calls(request r);
  std::string name(const request& r) const { return name_of_ ? name_of_(r.key) : ""; }
  void add_overdue(std::uint64_t id, const overdue_call& late);
  void cancel_automatic_release(const request& r);
  void finish_overdue(const answer& late);
  std::string report_loss(const answer& said) const;

  loop& loop_;
  std::unique_ptr<link> link_;
  const bool renews_;
  const std::uint64_t key_count_;
  const key_namer name_of_;
  std::uint64_t last_id_ = 0;
  call_failures failures_;
  std::unique_ptr<cycle_session> cycles_;
  bool waits_forever_ = false;
  traffic sent_;
  const std::function<void(std::string_view)> on_error_;
  const std::function<void()> on_no_reply_;
  std::deque<client_state> clients_;
  std::unordered_map<std::uint64_t, overdue_call> overdue_;  // by id
};

}  // namespace lockmark::exec
