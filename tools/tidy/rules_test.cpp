// Every rule can fail: bad snippets, each beside the nearest good one.
#include "tools/tidy/rules.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::tidy {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

std::vector<std::string> texts(const std::vector<violation>& found) {
  std::vector<std::string> result;
  for (const violation& v : found) result.push_back(text_of(v));
  return result;
}

std::vector<std::string> includes(std::string_view path, const std::string& included) {
  return texts(check_includes(path, fmt::format("// About.\n#include \"{}\"\n", included)));
}

std::vector<std::string> code(std::string_view path, const std::string& text) {
  return texts(check_code(path, text));
}

std::string times(int n, const std::string& line) {
  std::string text;
  for (int i = 0; i < n; ++i) text += line;
  return text;
}

// Only the layers above it know drivers, workloads and servers; tests may use those that need no
// server.
TEST(includes, harness_knows_no_backend) {
  EXPECT_THAT(
      includes("harness/engine/run/worker.cpp", "drivers/redis/redis.hpp"),
      ElementsAre(HasSubstr("harness/engine/run/worker.cpp:2: includes drivers/redis/redis.hpp; "
                            "the harness knows no backend")));
  EXPECT_THAT(includes("harness/engine/run/worker.cpp", "drivers/memory/memory.hpp"), SizeIs(1));
  EXPECT_THAT(includes("harness/engine/run/worker.cpp", "workloads/mutex.hpp"), SizeIs(1));
  EXPECT_THAT(includes("harness/engine/run/run_test.cpp", "deploy/local/cluster.hpp"), SizeIs(1));
  EXPECT_THAT(includes("harness/engine/run/run_test.cpp", "drivers/memory/memory.hpp"), IsEmpty());
  EXPECT_THAT(includes("program/catalogue.cpp", "drivers/redis/redis.hpp"), IsEmpty());
}

TEST(includes, point_from_the_program_through_studies_and_the_runner_to_the_engine) {
  EXPECT_THAT(includes("program/x.cpp", "studies/gate/x.hpp"), IsEmpty());
  EXPECT_THAT(includes("studies/gate/x.cpp", "studies/gate/report/x.hpp"), IsEmpty());
  EXPECT_THAT(includes("studies/gate/x.cpp", "runner/runner.hpp"), IsEmpty());
  EXPECT_THAT(includes("studies/gate/x.cpp", "studies/table/x.hpp"), SizeIs(1));
  EXPECT_THAT(includes("studies/gate/x.cpp", "program/options/groups.hpp"), SizeIs(1));
  EXPECT_THAT(includes("runner/x.cpp", "studies/gate/x.hpp"), SizeIs(1));
  EXPECT_THAT(includes("harness/output/x_test.cpp", "studies/table/x.hpp"), SizeIs(1));
  EXPECT_THAT(includes("harness/engine/run/x.cpp", "runner/runner.hpp"), SizeIs(1));
}

TEST(includes, a_layer_of_the_harness_uses_only_those_below_it) {
  const std::array layers{"base", "api", "job", "measure", "analysis", "engine", "output"};
  for (std::size_t mine = 0; mine < layers.size(); ++mine) {
    for (std::size_t other = 0; other < layers.size(); ++other) {
      const std::string path = fmt::format("harness/{}/x.cpp", layers[mine]);
      const std::string included = fmt::format("harness/{}/y.hpp", layers[other]);
      EXPECT_THAT(includes(path, included), SizeIs(other > mine ? 1 : 0)) << path << included;
    }
  }
  EXPECT_THAT(includes("harness/analysis/x_test.cpp", "harness/engine/y.hpp"), IsEmpty());
  EXPECT_THAT(includes("harness/x.cpp", "vector"), ElementsAre(HasSubstr("is in no layer")));
  EXPECT_THAT(includes("harness/more/x.cpp", "vector"), SizeIs(1));
}

// Code that computes does not wait.
TEST(includes, calculating_parts_know_no_loop) {
  for (const char* part : {"base/time", "job/pace", "base/stats", "measure/check", "job"}) {
    const std::string path = fmt::format("harness/{}/x.cpp", part);
    EXPECT_THAT(includes(path, "harness/base/async/loop.hpp"), SizeIs(1)) << path;
    EXPECT_THAT(includes(path, "harness/api/driver.hpp"), testing::Not(IsEmpty())) << path;
    EXPECT_THAT(includes(path, "asio/post.hpp"), SizeIs(1)) << path;
    EXPECT_THAT(includes(path, "harness/base/stats/random.hpp"), IsEmpty()) << path;
  }
  EXPECT_THAT(includes("harness/engine/run/x.cpp", "harness/base/async/loop.hpp"), IsEmpty());
}

