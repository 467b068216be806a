// Tells the errors of the guarded rows from those of the lock, whose server may be the same kind.
#pragma once

#include <string>
#include <utility>

#include "harness/api/driver.hpp"

namespace lockmark::run {

// `has_own_driver` is false for rows that belong to the lock.
template <class T>
task<T> call_resource(task<T> call, bool has_own_driver = true) {
  try {
    co_return co_await std::move(call);
  } catch (const no_server& e) {
    if (!has_own_driver) throw;
    throw no_server(std::string("resource: ") + e.what());
  }
}

}  // namespace lockmark::run
