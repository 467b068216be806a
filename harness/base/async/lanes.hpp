// Runs many tasks of one kind concurrently, but only a limited number at a time.
//
//   co_await in_lanes(l, connections.size(), 48, connect_one);   // connect_one(i) for each i
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <type_traits>
#include <utility>
#include <vector>

#include "harness/base/async/loop.hpp"

namespace lockmark {

// Runs `each` for 0 to count - 1, started in this order, at most `lanes` (> 0) at a time. After an
// exception no further task starts; once those in progress have ended, rethrows the first
// exception.
task<void> in_lanes(loop& l, std::size_t count, std::size_t lanes,
                    std::function<task<void>(std::size_t)> each);

// The same for tasks that have a result, by default all at once. The results are in order.
template <class Each, class Result = std::invoke_result_t<Each, std::size_t>::value_type>
task<std::vector<Result>> gather(loop& l, std::size_t count, Each each,
                                 std::size_t lanes = SIZE_MAX) {
  std::vector<Result> results(count);
  const auto store = [](task<Result> t, Result& to) -> task<void> { to = co_await std::move(t); };
  const auto one = [&](std::size_t i) { return store(each(i), results[i]); };
  co_await in_lanes(l, count, lanes, one);
  co_return results;
}

}  // namespace lockmark
