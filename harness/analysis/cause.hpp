// One reason why the clients of a run waited.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "harness/analysis/factors.hpp"
#include "harness/base/messages/messages.hpp"

namespace lockmark::run {

// The values are explained under "Bottleneck" in docs/design/measurement.md.
enum class cause_kind : std::uint8_t {
  none,
  unknown,
  clients,
  hot_key,
  late_wake,
  slow_acquire,
  slow_release,
  pool,
  hidden_pool,
  server,
  load_generator,
  deadlock,
  starvation,
  errors,
  outage,
  hang
};

std::string_view name_of(cause_kind kind);

// What would have to grow for more throughput, or what interrupted it.
enum class resource : std::uint8_t {
  clients,
  keys,
  pool,
  server,
  load_generator,
  host,
  stalls,
  outage
};

struct cause {
  cause_kind kind = cause_kind::unknown;
  message advice{""};  // the finding, and a remedy if one is known to help
  resource limit = resource::server;
  double ns = 0;  // of the clients' time
};

inline cause key_cause(message advice) {
  return {cause_kind::hot_key, std::move(advice), resource::keys};
}

inline cause client_cause(message advice, double ns = 0) {
  return {cause_kind::clients, std::move(advice), resource::clients, ns};
}

}  // namespace lockmark::run
