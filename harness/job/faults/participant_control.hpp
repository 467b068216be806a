// A fault's view of the run's participants: processes that can be killed and stopped.
//
// All calls come from the run controller's thread.
#pragma once

#include <cstdint>
#include <optional>

#include "harness/base/async/task.hpp"
#include "harness/base/time/clock.hpp"

namespace lockmark {
class loop;
}

namespace lockmark::faults {

enum class participant_signal : std::uint8_t { kill, pause, resume };

class participant_control {
 public:
  virtual ~participant_control() = default;

  virtual std::uint32_t count() const = 0;  // they are numbered from 0
  virtual bool lives(std::uint32_t which) const = 0;
  // The number of keys it holds. For a participant on another machine, call refresh() first.
  virtual std::int64_t holding(std::uint32_t which) const = 0;
  virtual task<void> refresh(loop&) { co_return; }

  // The signal is in force on return. Returns a time just before it, on this machine's clock, or
  // nothing if `only_if_holding` is set and the participant no longer holds a key. Throws no_server
  // if the participant's machine is lost.
  virtual task<std::optional<time_point>> send(loop& l, std::uint32_t which,
                                               participant_signal what, bool only_if_holding) = 0;
};

}  // namespace lockmark::faults
