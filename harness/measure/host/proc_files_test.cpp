#include "harness/measure/host/proc_files.hpp"

#include <gtest/gtest.h>

#include "harness/base/stats/random.hpp"

namespace lockmark::run {
namespace {

constexpr std::string_view sample_process =
    "71 (a) b (c) S 70 71 70 0 -1 4194304 88 0 0 0 150 50 7 3 20 0 12 0 999 5 6\n";
constexpr std::string_view sample_cores =
    "cpu  9 9 9 9 9 9 9 9 0 0\ncpu0 100 20 30 400 10 1 2 7 50 0\ncpu1 1 1 1 1 1 1 1 1 0 0\n"
    "cpu10 50 0 0 80 0 0 0 0 0 0\nintr 5 0\n";
constexpr std::string_view sample_socket =
    "   0: 0100007F:18EB 00000000:0000 0A 00000000:00000000 00:00000000 00000000   0   0 1325 1";

TEST(proc_files, a_process_may_have_any_name) {
  const process_stat p = parse_process_stat(sample_process).value_or(process_stat{});
  EXPECT_EQ(p.name, "a) b (c");
  EXPECT_EQ(p.parent, 70);
  EXPECT_DOUBLE_EQ(p.cpu_s, 2);
  EXPECT_DOUBLE_EQ(p.children_cpu_s, 0.1);
  EXPECT_EQ(p.threads, 12);
  EXPECT_FALSE(parse_process_stat(""));
  EXPECT_FALSE(parse_process_stat("71 (a) S 70"));
}

TEST(proc_files, schedstat_is_unknown_if_the_kernel_does_not_collect_it) {
  const thread_times t = parse_schedstat("2000000000 500000000 9\n").value_or(thread_times{});
  EXPECT_DOUBLE_EQ(t.running_s, 2);
  EXPECT_DOUBLE_EQ(t.waiting_s, 0.5);
  EXPECT_FALSE(parse_schedstat("0 0 0\n"));
  EXPECT_FALSE(parse_schedstat(""));
}

TEST(proc_files, only_the_wanted_cores_count) {
  const core_times t = parse_core_times(sample_cores, {0, 10, 11}).value_or(core_times{});
  EXPECT_EQ(t.cores, 2);
  EXPECT_DOUBLE_EQ(t.tasks_s, 2);
  EXPECT_DOUBLE_EQ(t.rest_s, 5);
  EXPECT_FALSE(parse_core_times(sample_cores, {5}));
  EXPECT_FALSE(parse_core_times("cpu0 1 2 3 4\n", {0}));
}

TEST(proc_files, only_listening_sockets_count) {
  const listening_socket s = parse_listening_socket(sample_socket).value_or(listening_socket{});
  EXPECT_EQ(s.port, 6379);
  EXPECT_EQ(s.inode, 1325U);
  std::string connected(sample_socket);
  EXPECT_FALSE(parse_listening_socket(connected.replace(connected.find("0A"), 2, "01")));
}

TEST(proc_files, damaged_text_gives_no_negative_time) {
  constexpr std::string_view noise = " ()-9:\nx";
  stats::random_source random(7);
  for (int i = 0; i < 2000; ++i) {
    for (const std::string_view sample : {sample_process, sample_cores, sample_socket}) {
      std::string text(sample);
      text[random.below(text.size())] = noise[random.below(noise.size())];
      text.resize(random.below(text.size() + 1));
      EXPECT_GE(parse_process_stat(text).value_or(process_stat{}).cpu_s, 0);
      EXPECT_GE(parse_schedstat(text).value_or(thread_times{}).waiting_s, 0);
      EXPECT_GE(parse_core_times(text, {0}).value_or(core_times{}).tasks_s, 0);
      parse_listening_socket(text);
    }
  }
}

}  // namespace
}  // namespace lockmark::run
