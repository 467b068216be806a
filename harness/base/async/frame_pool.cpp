#include "harness/base/async/frame_pool.hpp"

#include <utility>

namespace lockmark {

void* frame_pool::allocate_new(std::size_t bytes) {
  // A destructor on the lists themselves would add a check to every use of them.
  struct cleanup {
    ~cleanup() {
      for (free_frame*& head : lists()) {
        while (head != nullptr) ::operator delete(std::exchange(head, head->next));
      }
    }
  };
  thread_local const cleanup at_thread_exit;
  return ::operator new(bytes);
}

}  // namespace lockmark
