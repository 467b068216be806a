// Cleanup that has to wait, such as closing a connection. Neither a destructor nor a catch block
// can use co_await.
//
//   const auto close = [&] { return session.close(); };
//   co_return co_await with_cleanup(read_settings(session), close);
#pragma once

#include <exception>
#include <type_traits>
#include <utility>

#include "harness/base/async/task.hpp"

namespace lockmark {

// Awaits `work`. If that throws, awaits `cleanup()` and rethrows, unless the cleanup throws too.
template <class T, class Cleanup>
task<T> with_cleanup_on_error(task<T> work, Cleanup cleanup) {
  std::exception_ptr failure;
  try {
    co_return co_await std::move(work);
  } catch (...) {
    failure = std::current_exception();
  }
  co_await cleanup();
  std::rethrow_exception(failure);
}

// The same, but `cleanup()` also follows a success.
template <class T, class Cleanup>
task<T> with_cleanup(task<T> work, Cleanup cleanup) {
  if constexpr (std::is_void_v<T>) {
    co_await with_cleanup_on_error(std::move(work), cleanup);
    co_await cleanup();
  } else {
    T result = co_await with_cleanup_on_error(std::move(work), cleanup);
    co_await cleanup();
    co_return result;
  }
}

}  // namespace lockmark
