// The client side of the model server.
#include <set>

#include "harness/base/async/signal.hpp"
#include "harness/base/async/wait_queue.hpp"
#include "tests/simulation/model_server.hpp"

namespace lockmark::simulation {
namespace {

class model_session final : public session {
 public:
  model_session(model_server& server, scheduler& time, process& in, instance who,
                std::uint32_t first_client, std::uint32_t participant)
      : server_(server),
        time_(time),
        process_(in),
        who_(std::move(who)),
        first_client_(first_client),
        participant_(participant),
        node_(server.node_of(who_.number)),
        idle_connections_(who_.connections.connections_for(who_.clients)),
        pool_queue_(in.events) {}

  task<outcome<grant>> acquire(request r) override { return lease(operation::acquire, r); }
  task<outcome<grant>> renew(request r) override { return lease(operation::renew, r); }
  task<outcome<nothing>> release(request r) override { return send_pooled(operation::release, r); }
  bool alive() const override { return true; }
  std::string server() const override {
    return server_.routes_keys() ? "" : server_.address_of(node_);
  }
  task<void> close() override { co_return; }
  traffic sent() const override { return {.commands = calls_, .round_trips = calls_}; }

 private:
  task<outcome<grant>> lease(operation what, request r) {
    const time_point valid_until =
        server_.has_sessions() ? time_point::max() : process_.events.now() + r.lease;
    std::uint64_t token = 0;
    const outcome<nothing> reply = co_await send_pooled(what, r, &token);
    if (!reply.done()) co_return reply.without_value<grant>();
    co_return grant{token, valid_until};
  }

  task<bool> borrow(request r) {
    const time_point since = process_.events.now();
    bool has_one = idle_connections_ > 0;
    if (has_one) {
      --idle_connections_;
    } else {
      who_.on_pool_queue(r.client, true);
      has_one = co_await pool_queue_.wait_until(r.is_follow_up ? r.due_by() : r.deadline);
      who_.on_pool_queue(r.client, false);
    }
    who_.on_pool_wait(process_.events.now() - since);
    co_return has_one;
  }

  task<outcome<nothing>> send_pooled(operation what, request r, std::uint64_t* token = nullptr) {
    const bool is_pooled = who_.connections.is_pool();
    if (is_pooled && bound_.erase(r.client) == 0) {
      const bool has_connection = co_await borrow(r);
      if (!has_connection) co_return refusal::deadline;
    }
    const outcome<nothing> reply = co_await send(what, r, token);
    if (!is_pooled) co_return reply;
    if (server_.binds_connections() && what != operation::release && reply.done()) {
      bound_.insert(r.client);
    } else if (!pool_queue_.wake_one()) {
      ++idle_connections_;
    }
    co_return reply;
  }

  task<outcome<nothing>> send(operation what, request r, std::uint64_t* token) {
    ++calls_;
    time_.spend(server_.client_cpu_time());
    signal replied(process_.events);
    call& c = server_.send({.what = what,
                            .client = first_client_ + r.client,
                            .participant = participant_,
                            .asked = r,
                            .sent = process_.events.now(),
                            .node = server_.routes_keys() ? server_.node_of(r.key) : node_});
    c.on_reply = [this, &c, &replied] {
      time_.when_polled([this, &c, &replied] {
        if (c.returned) return;
        replied.set();
        process_.wake();
      });
    };
    const bool is_in_time = co_await replied.wait_until(r.answer_by());
    c.on_reply = nullptr;
    if (token != nullptr) *token = c.token;
    c.returned = process_.events.now();
    const bool has_failed = c.reply.in_doubt() || c.reply.refused(refusal::unavailable);
    if (server_.routes_keys() && who_.on_request)
      who_.on_request(server_.address_of(c.node), c.sent, process_.events.now(), has_failed);
    if (has_failed) {
      who_.on_error((server().empty() ? "model" : server()) +
                    (is_in_time ? ": connection failed" : ": no reply"));
    }
    co_return c.reply;
  }

  model_server& server_;
  scheduler& time_;
  process& process_;
  const instance who_;
  const std::uint32_t first_client_;
  const std::uint32_t participant_;
  const std::uint32_t node_;
  std::uint32_t idle_connections_;
  wait_queue pool_queue_;
  std::set<std::uint32_t> bound_;  // the clients that keep a connection
  std::uint64_t calls_ = 0;
};

class model_driver final : public driver {
 public:
  model_driver(model_server& server, scheduler& time, std::uint32_t clients,
               std::uint32_t participants)
      : server_(server), time_(time), clients_(clients), participants_(participants) {}

  task<description> prepare(loop& l, time_point) override {
    controller_ = &l;
    co_return description{};
  }
  task<void> wipe(loop&, time_point) override { co_return; }
  task<server_counters> counters(loop&, time_point) override { co_return server_.counters(); }
  task<std::unique_ptr<session>> open(loop& l, instance who, time_point) override {
    const std::uint32_t first_client = who.number * clients_;
    // The probes do not use the link of any participant.
    const std::uint32_t link = &l == controller_ ? participants_ : who.number % participants_;
    co_return std::make_unique<model_session>(server_, time_, time_.process_of(l), std::move(who),
                                              first_client, link);
  }

 private:
  model_server& server_;
  scheduler& time_;
  const std::uint32_t clients_;
  const std::uint32_t participants_;
  const loop* controller_ = nullptr;
};

}  // namespace

std::unique_ptr<driver> driver_for(model_server& server, scheduler& time, std::uint32_t clients,
                                   std::uint32_t participants) {
  return std::make_unique<model_driver>(server, time, clients, participants);
}

}  // namespace lockmark::simulation
