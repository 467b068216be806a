// Lets a task await an asynchronous operation of an Asio socket.
#pragma once

#include <asio/buffer.hpp>
#include <coroutine>
#include <cstddef>
#include <system_error>

#include "harness/base/async/loop.hpp"

namespace lockmark {

// `start(handler)` begins the operation. Awaiting it sets `error` and gives the number of bytes.
template <class Start>
class [[nodiscard]] socket_call : public std::suspend_always {
 public:
  socket_call(loop& l, std::error_code& error, Start start)
      : loop_(&l), error_(&error), start_(start) {}

  void await_suspend(std::coroutine_handle<> caller) {
    start_([this, caller](const std::error_code& error, std::size_t bytes = 0) {
      *error_ = error;
      bytes_ = bytes;
      loop_->resume_now(caller);
    });
  }
  std::size_t await_resume() const { return bytes_; }

 private:
  loop* loop_;
  std::error_code* error_;
  Start start_;
  std::size_t bytes_ = 0;
};

template <class Socket>
auto read_socket(loop& l, Socket& from, asio::mutable_buffer room, std::error_code& error) {
  return socket_call(l, error, [&from, room](auto done) { from.async_read_some(room, done); });
}

template <class Socket>
auto write_socket(loop& l, Socket& to, asio::const_buffer bytes, std::error_code& error) {
  return socket_call(l, error, [&to, bytes](auto done) { to.async_write_some(bytes, done); });
}

}  // namespace lockmark
