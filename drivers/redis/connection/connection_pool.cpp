#include "drivers/redis/connection/connection_pool.hpp"

namespace lockmark::redis {
namespace {

constexpr duration posted_command_timeout = std::chrono::seconds{1};

}  // namespace

connection_pool::connection_pool(loop& l, topology_cache& at, traffic& count, const instance& who)
    : loop_(&l),
      on_wait_(who.on_pool_wait),
      on_queue_(who.on_pool_queue),
      allowance_(who.pool_allowance),
      available_(who.connections.connections_for(who.clients)),
      waiters_(l),
      background_(l),
      posted_(l) {
  for (std::size_t n = 0; n < available_; ++n) {
    idle_.push_back(all_.emplace_back(std::make_unique<connection>(l, at, count)).get());
  }
}

void connection_pool::give_back::operator()(connection* used) const {
  pool->idle_.push_back(used);
  pool->pass_turn();
}

// A free connection goes to the longest waiter, so that a new command cannot overtake it.
void connection_pool::pass_turn() {
  if (!waiters_.wake_one()) ++available_;
}

task<connection_pool::loan> connection_pool::take(time_point deadline) {
  if (available_ > 0) {
    --available_;
    on_wait_({});
  } else {
    const time_point since = loop_->now();
    const bool woken = co_await waiters_.wait_until(deadline);
    const time_point now = loop_->now();
    on_wait_(now - since);
    if (woken && now >= deadline) pass_turn();
    if (!woken || now >= deadline) co_return loan{};
  }
  loan lent(idle_.back(), give_back{this});
  idle_.pop_back();
  co_return lent;
}

task<connection_pool::loan> connection_pool::borrow(connection* client, call_limits until) {
  while (posting_.contains(client)) {
    const bool woken = co_await posted_.wait_until(until.follow_up().pool_until());
    if (!woken) co_return loan{};
  }
  const bool must_wait = available_ == 0;
  if (must_wait) on_queue_(client->pool_client_, true);
  loan lent = co_await take(until.pool_until());
  if (must_wait) on_queue_(client->pool_client_, false);
  if (lent) lent->out_.swap(client->out_);
  co_return lent;
}

// Deleting a latch can happen at any time. Any other command must reach the server before the
// client's next one, which may use a different connection.
void connection_pool::post(connection& client) {
  const bool is_latch = name_of_command(client.out_) == "DEL";
  if (is_latch && !idle_.empty()) {
    idle_.back()->out_.swap(client.out_);
    idle_.back()->post_sent();
    return;
  }
  const connection* const blocked = is_latch ? nullptr : &client;
  posting_.insert(blocked);
  background_.spawn(run_posted(blocked, client.out_));
}

task<void> connection_pool::run_posted(const connection* client, std::string command) {
  const loan lent = co_await take(loop_->now() + allowance_ + max_call_overrun);
  const time_point deadline = loop_->now() + posted_command_timeout;
  std::exception_ptr failure;
  try {
    if (lent) {
      lent->out_ = std::move(command);
      [[maybe_unused]] const auto ignored =
          co_await lent->exchange(deadline, nullptr, connection::errors::are_answers);
    }
  } catch (const no_server&) {
    failure = std::current_exception();
  }
  posting_.erase(posting_.find(client));
  posted_.wake_all();
  if (failure) std::rethrow_exception(failure);
}

bool connection_pool::owed() const {
  return idle_.empty() || idle_.back()->owed();
}

task<bool> connection_pool::settle(time_point deadline) {
  co_await background_.join();
  bool all_arrived = true;
  for (const auto& c : all_) {
    const bool settled = co_await c->settle(deadline);
    all_arrived = all_arrived && settled;
  }
  co_return all_arrived;
}

task<void> connection_pool::close() {
  co_await background_.join();
  for (const auto& c : all_) c->close();
}

// A client that gets no connection in time has sent nothing.
refusal connection::not_lent(time_limit until) {
  const refusal why = pool_->is_posting(this) ? refusal::unavailable : until.queue_refusal();
  note_failure(std::string{pool_exhausted_cause},
               why == refusal::unavailable ? errors::throw_them : errors::are_answers);
  return why;
}

task<outcome<reply>> connection::exchange_pooled(time_limit until, const script* fallback,
                                                 errors treatment) {
  const call_limits& limits = until;
  const connection_pool::loan lent = co_await pool_->borrow(this, limits);
  if (!lent) co_return not_lent(until);
  outcome<reply> result = co_await lent->exchange(until, fallback, treatment);
  if (!result.done()) failure_ = lent->failure_;
  co_return result;
}

}  // namespace lockmark::redis
