// CMake names all missing system packages in one message.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <iterator>
#include <regex>
#include <set>
#include <sstream>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

class dependencies : public testing::Test {
 protected:
  static std::set<std::string> words(const std::string& text) {
    std::istringstream in(text);
    return {std::istream_iterator<std::string>(in), {}};
  }

  // Runs CMake with its file searches confined to an empty folder. Returns the packages in the
  // install command that it suggests.
  std::set<std::string> suggested(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), {"/usr/bin/env", "--unset=CXX", LOCKMARK_CMAKE,
                                         "-DCMAKE_FIND_ROOT_PATH=" + dir_.path().string(),
                                         "-DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY"});
    const ended e = program(arguments, dir_.path()).wait(run_limit);
    EXPECT_EQ(e.status, 1);
    std::smatch command;
    EXPECT_TRUE(std::regex_search(e.err, command, std::regex("apt-get install --\\S+ (.*)")))
        << e.err;
    return words(command.str(1));
  }

  scratch dir_;
};

TEST_F(dependencies, are_the_packages_that_quickstart_installs) {
  auto packages =
      suggested({"-DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=ONLY", "-DLOCKMARK_BUILD_TESTS=OFF", "-P",
                 "deploy/package/dependencies.cmake"});
  packages.insert({"cmake", "ninja-build"});
  EXPECT_EQ(packages,
            words(output_of({"bash", "-c", ". deploy/shell.sh; echo ${build_packages[@]}"},
                            dir_.path())));
}

TEST_F(dependencies, are_reported_together_and_follow_the_build_options) {
  std::filesystem::create_directories(dir_ / "usr/include");
  std::filesystem::copy("/usr/include/zlib.h", dir_ / "usr/include");
  const auto packages =
      suggested({"-S", LOCKMARK_SOURCE, "-B", dir_ / "build", "-GNinja", "-DLOCKMARK_AGENTS=OFF"});
  EXPECT_THAT(packages, testing::IsSupersetOf({"libfmt-dev", "libpq-dev", "libgtest-dev"}));
  for (const char* package : {"g++", "zlib1g-dev", "libgrpc++-dev"}) {
    EXPECT_FALSE(packages.contains(package)) << package;
  }
}

}  // namespace
}  // namespace lockmark::cli
