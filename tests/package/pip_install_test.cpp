// pip builds and installs the current commit. Needs a Python package index for the build backend.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "tests/package/installation.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class pip_install : public testing::Test {
 protected:
  pip_install() { output_of({"python3", "-m", "venv", "--without-pip", prefix_}, dir_.path()); }

  ended pip(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(),
                     {"/usr/bin/env", "python3", "-m", "pip", "--python", prefix_});
    return program(arguments, dir_.path()).wait(std::chrono::minutes{25});
  }

  ended install(const std::vector<std::string>& definitions) const {
    std::vector<std::string> arguments{"install", std::string{"git+file://"} + LOCKMARK_SOURCE};
    for (const std::string& definition : definitions) {
      arguments.insert(arguments.end(), {"--config-settings", "cmake.define." + definition});
    }
    return pip(arguments);
  }

  scratch dir_;
  const fs::path prefix_ = dir_ / "venv";
};

TEST_F(pip_install, builds_a_working_program) {
  // The last -O option wins, and some targets add their own after CMAKE_CXX_FLAGS.
  const fs::path launcher = dir_ / "unoptimized";
  std::ofstream(launcher) << "#!/bin/sh\nexec $CMAKE_CXX_COMPILER_LAUNCHER \"$@\" -O0\n";
  fs::permissions(launcher, fs::perms::owner_all);
  const ended e = install({"CMAKE_CXX_COMPILER_LAUNCHER=" + launcher.string()});
  ASSERT_EQ(e.status, 0) << e.out << e.err;
  expect_clock_fault_works(prefix_, dir_.path());
  const ended table =
      program({prefix_ / "bin/lockmark", "table", "--locks=redis/lua,redis/setnx", "--repeats=1"},
              dir_.path())
          .wait(run_limit);
  EXPECT_TRUE(passed_or_noisy(table));
  EXPECT_THAT(table.out, HasSubstr("setnx"));
  EXPECT_TRUE(fs::exists(prefix_ / "share/doc/lockmark/docs/install.md"));
  EXPECT_THAT(pip({"show", "lockmark"}).out,
              HasSubstr("Version: " + run(dir_.path(), {"--version"}).out));
  const ended about =
      program({prefix_ / "bin/lockmark", "--version", "--verbose"}, dir_.path()).wait(run_limit);
  // ./quickstart relies on the revision. The newline rules out "with uncommitted changes".
  EXPECT_THAT(about.out, testing::ContainsRegex("\nrevision  [0-9a-f]{40}\n"));
  EXPECT_EQ(pip({"uninstall", "--yes", "lockmark"}).status, 0);
  EXPECT_FALSE(fs::exists(prefix_ / "bin/lockmark"));
}

TEST_F(pip_install, names_the_missing_packages) {
  const ended e = install(
      {"CMAKE_FIND_ROOT_PATH=" + dir_.path().string(), "CMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY"});
  EXPECT_EQ(e.status, 1);
  EXPECT_THAT(e.err, testing::ContainsRegex("apt-get install .*libasio-dev .*libpq-dev"));
  EXPECT_THAT(e.err, testing::Not(HasSubstr("libgtest-dev")));
}

}  // namespace
}  // namespace lockmark::cli
