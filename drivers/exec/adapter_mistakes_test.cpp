// How mistakes in an adapter are noticed and shown.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "drivers/exec/adapter_output.hpp"
#include "drivers/exec/call_failures.hpp"
#include "drivers/exec/handshake_warnings.hpp"

namespace lockmark::exec {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(adapter_output, keeps_its_lines_and_indentation) {
  EXPECT_EQ(appended_output(" \n"), "");
  EXPECT_EQ(appended_output("no heap\n"), ": no heap");
  EXPECT_EQ(appended_output("a.py, line 3\r\n\n    x = (\n        ^\x1b[0m\n"),
            ":\n  a.py, line 3\n      x = (\n          ^ [0m");
}

TEST(adapter_output, loses_only_its_middle) {
  std::string text;
  for (int line = 1; line <= 100; ++line) text += "line " + std::to_string(line) + "\n";
  EXPECT_THAT(appended_output(text), AllOf(testing::StartsWith(":\n  line 1\n"),
                                           HasSubstr("line 15\n  ... (70 more lines)\n  line 86"),
                                           testing::EndsWith("line 100")));
  EXPECT_LT(appended_output(std::string(100'000, 'x')).size(), 2100U);
  const std::string sentence = std::string(400, 'a') + " Could not find " + std::string(400, 'b');
  EXPECT_THAT(appended_output(sentence + "\nnext line"), HasSubstr(sentence));
}

TEST(adapter_output, keeps_a_thrown_error_readable_in_any_script) {
  EXPECT_EQ(thrown_error_line("FehlerÜ: 锁\n\x1b"), "FehlerÜ: 锁\\x0a\\x1b");
  EXPECT_EQ(thrown_error_line(std::string(199, 'x') + "锁"),
            std::string(199, 'x') + "... (202 bytes)");
  EXPECT_THAT(thrown_error_line(std::string(190, 'x') + " one transaction"),
              testing::EndsWith("x one... (206 bytes)"));
}

TEST(early_exceptions, are_hopeless_only_if_no_call_can_still_return) {
  const time_point start{1s};
  early_exceptions calls;
  calls.started(0);
  calls.started(1);
  calls.threw(0, "first", start);
  calls.started(0);
  EXPECT_FALSE(calls.is_hopeless(start + 1h)) << "client 1 may be waiting for the lock";
  calls.threw(1, "second", start + 1ms);
  EXPECT_FALSE(calls.is_hopeless(start + 2ms));
  EXPECT_TRUE(calls.is_hopeless(start + 1s));
  EXPECT_EQ(calls.details(), "first");
  calls.returned();
  calls.threw(0, "later", start + 2s);
  EXPECT_FALSE(calls.is_hopeless(start + 1h));
}

TEST(handshake_warnings, name_unknown_features) {
  EXPECT_THAT(handshake_warnings({.features = {"lease", "reentrent", "watchdog"}}, {}, {}),
              ElementsAre(AllOf(HasSubstr("\"reentrent\""), HasSubstr("reentrant"))));
}

TEST(handshake_warnings, name_options_that_are_read_neither_now_nor_later) {
  const std::filesystem::path folder = testing::TempDir() + "warnings" + std::to_string(getpid());
  std::filesystem::create_directories(folder);
  const std::string file = folder / "lock.js";
  std::ofstream(file) << "options.retries; options['pause']; let retry;";
  const option_values options{
      {"client", file}, {"retry", "1"}, {"retries", "1"}, {"pause", "1"}, {"early", "1"}};
  answer handshake;
  EXPECT_THAT(handshake_warnings(handshake, options, {"./program"}), IsEmpty());
  EXPECT_THAT(handshake_warnings(handshake, options, {"node", file}),
              ElementsAre(HasSubstr("options.early "), HasSubstr("options.retry ")));
  handshake.unread_options = {"client", "retry", "retries", "pause"};
  EXPECT_THAT(handshake_warnings(handshake, options, {"node", file}),
              ElementsAre(HasSubstr("options.retry is set, but the adapter never reads it")));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace lockmark::exec
