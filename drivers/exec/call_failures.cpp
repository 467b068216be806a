#include "drivers/exec/call_failures.hpp"

#include <fmt/format.h>

#include "drivers/exec/adapter_output.hpp"

namespace lockmark::exec {

void call_failures::started(operation op, std::uint32_t client) {
  by_operation_.at(static_cast<std::size_t>(op)).started(client);
}

std::string call_failures::ended(operation op, std::uint32_t client, const outcome<nothing>& ending,
                                 const exception_text& thrown, time_point now) {
  early_exceptions& calls = by_operation_.at(static_cast<std::size_t>(op));
  if (ending.in_doubt() && !thrown.error.empty()) {
    calls.threw(client, thrown.trace.empty() ? thrown.error : thrown.trace, now);
  } else {
    calls.returned();
  }
  const bool is_error = ending.in_doubt() || ending.refused(refusal::unavailable);
  return is_error ? thrown_error_line(link_.without_secrets(thrown.error)) : "";
}

void call_failures::check(time_point now) {
  for (std::size_t op = 0; fails_early_ && op < by_operation_.size(); ++op) {
    if (!by_operation_.at(op).is_hopeless(now)) continue;
    link_.fail(fmt::format("every {} threw an exception", name_of(static_cast<operation>(op))),
               by_operation_.at(op).details());
  }
}

}  // namespace lockmark::exec
