// Clients A and B, which compete for one key in `doctor` and in the lock probe. They are separate
// instances, so a lock that is reentrant within a process excludes them from each other too.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "harness/api/driver.hpp"

namespace lockmark::doctor {

inline constexpr duration retry_interval = std::chrono::milliseconds{20};

// Whether the lock refused an acquire because it is taken, as opposed to an error.
inline bool is_taken(const outcome<grant>& reply) {
  return reply.refused(refusal::busy) || reply.refused(refusal::deadline);
}

class client_pair {
 public:
  // The instances are copies of `model`, numbered from model.number, and model.id is the run's id.
  // A has model.clients clients, so that it can take every permit of a semaphore.
  client_pair(loop& l, driver& lock, instance model);

  // Connects A (0), B (1) or a third instance (2) that takes no lock. Throws as driver::open.
  task<void> open(std::uint32_t which, time_point deadline);
  // Closes every open session. Returns the first error, or an empty text.
  task<std::string> close();

  session& a() const { return *sessions_[0]; }
  session& b() const { return *sessions_[1]; }

  // Acquires, and polls until the deadline if the lock does not wait on the server.
  task<outcome<grant>> acquire(session& client, request r);

  // "release failed (CAUSE)", with the driver's last error if it reported one.
  // REQUIRES: not reply.done().
  template <class T>
  std::string failure_of(std::string_view call, const outcome<T>& reply) const {
    const std::string_view ending =
        reply.refused() ? name_of(reply.why_refused()) : name_of(reply.why_in_doubt());
    return std::string(call) + " failed (" +
           (last_error_.empty() ? std::string(ending) : last_error_) + ")";
  }
  void forget_error() { last_error_.clear(); }

 private:
  loop& loop_;
  driver& driver_;
  const instance model_;
  std::string last_error_;
  std::array<std::unique_ptr<session>, 3> sessions_;
};

}  // namespace lockmark::doctor