// All other code may use the base, so it uses none of that code.
TEST(includes, the_base_uses_nobody) {
  EXPECT_THAT(includes("harness/base/x.cpp", "harness/job/job.hpp"), SizeIs(1));
  EXPECT_THAT(includes("harness/base/x.cpp", "asio/post.hpp"), SizeIs(1));
  EXPECT_THAT(includes("harness/base/x.cpp", "harness/base/files.hpp"), IsEmpty());
  for (const char* above : {"harness/job/x.cpp", "drivers/exec/x.cpp", "deploy/local/x.cpp"}) {
    EXPECT_THAT(includes(above, "harness/base/files.hpp"), IsEmpty()) << above;
  }
}

// The watched code does not know its observer, and the observer computes nothing.
TEST(includes, only_the_command_line_knows_the_metrics) {
  for (const char* watched :
       {"harness/engine/run/x.cpp", "harness/base/stats/x.cpp", "deploy/local/x.cpp"}) {
    EXPECT_THAT(includes(watched, "prometheus/exposer.h"), SizeIs(1)) << watched;
  }
  EXPECT_THAT(includes("harness/engine/run/x.cpp", "harness/output/metrics/exporter.hpp"),
              SizeIs(1));
  EXPECT_THAT(includes("harness/output/metrics/x.cpp", "harness/output/table.hpp"), SizeIs(1));
  EXPECT_THAT(includes("harness/output/metrics/x.cpp", "harness/base/async/loop.hpp"), SizeIs(1));
  EXPECT_THAT(includes("harness/output/metrics/x.cpp", "harness/engine/run/live.hpp"), IsEmpty());
  EXPECT_THAT(includes("harness/output/metrics/x.cpp", "prometheus/exposer.h"), IsEmpty());
  EXPECT_THAT(includes("program/x.cpp", "harness/output/metrics/exporter.hpp"), IsEmpty());
}

TEST(includes, only_the_program_knows_the_agents) {
  EXPECT_THAT(includes("harness/engine/run/x.cpp", "harness/engine/agents/coordinator.hpp"),
              SizeIs(1));
  EXPECT_THAT(includes("drivers/redis/x.cpp", "grpcpp/grpcpp.h"), SizeIs(1));
  EXPECT_THAT(includes("harness/engine/agents/x.cpp", "grpcpp/grpcpp.h"), IsEmpty());
  EXPECT_THAT(includes("harness/engine/agents/x.cpp", "harness/engine/run/worker_pool.hpp"),
              IsEmpty());
  EXPECT_THAT(includes("program/x.cpp", "harness/engine/agents/coordinator.hpp"), IsEmpty());
}

// Otherwise a workload would fit only one backend.
TEST(includes, workloads_know_contracts_only) {
  EXPECT_THAT(includes("workloads/mutex.cpp", "drivers/memory/memory.hpp"), SizeIs(1));
  EXPECT_THAT(includes("workloads/mutex.cpp", "harness/engine/run/worker.hpp"), SizeIs(1));
  EXPECT_THAT(includes("workloads/mutex.cpp", "harness/api/workload.hpp"), IsEmpty());
}

// A driver neither measures nor reads a clock, and knows no workload.
TEST(includes, drivers_know_their_contract_only) {
  EXPECT_THAT(includes("drivers/redis/lua.cpp", "harness/base/stats/histogram.hpp"), SizeIs(1));
  EXPECT_THAT(includes("drivers/redis/lua.cpp", "harness/base/time/clock.hpp"), SizeIs(1));
  EXPECT_THAT(includes("drivers/redis/lua.cpp", "workloads/mutex.hpp"), SizeIs(1));
  EXPECT_THAT(includes("drivers/redis/lua.cpp", "harness/base/async/loop.hpp"), IsEmpty());
  EXPECT_THAT(includes("drivers/redis/server_test.cpp", "deploy/local/cluster.hpp"), IsEmpty());
  EXPECT_THAT(includes("drivers/redis/x_test.cpp", "studies/audit/stage/message_proxy.hpp"),
              IsEmpty());
  EXPECT_THAT(includes("drivers/redis/x.cpp", "studies/audit/stage/message_proxy.hpp"), SizeIs(1));
}

