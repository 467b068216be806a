#include "harness/measure/logged_errors.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/base/stats/random.hpp"

namespace lockmark::run {
namespace {

using testing::ElementsAre;
using testing::FieldsAre;
using testing::IsEmpty;

TEST(logged_errors, counts_an_exception_once_without_its_header_and_trace) {
  std::string log;
  for (int n = 0; n < 3; ++n) {
    const std::string error =
        fmt::format("PoolException: no free slot for k{}, raise 'poolSize' or wait for longer", n);
    log += fmt::format(
        "[run-0000] [client-{0}] ERROR org.example.Lock - {1}\n[run-0000] Wrapper: {1}\n"
        "[run-0000] \tat org.example.Lock.fail(Lock.java:7)\n[run-0000] Caused by: {1}\n",
        n, error);
  }
  EXPECT_THAT(errors_in_log(log).texts,
              ElementsAre(FieldsAre(
                  "PoolException: no free slot for k0, raise 'poolSize' or wait for longer", 3,
                  error_origin::driver)));
}

TEST(logged_errors, reads_other_formats_and_ignores_ordinary_lines) {
  const error_counts found = errors_in_log(
      "[a] WARNING:pool:connection pool is full\n[a] INFO retrying after a failure\n"
      "[a] 2026/01/02 03:04:05 dial 10.0.0.1:6379 failed\n[a] connected\n"
      "[b] 2026/01/02 03:04:09 dial 10.0.0.2:6379 failed");
  EXPECT_THAT(found.texts,
              ElementsAre(FieldsAre("2026/01/02 03:04:05 dial 10.0.0.1:6379 failed", 2,
                                    error_origin::driver),
                          FieldsAre("pool:connection pool is full", 1, error_origin::driver)));
}

TEST(logged_errors, leaves_out_errors_that_calls_have_reported) {
  error_counts reported;
  reported.add("OperationalError: (1213, 'Deadlock found')");
  EXPECT_THAT(errors_in_log("[a] db.OperationalError: (1213, 'Deadlock found')\n", reported).texts,
              IsEmpty());
}

TEST(logged_errors, counts_every_line_however_many_kinds_there_are) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    stats::random_source random(seed);
    std::string log;
    std::uint64_t common = 0;
    for (int n = 0; n < 300; ++n) {
      const bool is_common = random.below(3) == 0;
      common += is_common ? 1 : 0;
      const std::string word(1 + random.below(40), 'x');
      log += fmt::format("[a] ERROR {} for {}.\n", is_common ? "no slot" : word, 1000 + n);
    }
    const error_counts found = errors_in_log(log);
    EXPECT_EQ(found.total(), 300U);
    EXPECT_EQ(found.texts.at(0).count, common);
  }
}

}  // namespace
}  // namespace lockmark::run
