#include "drivers/exec/library_options.hpp"

#include <gmock/gmock.h>

#include "harness/base/errors.hpp"

namespace lockmark::exec {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Optional;
using testing::ThrowsMessage;

bool accepts(std::string_view lock, std::string_view name, std::string_view value) {
  const std::vector<lock_option> all = library_options(lock);
  const auto found = std::ranges::find(all, name, &lock_option::name);
  return found != all.end() && found->accepts(value);
}

TEST(library_options, take_only_values_that_every_adapter_reads_alike) {
  for (const char* value : {"", "0ms", "200ms"}) {
    EXPECT_TRUE(accepts("exec/node_redlock", "retry_delay", value)) << value;
  }
  for (const char* value : {"200", "ms", "1s", "1.5ms", "010ms", "-1ms", "3600001ms"}) {
    EXPECT_FALSE(accepts("exec/node_redlock", "retry_delay", value)) << value;
  }
  EXPECT_TRUE(accepts("exec/redsync", "drift_factor", "0.02"));
  for (const char* value : {"0", "0.", "0.0", "1.5", "0.1x", "0.-1"}) {
    EXPECT_FALSE(accepts("exec/redsync", "drift_factor", value)) << value;
  }
  EXPECT_FALSE(accepts("exec/redsync", "tries", "0"));
  EXPECT_FALSE(accepts("exec/curator_5.4", "max_retries", "30"));
  EXPECT_TRUE(library_options("exec/lock").empty());
}

TEST(library_options, are_refused_if_the_library_would_ignore_them) {
  const auto check = [](const char* lock, const option_values& options) {
    return [=] { check_library_options(lock, options); };
  };
  EXPECT_THAT(check("exec/node_redlock", {{"retries", "off"}, {"retry_count", "3"}}),
              ThrowsMessage<usage_error>(HasSubstr("ignores it with options.retries=off")));
  EXPECT_THAT(check("exec/etcd", {{"keepalive_timeout", "5ms"}}),
              ThrowsMessage<usage_error>(HasSubstr("without options.keepalive_time")));
  EXPECT_NO_THROW(check("exec/node_redlock", {{"retries", "off"}, {"retry_count", ""}})());
  EXPECT_NO_THROW(check("exec/redsync", {{"retries", "off"}, {"pool_size", "2"}})());
}

TEST(library_options, warn_if_the_wait_ends_before_the_retries) {
  const option_values ten{{"retry_count", "10"}};
  EXPECT_THAT(retries_cut_short("exec/node_redlock", ten, 1s),
              Optional(HasSubstr("retry_count=10 needs about 2s")));
  EXPECT_FALSE(retries_cut_short("exec/node_redlock", ten, 3s));
  EXPECT_FALSE(retries_cut_short("exec/node_redlock", {}, 0s));
  EXPECT_FALSE(retries_cut_short("exec/redsync", {{"tries", "1"}}, 0s));
  EXPECT_TRUE(retries_cut_short("exec/redis_py", {{"sleep", "500ms"}}, 100ms));
}

}  // namespace
}  // namespace lockmark::exec
