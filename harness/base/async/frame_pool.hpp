// Memory for coroutine frames.
//
// Each thread keeps its freed frames in one list per size class until it exits. A frame's size is a
// compile-time constant, so reusing one takes a few instructions and no search.
#pragma once

#include <array>
#include <cstddef>
#include <new>

namespace lockmark {

class frame_pool {
 public:
  [[gnu::always_inline]] static void* allocate(std::size_t bytes) {
    const std::size_t size_class = bytes / class_width;
    if (size_class >= classes) return ::operator new(bytes);
    free_frame* const frame = lists()[size_class];
    if (frame == nullptr) [[unlikely]] {
      return allocate_new((size_class + 1) * class_width);
    }
    lists()[size_class] = frame->next;
    return frame;
  }

  [[gnu::always_inline]] static void release(void* frame, std::size_t bytes) noexcept {
    const std::size_t size_class = bytes / class_width;
    if (size_class >= classes) return ::operator delete(frame);
    lists()[size_class] = new (frame) free_frame{lists()[size_class]};
  }

 private:
  static constexpr std::size_t class_width = 64;
  static constexpr std::size_t classes = 64;

  struct free_frame {
    free_frame* next;
  };

  [[gnu::always_inline]] static std::array<free_frame*, classes>& lists() {
    static constinit thread_local std::array<free_frame*, classes> heads{};
    return heads;
  }
  static void* allocate_new(std::size_t bytes);
};

}  // namespace lockmark