// Nor another driver. The conformance suite is for tests.
TEST(includes, drivers_are_apart) {
  EXPECT_THAT(includes("drivers/redis/lua.cpp", "drivers/memory/lock.hpp"), SizeIs(1));
  EXPECT_THAT(includes("drivers/redis/x_test.cpp", "drivers/memory/lock.hpp"), SizeIs(1));
  EXPECT_THAT(includes("drivers/redis/lua.cpp", "tests/conformance/conformance.hpp"), SizeIs(1));
  EXPECT_THAT(includes("drivers/redis/lua.cpp", "drivers/redis/protocol/script.hpp"), IsEmpty());
  EXPECT_THAT(includes("drivers/redis/x_test.cpp", "tests/conformance/conformance.hpp"), IsEmpty());
  EXPECT_THAT(includes("drivers/faulty/faulty.cpp", "drivers/memory/memory.hpp"), IsEmpty());
  EXPECT_THAT(includes("drivers/mysql/x.cpp", "drivers/sql/pool.hpp"), IsEmpty());
  EXPECT_THAT(includes("drivers/redis/x.cpp", "drivers/sql/pool.hpp"), SizeIs(1));
  EXPECT_THAT(includes("drivers/sql/pool.hpp", "drivers/mysql/connection/route.hpp"), SizeIs(1));
}

// Angle brackets count, too; so does the one place that may include everything else.
TEST(includes, client_libraries_stay_in_their_driver) {
  constexpr std::array<client_library, 2> libraries{
      {{"mysql.h", "drivers/mysql/"}, {"zookeeper/", "drivers/zookeeper/"}}};
  const auto library = [&](std::string_view path, const std::string& header) {
    return texts(check_libraries(path, fmt::format("#include <{}>\n", header), libraries));
  };
  EXPECT_THAT(library("program/main.cpp", "mysql.h"), SizeIs(1));
  EXPECT_THAT(library("drivers/mysql/mysql.cpp", "zookeeper/zookeeper.h"), SizeIs(1));
  EXPECT_THAT(library("drivers/redis/protocol/resp.cpp", "zookeeper/zookeeper.h"), SizeIs(1));
  EXPECT_THAT(library("deploy/local/probe.cpp", "mysql.h"), SizeIs(1));
  EXPECT_THAT(library("drivers/zookeeper/connection/handle.cpp", "zookeeper/zookeeper.h"),
              IsEmpty());
  EXPECT_THAT(library("drivers/mysql/connection/connection.cpp", "mysql.h"), IsEmpty());
}

TEST(includes, only_parsers_and_topologies_use_their_shared_folders) {
  EXPECT_THAT(includes("drivers/redis/framing/x.cpp", "drivers/framing/parser.hpp"), IsEmpty());
  EXPECT_THAT(includes("drivers/redis/x.cpp", "drivers/framing/parser.hpp"), SizeIs(1));
  EXPECT_THAT(includes("drivers/redis/local/x.cpp", "deploy/local/servers.hpp"), IsEmpty());
  EXPECT_THAT(includes("drivers/redis/x.cpp", "deploy/local/servers.hpp"), SizeIs(1));
  EXPECT_THAT(includes("deploy/local/x.cpp", "drivers/redis/local/redis.hpp"), SizeIs(1));
}

TEST(backend_names, stay_in_the_folder_of_the_backend) {
  const std::vector<std::string> backends{"etcd", "redis"};
  const auto names = [&](std::string_view path, std::string_view text) {
    return texts(check_backend_names(path, text, backends));
  };
  for (const char* text : {"\nreturn scheme == \"etcd\";", "\netcd::kinds();", "\ncount_etcd();",
                           "\n#include \"drivers/etcd/etcd.hpp\""}) {
    EXPECT_THAT(names("program/x.cpp", text), ElementsAre(HasSubstr("x.cpp:2: names etcd")));
    EXPECT_THAT(names("drivers/redis/x.cpp", text), SizeIs(1));
    EXPECT_THAT(names("drivers/etcd/local/x.cpp", text), IsEmpty());
  }
  for (const char* text : {"// \"etcd\"", "f(\"use local:etcd\");", "redisson();"}) {
    EXPECT_THAT(names("program/x.cpp", text), IsEmpty());
  }
}

// deploy starts servers and knows no locks.
TEST(includes, deploy_knows_no_locks) {
  EXPECT_THAT(includes("deploy/local/probe.cpp", "drivers/redis/protocol/resp.hpp"), SizeIs(1));
  EXPECT_THAT(includes("deploy/local/probe.cpp", "harness/base/time/clock.hpp"), IsEmpty());
}

