#include "drivers/redis/connection/multiplexer.hpp"

#include <span>

namespace lockmark::redis {
namespace {

// A batch of this size is written before the turn ends, so that the server works on it while the
// remaining clients prepare their commands.
constexpr std::size_t early_write_bytes = 4096;

}  // namespace

multiplexer::multiplexer(loop& l, const target& where, const host_port& at, traffic& count)
    : loop_(&l), wire_(l, where, count), tasks_(l), connected_(l), writable_(l) {
  wire_.aim_at(at);
}

task<std::error_code> multiplexer::open(time_point deadline) {
  if (up_) co_return std::error_code{};
  if (connecting_) {
    const bool woken = co_await connected_.wait_until(deadline);
    if (!woken) co_return std::make_error_code(std::errc::timed_out);
  } else {
    connecting_ = true;
    refused_ = nullptr;
    try {
      co_await tasks_.join();
      error_ = co_await wire_.open(deadline);
    } catch (const no_server&) {
      refused_ = std::current_exception();
    }
    connecting_ = false;
    up_ = !refused_ && !error_;
    if (up_) {
      sending_.clear();
      tasks_.spawn(read_replies());
      tasks_.spawn(write_commands());
    }
    connected_.wake_all();
  }
  if (refused_) std::rethrow_exception(refused_);
  co_return up_ ? std::error_code{} : error_;
}

void multiplexer::fail(std::error_code why) {
  if (!up_) return;
  up_ = false;
  ++generation_;
  error_ = why;
  wire_.close();
  queued_.clear();
  for (const recipient& r : std::span(recipients_).subspan(served_)) r.client->arrived_.set();
  recipients_.clear();
  served_ = 0;
  writable_.set();
}

task<void> multiplexer::close() {
  fail(std::make_error_code(std::errc::connection_aborted));
  co_await tasks_.join();
}

void multiplexer::send(lane& from, std::string_view bytes, std::size_t commands) {
  for (std::size_t n = 0; n < commands; ++n) {
    recipients_.push_back({.client = &from, .epoch = from.epoch_});
  }
  if (queued_.empty()) writable_.set();
  queued_ += bytes;
  if (queued_.size() >= early_write_bytes) flush();
}

void multiplexer::flush() {
  if (!up_ || queued_.empty() || !sending_.empty()) return;
  std::error_code error;
  const std::size_t written = wire_.begin_write(queued_, 0, error);
  if (error) {
    fail(error);
    return;
  }
  sending_.assign(queued_, written);
  queued_.clear();
  if (!sending_.empty()) writable_.set();
}

task<void> multiplexer::write_commands() {
  while (up_) {
    if (sending_.empty()) {
      co_await writable_.wait();
    } else {
      const std::error_code error = co_await wire_.finish_write(sending_, time_point::max());
      sending_.clear();
      if (error) fail(error);
    }
    flush();
  }
}

// A reply to no command is the server's notice that it is closing the connection.
[[gnu::always_inline]] inline void multiplexer::deliver(reply& r) {
  if (served_ == recipients_.size()) {
    fail(asio::error::eof);
    return;
  }
  const recipient to = recipients_[served_++];
  ++replies_;
  if (to.client->epoch_ != to.epoch) return;
  lane& client = *to.client;
  if (client.filled_ == client.inbox_.size()) client.inbox_.emplace_back();
  client.inbox_[client.filled_++].take(r);
  client.arrived_.set();
}

task<void> multiplexer::read_replies() {
  while (up_) {
    const received got = co_await wire_.receive(time_point::max());
    if (!up_) break;
    std::error_code error;
    wire_.feed(got, time_point::max(), error);
    for (reply r; up_ && !error && wire_.parse(r, error);) deliver(r);
    const auto served = static_cast<std::ptrdiff_t>(std::exchange(served_, 0));
    recipients_.erase(recipients_.begin(), recipients_.begin() + served);
    if (error) fail(error);
    // The clients run at once, so that their next commands do not wait for other sockets.
    loop_->resume_ready();
    flush();
  }
}

multiplexer& multiplexers::to(const host_port& at) {
  for (multiplexer& m : all_) {
    if (m.wire().at() == at) return m;
  }
  return all_.emplace_back(*loop_, *where_, at, *count_);
}

task<void> multiplexers::close() {
  for (multiplexer& m : all_) co_await m.close();
}

task<std::error_code> lane::open(host_port at, time_point deadline) {
  detach();
  last_ = &shared_->to(at);
  const std::error_code error = co_await last_->open(deadline);
  if (error) co_return error;
  through_ = last_;
  generation_ = through_->generation_;
  co_return error;
}

void lane::close() {
  if (is_open()) through_->fail(std::make_error_code(std::errc::connection_aborted));
  detach();
}

void lane::detach() {
  through_ = nullptr;
  ++epoch_;
  filled_ = taken_ = 0;
}

void lane::back_off() const {
  if (last_ != nullptr) last_->wire_.back_off();
}

time_point lane::last_received() const {
  return last_ == nullptr ? time_point{} : last_->wire_.last_received();
}

void lane::send(std::string_view bytes, std::size_t commands) {
  replies_at_send_ = through_->replies_;
  through_->send(*this, bytes, commands);
}

task<received> lane::receive(time_point deadline) {
  bool in_time = true;
  if (is_open()) in_time = co_await arrival(deadline);
  received got;
  if (filled_ > 0) co_return got;
  if (!in_time) {
    got.error = std::make_error_code(std::errc::timed_out);
    if (is_open() && through_->replies_ != replies_at_send_) detach();
  } else if (!is_open()) {
    const bool has_cause = last_ != nullptr && last_->error_;
    got.error = has_cause ? last_->error_ : std::make_error_code(std::errc::connection_aborted);
  }
  co_return got;
}

}  // namespace lockmark::redis
