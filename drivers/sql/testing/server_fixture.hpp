// The part of a test against a real server that is the same for MySQL and PostgreSQL.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <stdexcept>
#include <vector>

#include "drivers/sql/testing/drivers.hpp"
#include "harness/base/async/scope.hpp"

namespace lockmark::sql {

// One run. `locks` is a driver for the default lock until use() replaces it.
struct server_fixture : testing::Test {
  struct backend {
    std::vector<lock_kind> kinds;
    std::string target;
    std::string_view default_lock;
    duration lease{};  // of every request
  };
  explicit server_fixture(backend b) : tested(std::move(b)) {}

  backend tested;
  real_clock clock;
  loop l{clock};
  names run{.run = "t" + std::to_string(clock.now().time_since_epoch().count() % 1'000'000'000),
            .keys = {"k0", "k1", "o'Neill", "O'Neill"}};
  std::unique_ptr<driver> locks = make(tested.target);
  std::uint32_t opened = 0;

  // An empty `lock` is the default lock.
  std::unique_ptr<driver> make(std::string url, std::string_view lock = "",
                               const option_values& chosen = {}) const {
    if (lock.empty()) lock = tested.default_lock;
    const auto kind = std::ranges::find(tested.kinds, lock, &lock_kind::name);
    if (kind == tested.kinds.end()) throw std::logic_error("no such lock");
    return make_driver(*kind, std::move(url), run, chosen);
  }

  void use(std::string_view lock, const option_values& chosen = {}) {
    locks = make(tested.target, lock, chosen);
  }

  time_point in(duration d) const { return l.now() + d; }
  request ask(std::uint32_t key, duration within, std::uint32_t client = 0) const {
    return {.key = key,
            .client = client,
            .lease = tested.lease,
            .deadline = in(within),
            .grace = std::chrono::seconds{5}};
  }

  // A session with its own identity.
  task<std::unique_ptr<session>> open(std::uint32_t clients) {
    const instance who = numbered_instance(opened++, clients);
    co_return co_await locks->open(l, who, in(enough));
  }
};

}  // namespace lockmark::sql
