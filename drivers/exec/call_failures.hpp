// Handles the failed calls of one adapter process, whether they were requested or planned.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "drivers/exec/early_exceptions.hpp"
#include "drivers/exec/link.hpp"

namespace lockmark::exec {

class call_failures {
 public:
  explicit call_failures(link& adapter) : link_(adapter) {}

  void started(operation op, std::uint32_t client);
  // Returns the error on one line and without secrets, or nothing if the outcome is no error.
  std::string ended(operation op, std::uint32_t client, const outcome<nothing>& ending,
                    const exception_text& thrown, time_point now);

  void fail_early() { fails_early_ = true; }
  // After fail_early(), kills the adapter if an operation has only ever thrown exceptions.
  void check(time_point now);

 private:
  link& link_;
  bool fails_early_ = false;
  std::array<early_exceptions, 3> by_operation_;
};

}  // namespace lockmark::exec
