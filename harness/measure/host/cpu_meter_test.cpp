// Finding and measuring the processes of a run, in a made-up /proc.
#include "harness/measure/host/cpu_meter.hpp"

#include <fmt/core.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <thread>

#include "harness/measure/host/run_processes.hpp"

namespace lockmark::run {
namespace {

class fake_proc : public testing::Test {
 protected:
  static constexpr int self = 100;
  using pids = std::set<int>;

  struct use {
    int ticks = 0;
    int children_ticks = 0;
    std::int64_t waiting_ms = 0;  // of each thread
    int threads = 1;
  };

  void SetUp() override {
    ASSERT_NE(mkdtemp(root_.data()), nullptr);
    process(1, "init", 0);
    process(self, "lockmark", 1);
    cores(0, 0);
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  void write(const std::string& name, const std::string& text) const {
    const std::filesystem::path file = root_ + "/" + name;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text;
  }
  void process(int pid, const char* name, int parent) const { process(pid, name, parent, use{}); }
  void process(int pid, const char* name, int parent, const use& u) const {
    write(fmt::format("{}/stat", pid),
          fmt::format("{} ({}) S {} 0 0 0 0 0 0 0 0 0 {} 0 {} 0 20 0 {} 0\n", pid, name, parent,
                      u.ticks, u.children_ticks, u.threads));
    for (int tid = pid; tid < pid + u.threads; ++tid) {
      write(fmt::format("{}/task/{}/schedstat", pid, tid),
            fmt::format("0 {} 1\n", u.waiting_ms * 1'000'000));
    }
  }
  void remove(const std::string& name) const { std::filesystem::remove_all(root_ + "/" + name); }
  // The ticks of each of the two cores that the run may use. A third one is always busy.
  void cores(int busy, int idle) const {
    write("stat", fmt::format("cpu0 {0} 0 0 {1} 0 0 0 0\ncpu1 {0} 0 0 {1} 0 0 0 0\n"
                              "cpu2 {2} 0 0 0 0 0 0 0\n",
                              busy, idle, busy + idle));
  }
  void listens_on_6379(int pid) const {
    write("net/tcp", "sl local_address\n0: 0100007F:18EB 00000000:0000 0A 0:0 0:0 0 0 0 77 1\n");
    const std::filesystem::path folder = fmt::format("{}/{}/fd", root_, pid);
    std::filesystem::create_directories(folder);
    std::filesystem::create_symlink("socket:[77]", folder / "6");
  }
  std::optional<pids> roots(const char* host, bool has_agents = false) const {
    return find_run_roots(root_, self, {{{host, 6379}}, {{"redis-server"}}}, has_agents);
  }
  template <class Change>
  self_measurement one_second_of(Change change) const {
    cpu_meter meter(root_, {self}, {0, 1});
    meter.start(time_point{});
    change();
    self_measurement m;
    meter.stop(time_point{} + std::chrono::seconds{1}, m);
    return m;
  }

  std::string root_ = testing::TempDir() + "lockmark-proc-XXXXXX";
};

TEST_F(fake_proc, a_node_has_the_cpu_time_of_its_children_and_not_that_of_lockmark) {
  process(101, "postgres", self, {.ticks = 100});
  process(102, "postgres", 101, {.ticks = 20});
  process(103, "postgres", 101, {.ticks = 5});
  cpu_meter meter(root_, {self}, {0, 1}, {{"primary", 101}});
  meter.start(time_point{});
  process(self, "lockmark", 1, {.ticks = 90});
  process(101, "postgres", self, {.ticks = 110, .children_ticks = 15});
  process(102, "postgres", 101, {.ticks = 50, .waiting_ms = 70});
  remove("103");
  self_measurement unused;
  const cpu_period used = meter.stop(time_point{} + std::chrono::seconds{1}, unused);
  ASSERT_EQ(used.nodes.size(), 1U);
  EXPECT_NEAR(used.nodes[0].cpu_s, 0.5, 1e-9);
  EXPECT_NEAR(used.nodes[0].core_wait_s, 0.07, 1e-9);
  remove("101");
  EXPECT_TRUE(meter.stop(time_point{} + std::chrono::seconds{2}, unused).nodes.empty());
}

TEST_F(fake_proc, a_thread_at_idle_priority_does_not_count_as_waiting_for_a_core) {
  const auto waiting_cores = [this](int policy) {
    self_measurement m;
    std::jthread([&] {
      const sched_param none{};
      ASSERT_EQ(sched_setscheduler(0, policy, &none), 0);
      const std::string times = fmt::format("{}/task/{}/schedstat", self, gettid());
      process(self, "lockmark", 1, {.threads = 2});
      write(times, "0 0 1\n");
      m = one_second_of([&] { write(times, "0 900000000 1\n"); });
    }).join();
    return m.run_queue_cores.value_or(-1);
  };
  EXPECT_NEAR(waiting_cores(SCHED_OTHER), 0.9, 1e-9);
  EXPECT_EQ(waiting_cores(SCHED_IDLE), 0);
}

TEST_F(fake_proc, a_run_with_its_own_server_does_not_adopt_others) {
  process(101, "redis-server", self);
  listens_on_6379(101);
  process(200, "redis-server", 1);
  EXPECT_EQ(roots("127.0.0.1"), pids{self});
}

TEST_F(fake_proc, a_server_that_someone_else_started_is_found_by_its_port) {
  process(200, "python3", 1);
  process(300, "cc1plus", 1);
  listens_on_6379(200);
  EXPECT_EQ(roots("localhost"), (pids{self, 200}));
}

TEST_F(fake_proc, a_server_of_another_user_is_found_by_its_name) {
  process(200, "redis-server", 1);
  process(300, "postgres", 1);
  listens_on_6379(1);
  EXPECT_EQ(roots("127.0.0.1"), (pids{self, 200}));
}

TEST_F(fake_proc, nothing_is_measured_beside_an_invisible_local_server) {
  EXPECT_EQ(roots("127.0.0.1"), std::nullopt);
  EXPECT_EQ(roots("db.example"), pids{self});
}

TEST_F(fake_proc, a_coordinator_is_measured_only_beside_a_server_or_an_agent) {
  process(200, "redis-server", 1);
  EXPECT_EQ(roots("db.example", true), std::nullopt);
  EXPECT_EQ(roots("127.0.0.1", true), (pids{self, 200}));
  remove("200");
  process(300, "lockmark", 1);
  write("300/cmdline", std::string("lockmark\0agent\0", 15));
  EXPECT_EQ(roots("db.example", true), (pids{self, 300}));
}

TEST_F(fake_proc, other_programs_used_what_the_run_did_not) {
  process(101, "lm-keeper", self);
  process(50, "postgres", 101, {.ticks = 500, .waiting_ms = 9000});
  process(300, "cc1plus", 1);
  const self_measurement m = one_second_of([&] {
    process(self, "lockmark", 1, {.ticks = 10, .waiting_ms = 250});
    process(50, "postgres", 101, {.ticks = 520, .waiting_ms = 9500});
    process(60, "postgres", 50, {.ticks = 10, .waiting_ms = 250});
    process(300, "cc1plus", 1, {.ticks = 160, .waiting_ms = 700});
    cores(100, 0);
  });
  EXPECT_NEAR(m.other_programs_cores.value_or(-1), 1.6, 1e-9);
  EXPECT_NEAR(m.run_queue_cores.value_or(-1), 1, 1e-9);
  EXPECT_NEAR(m.sharing.run_cores, 0.4, 1e-9);
  EXPECT_EQ(m.sharing.cores, 2);
}

TEST_F(fake_proc, a_process_that_ends_counts_with_its_time_in_the_window) {
  process(101, "adapter", self, {.ticks = 300});
  const self_measurement m = one_second_of([&] {
    remove("101");
    process(self, "lockmark", 1, {.children_ticks = 380});
    cores(50, 50);
  });
  EXPECT_NEAR(m.other_programs_cores.value_or(-1), 0.2, 1e-9);
}

TEST_F(fake_proc, idle_time_corrects_ticks_that_overstate_the_use) {
  const self_measurement m = one_second_of([&] { cores(40, 95); });
  EXPECT_NEAR(m.other_programs_cores.value_or(-1), 0.1, 1e-9);
}

TEST_F(fake_proc, the_waiting_of_many_threads_is_estimated) {
  process(1000, "java", self, {.threads = 600});
  const self_measurement m =
      one_second_of([&] { process(1000, "java", self, {.waiting_ms = 10, .threads = 600}); });
  EXPECT_NEAR(m.run_queue_cores.value_or(-1), 6, 0.1);
}

TEST_F(fake_proc, missing_files_leave_the_results_unset) {
  remove("stat");
  remove("100/task");
  const self_measurement m = one_second_of([] {});
  EXPECT_FALSE(m.other_programs_cores || m.run_queue_cores);
  remove("100");
  EXPECT_EQ(roots("db.example"), std::nullopt);
}

}  // namespace
}  // namespace lockmark::run
