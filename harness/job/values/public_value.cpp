#include "harness/job/values/public_value.hpp"

#include <algorithm>
#include <string_view>

#include "harness/base/strings.hpp"
#include "harness/base/words.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::config {
namespace {

// The locks are above this layer. runner/jobs/public_choices_test.cpp checks that none is missing.
constexpr std::string_view choices_of_locks =
    "acquire all answer cached check client close command compare_then_del counters curator data "
    "db del downgraded downgraded_5.4 existing exists fair fenced hangs ignore insert kazoo loaded "
    "local lock multi mutex next none nowait on_demand open own prepare primary pubsub read "
    "read_committed release renew repeatable_read script secondary semaphore semaphore_mutex "
    "serializable server skip_locked spin throws wipe write";

bool is_number_with_unit(std::string_view value) {
  constexpr std::string_view units = "% /s /m /h b kb mb gb kib mib gib";
  const std::size_t end = std::min(value.find_first_not_of("+-.0123456789"), value.size());
  return end > 0 && (end == value.size() || is_one_of(lower_case(value.substr(end)), units));
}

}  // namespace

bool is_public_value(std::string_view value) {
  return value.empty() || is_number_with_unit(value) || parse_number(value) ||
         parse_duration(value) || parse_bool(value) ||
         is_one_of(lower_case(value), choices_of_locks);
}

}  // namespace lockmark::config
