#include "harness/base/async/background_call.hpp"

#include <fcntl.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <thread>

#include "harness/base/async/fd_watch.hpp"

namespace lockmark {

background_call::background_call(std::function<void()> work) : state_(std::make_shared<state>()) {
  state_->event = unique_fd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  std::thread([shared = state_, work = std::move(work)] {
    work();
    shared->is_done = true;
    ::eventfd_write(shared->event.get(), 1);
  }).detach();
}

task<bool> background_call::wait(loop& l, time_point deadline) const {
  // A loop can watch a descriptor only once, so each waiter needs a duplicate.
  const unique_fd event(::fcntl(state_->event.get(), F_DUPFD_CLOEXEC, 0));
  if (event && !is_done()) {
    fd_watch watch(l, event.get());
    co_await watch.wait(fd_watch::readable, deadline);
  }
  // Poll if the process is out of descriptors.
  while (!is_done() && l.now() < deadline) {
    co_await l.sleep_until(std::min(deadline, l.now() + std::chrono::milliseconds{5}));
  }
  co_return is_done();
}

}  // namespace lockmark
