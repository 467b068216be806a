#include "harness/housekeeping/housekeeper.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace lockmark::housekeeping {
namespace {

constexpr duration call_timeout = std::chrono::seconds{3};
constexpr duration close_timeout = std::chrono::seconds{1};
constexpr duration shortest_recheck = std::chrono::milliseconds{5};
constexpr duration recheck_after_error = std::chrono::milliseconds{250};

}  // namespace

housekeeper::housekeeper(loop& l, std::unique_ptr<server_admin> admin)
    : loop_(l), admin_(std::move(admin)), background_(l), wake_(l), round_done_(l) {}

void housekeeper::start(time_point first) {
  if (admin_) background_.spawn(run(first));
}

task<void> housekeeper::first_round() {
  if (!admin_) co_return;
  wake_.set();
  co_await round_done_.wait();
}

void housekeeper::stop() {
  stopping_ = true;
  wake_.set();
}

task<void> housekeeper::finish() {
  if (!admin_) co_return;
  stop();
  co_await background_.join();
  co_await admin_->close(loop_.now() + close_timeout);
}

task<void> housekeeper::run(time_point first) {
  co_await wake_.wait_until(first);
  time_point next_heartbeat = loop_.now();
  time_point next_check = loop_.now();
  while (!stopping_) {
    if (loop_.now() >= next_heartbeat) {
      co_await send_heartbeat();
      next_heartbeat = loop_.now() + heartbeat_interval;
    }
    if (!stopping_ && loop_.now() >= next_check) {
      const duration pause = co_await check_quota();
      next_check = loop_.now() + pause;
    }
    round_done_.set();
    co_await wake_.wait_until(std::min(next_heartbeat, next_check));
  }
}

task<void> housekeeper::send_heartbeat() {
  try {
    co_await admin_->heartbeat(loop_.now() + call_timeout);
    marker_warning_.clear();
  } catch (const std::exception& e) {
    marker_warning_ = fmt::format(
        "could not mark the run as in progress, so do not use lockmark clean during it: {}",
        e.what());
  }
}

// Returns the time until the next check.
task<duration> housekeeper::check_quota() {
  try {
    const quota_status status = co_await admin_->check_quota(loop_.now() + call_timeout);
    quota_warning_.clear();
    if (stop_reason_.empty()) stop_reason_ = status.stop_reason.value_or("");
    co_return std::max(status.recheck_after, shortest_recheck);
  } catch (const std::exception& e) {
    quota_warning_ = fmt::format("could not check the server's quota: {}", e.what());
  }
  co_return recheck_after_error;
}

}  // namespace lockmark::housekeeping
