// The coroutine type of the whole project. A task starts when it is awaited, and stays on one
// thread.
//
// Awaiting a task calls it like a function. If it finishes without waiting, the caller never
// suspends. Otherwise the task resumes its caller when it finishes. The stack therefore grows only
// with the nesting of tasks, even where the compiler makes no tail calls.
#pragma once

#include <coroutine>
#include <exception>
#include <optional>
#include <type_traits>
#include <utility>

#include "harness/base/async/frame_pool.hpp"

namespace lockmark {

template <class T>
struct task_result {
  template <class U>
  void return_value(U&& result) {
    value.emplace(std::forward<U>(result));
  }
  std::optional<T> value;
};

template <>
struct task_result<void> {
  void return_void() {}
};

// The part of a promise that does not depend on the result's type.
struct task_state {
  struct resume_caller : std::suspend_always {
    template <class Promise>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> self) const noexcept {
      return self.promise().caller;
    }
  };

  // NOLINTNEXTLINE(misc-new-delete-overloads): the sized form below is its counterpart.
  [[gnu::always_inline]] static void* operator new(std::size_t bytes) {
    return frame_pool::allocate(bytes);
  }
  [[gnu::always_inline]] static void operator delete(void* frame, std::size_t bytes) {
    frame_pool::release(frame, bytes);
  }

  std::suspend_always initial_suspend() const noexcept { return {}; }
  resume_caller final_suspend() const noexcept { return {}; }
  void unhandled_exception() noexcept { failure = std::current_exception(); }

  std::coroutine_handle<> caller = std::noop_coroutine();
  std::exception_ptr failure;
};

template <class T>
class [[nodiscard]] task {
 public:
  using value_type = T;

  struct promise_type : task_state, task_result<T> {
    // An aggregate would be initialized from the coroutine's arguments.
    promise_type() = default;
    task get_return_object() { return task{handle::from_promise(*this)}; }
  };

  task(task&& other) noexcept : frame_(std::exchange(other.frame_, nullptr)) {}
  task& operator=(task&&) = delete;
  [[gnu::always_inline]] ~task() {
    if (frame_) frame_.destroy();
  }

  // REQUIRES: a task is awaited at most once.
  [[gnu::always_inline]] bool await_ready() const {
    frame_.resume();
    return frame_.done();
  }
  void await_suspend(std::coroutine_handle<> caller) const noexcept {
    frame_.promise().caller = caller;
  }
  T await_resume() {
    const task finished = std::move(*this);
    promise_type& promise = finished.frame_.promise();
    if (promise.failure) [[unlikely]] {
      std::rethrow_exception(promise.failure);
    }
    if constexpr (!std::is_void_v<T>) return std::move(*promise.value);
  }

 private:
  using handle = std::coroutine_handle<promise_type>;
  explicit task(handle frame) : frame_(frame) {}

  handle frame_;
};

}  // namespace lockmark