// Outside harness/base/time no code reads a clock or sleeps; a comment or a string may mention it.
TEST(clocks, only_time_reads_them) {
  const std::string now = "// About.\nauto a = std::chrono::steady_clock::now();\n";
  EXPECT_THAT(code("harness/engine/run/x.cpp", now),
              ElementsAre(HasSubstr("harness/engine/run/x.cpp:2: uses steady_clock::now; only "
                                    "harness/base/time reads a clock")));
  EXPECT_THAT(code("harness/base/time/clock.cpp", now), IsEmpty());
  EXPECT_THAT(code("deploy/local/x.cpp", "// A.\nstd::this_thread::sleep_for(1ms);\n"), SizeIs(1));
  EXPECT_THAT(code("drivers/redis/x.cpp", "// A.\nclock_gettime(CLOCK_REALTIME, &t);\n"),
              SizeIs(1));
  EXPECT_THAT(code("harness/engine/run/x.cpp", "// gettimeofday\nauto a = \"usleep\";\n"),
              IsEmpty());
  EXPECT_THAT(code("harness/engine/run/x.cpp", "// A.\nusing c = std::chrono::steady_clock;\n"),
              IsEmpty());
}

TEST(processes, only_child_process_starts_them) {
  const std::string forks = "// About.\nconst pid_t pid = fork();\n";
  EXPECT_THAT(code("deploy/local/x.cpp", forks),
              ElementsAre(HasSubstr("deploy/local/x.cpp:2: calls fork; start processes with")));
  for (const char* allowed : {"harness/base/process/child_process.cpp", "deploy/local/x_test.cpp",
                              "deploy/local/testing/x.cpp"}) {
    EXPECT_THAT(code(allowed, forks), IsEmpty());
  }
  for (const std::string call :
       {"std::system(c)", "::popen(c, r)", "posix_spawnp(&p)", "execl(c)"}) {
    EXPECT_THAT(code("program/x.cpp", "// A.\n" + call + ";\n"), SizeIs(1)) << call;
  }
  EXPECT_THAT(code("program/x.cpp", "// fork()\nint system = a.clone() + b->fork() + forked();\n"),
              IsEmpty());
}

// The limit itself is allowed.
TEST(conditions, of_do_loops_await_nothing) {
  const std::string opening = "// About.\n";
  EXPECT_THAT(code("workloads/x.cpp", opening + "do {\n} while (co_await me.retry());\n"),
              ElementsAre(HasSubstr("workloads/x.cpp:3: awaits in the condition of a do loop")));
  EXPECT_THAT(code("workloads/x.cpp", opening + "while (co_await me.retry()) {\n}\n"), IsEmpty());
  EXPECT_THAT(code("workloads/x.cpp", opening + "do {\n} while (again);\n"), IsEmpty());
}

// From the first line of the head to the closing brace.
TEST(sizes, functions) {
  const auto with_body = [](int lines) {
    return fmt::format("// About.\nint long_one(int a,\n    int b) {{\n{}}}\n",
                       times(lines, "  f(\"}\");\n"));
  };
  EXPECT_THAT(code("harness/engine/run/x.cpp", with_body(67)), IsEmpty());
  EXPECT_THAT(code("harness/engine/run/x.cpp", with_body(68)),
              ElementsAre(HasSubstr("x.cpp:2: long_one has 71 lines, 70 are allowed")));
}

// In characters, not bytes: ten of two bytes each may end a line of 100.
TEST(text, columns) {
  EXPECT_THAT(texts(check_text("a.cpp", times(100, "x"))), IsEmpty());
  EXPECT_THAT(texts(check_text("a.cpp", times(1, "\n") + times(101, "x"))),
              ElementsAre(HasSubstr("a.cpp:2: has 101 columns, 100 are allowed")));
  EXPECT_THAT(texts(check_text("a.cpp", times(90, "x") + times(10, "\u00b5"))), IsEmpty());
}

// Both would stay for ever.
TEST(text, tabs_and_notes_to_oneself) {
  EXPECT_THAT(texts(check_text("check", "a\n\tb\n")), ElementsAre(HasSubstr("check:2: has a tab")));
  EXPECT_THAT(texts(check_text("lock.go.in", "a\n\tb\n")), IsEmpty());
  EXPECT_THAT(texts(check_text("check",
                               "# TO"
                               "DO: x\n")),
              SizeIs(1));
  EXPECT_THAT(texts(check_text("check",
                               "# FIX"
                               "ME\n")),
              SizeIs(1));
  EXPECT_THAT(texts(check_text("check",
                               "# TO"
                               "DOS\n")),
              IsEmpty());
}

// Headers open with their purpose; an implementation may leave that to its header.
TEST(opening, says_what_the_file_is) {
  EXPECT_THAT(code("harness/engine/run/x.hpp", "#pragma once\n"), SizeIs(2));
  EXPECT_THAT(code("harness/engine/run/x.hpp", "// About.\nint x;\n"), SizeIs(1));
  EXPECT_THAT(code("harness/engine/run/x.hpp", "// About.\n#pragma once\n"), IsEmpty());
  EXPECT_THAT(code("harness/engine/run/x.cpp", "int x;\n"), SizeIs(1));
  EXPECT_THAT(code("harness/engine/run/x.cpp", "#include <new>\n"), IsEmpty());
}

// Blanked text keeps its length, so that lines and columns stay right.
TEST(code_only, blanks_comments_and_literals) {
  EXPECT_EQ(code_only("a // {\nb /* { \n */ c"), "a     \nb      \n    c");
  EXPECT_EQ(code_only(R"(f("{\"{", '{', '\'') + 1'000)"), R"(f("    ", ' ', '  ') + 1'000)");
  EXPECT_EQ(code_only("a R\"x({\")\n{)x\" b {"), "a        \n     b {");
}

std::vector<std::string> names(std::string_view text) {
  std::vector<std::string> result;
  for (const function_extent& f : functions(code_only(text))) {
    result.push_back(fmt::format("{} {}+{}", f.name, f.first_line, f.lines));
  }
  return result;
}

// The text before a brace tells what it opens.
TEST(functions, are_found_by_their_braces) {
  EXPECT_THAT(names("namespace a {\nstruct b : c<int> {\n  int d() const {\n    if (e) {\n    }\n"
                    "  }\n};\n}\n"),
              ElementsAre("d 3+4"));
  EXPECT_THAT(names("x::x(int a) : a_{a}, b_{std::move(c)} {\n  f();\n}\n"),
              ElementsAre("x::x 1+3"));
  EXPECT_THAT(names("template <class T>\nT f(T a) {\n}\n\nenum class e { a, b };\n"),
              ElementsAre("f 1+3"));
  EXPECT_THAT(names("const std::vector<row> table = {\n  {1, f(2)},\n  {3, g(4)},\n};\n"),
              IsEmpty());
  EXPECT_THAT(names("struct a {\n public:\n  a() {}\n  int b{1};\n  ~a() {}\n};\n"),
              ElementsAre("a 2+2", "~a 5+1"));
  EXPECT_THAT(names("#define M(x) {\nint f() {\n}\n"), ElementsAre("f 2+2"));
}

TEST(verdicts, are_decided_in_one_place) {
  for (const char* line : {"shade = tone::good;", "c.how = outcome::passed;",
                           "if (verdict.at(\"held\") == true)", "if (failed) return 1;"}) {
    EXPECT_EQ(check_verdicts("program/commands/command_run.cpp", line).size(), 1U) << line;
    EXPECT_TRUE(check_verdicts("program/commands/run_test.cpp", line).empty()) << line;
  }
  EXPECT_TRUE(check_verdicts("harness/output/verdict_view.cpp", "return tone::good;").empty());
}

TEST(findings, are_not_told_apart_by_id_or_text_and_no_verdict_reads_the_bottleneck) {
  for (const char* line :
       {R"(if (m.id == "steal"))", R"x(reason.at("id") != "dropped")x",
        R"x(reason_id.starts_with("busy_"))x", R"(count(all, "starved", &message::id))",
        R"x(flaw.starts_with("INVALID"))x", R"x(why.find(" file"))x",
        R"x(why.contains("no server"))x", R"x(name.find(" on "))x",
        R"x(string_view(e.what()).find("fewer"))x", "if (r.bottleneck) return;",
        R"x(at("/verdict/bottleneck/kind"))x"}) {
    EXPECT_EQ(check_findings("harness/analysis/verdict/ledger.cpp", line).size(), 1U) << line;
  }
  for (const char* line : {"m.is(finding_type::steal)", R"x(options.find("server"))x",
                           R"(return {"bottleneck_pool", {}};)"}) {
    EXPECT_TRUE(check_findings("harness/analysis/verdict/ledger.cpp", line).empty()) << line;
  }
}

}  // namespace
}  // namespace lockmark::tidy
