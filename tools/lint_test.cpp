// Runs tools/lint in a scratch project, with a correct and a broken file for each linter.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class lint : public testing::Test {
 protected:
  lint() {
    fs::create_directories("build/linters");
    fs::create_directories(root_ / "build");
    fs::create_directories(root_ / "tools");
    fs::create_directories(root_ / "dashboards/source");
    fs::create_directory_symlink(fs::absolute("build/linters"), root_ / "build/linters");
    for (const char* name :
         {"tools/lint", "tools/linting", "tools/share.py", ".clang-format", ".clang-tidy",
          ".gitignore", "CMakePresets.json", "dashboards/source/requirements.txt"}) {
      fs::copy(name, root_ / name);
    }
    write("CMakeLists.txt",
          "cmake_minimum_required(VERSION 4.4)\nproject(sample CXX)\n"
          "set(CMAKE_EXPORT_COMPILE_COMMANDS ON)\nadd_library(sample code.cpp)\n");
    write("old.sh", "#!/bin/sh\nrm $1\n");
    shell("ls -d old.sh tools/lint tools/*.py tools/linting/* > tools/linting/exempt.txt");
  }

  void write(const std::string& name, const std::string& text) const {
    std::ofstream{root_ / name} << text;
  }

  // Programs inherit the test's working directory, which is the real source tree.
  ended shell(const std::string& command) const {
    const std::string cache = "XDG_CACHE_HOME=" + (root_ / "build/cache").string();
    return program({"/usr/bin/env", "-C", root_.path(), cache, "/bin/sh", "-c", command},
                   root_.path())
        .wait(std::chrono::minutes{10});
  }

  void expect_clean() const {
    const ended result = shell("tools/lint");
    EXPECT_EQ(result.status, 0) << result.out << result.err;
  }

  void expect_failure_of(const std::string& linters) const {
    const ended result = shell("tools/lint");
    EXPECT_EQ(result.status, 1);
    EXPECT_THAT(result.out, HasSubstr("lint: failed: " + linters + "\n")) << result.err;
  }

 private:
  scratch root_;
};

TEST_F(lint, each_linter_accepts_correct_code_and_rejects_a_planted_error) {
  write("code.cpp", "int* pointer = nullptr;\n");
  write("script", "#!/bin/sh\nrm \"$1\"\n");
  write("code.py", "def same(x: int) -> int:\n    return x\n");
  write("code.go", "package p\n\nfunc F(x int) int { return x }\n");
  write("code.js", "console.log(Math.abs(1));\n");
  expect_clean();

  write("code.cpp", "int*  pointer = 0;\n");
  write("script", "#!/bin/sh\nrm $1\n");
  write("code.py", "import os\ndef same(x):\n    return x\n");
  write("code.go", "package p\n\nfunc F(x int) int { x = x; return x }\n");
  write("code.js", "const unused = Math.abs('1');\n");
  expect_failure_of("clang-format, shellcheck, ruff, mypy, go vet, eslint, tsc, clang-tidy");
}

TEST_F(lint, checks_a_header_whether_or_not_new_code_includes_it) {
  write("code.cpp", "#include \"code.hpp\"\n");
  write("code.hpp", "inline int* pointer = nullptr;\n");
  expect_clean();
  write("code.hpp", "inline int* pointer = 0;\n");
  expect_failure_of("clang-tidy");
  write("code.cpp", "");
  expect_failure_of("clang-tidy");
}

TEST_F(lint, checks_headers_that_include_each_other) {
  write("code.cpp", "");
  write("inner.hpp", "#pragma once\ninline int* pointer = nullptr;\n");
  write("outer.hpp", "#pragma once\n#include \"inner.hpp\"\n");
  expect_clean();
  write("inner.hpp", "#pragma once\ninline int* pointer = 0;\n");
  expect_failure_of("clang-tidy");
}

TEST_F(lint, another_checkout_reuses_what_passed_but_checks_what_changed) {
  write("code.cpp", "int* pointer = nullptr;\n");
  expect_clean();
  shell(
      "mkdir -p build/other/build && cp -r .[cg]* C* code.cpp old.sh tools dashboards build/other "
      "&& cp -P build/linters build/other/build");
  EXPECT_EQ(shell("cd build/other && tools/lint code.cpp").status, 0);
  EXPECT_EQ(shell("find build/cache/lockmark -type f | wc -l").out, "1\n");
  write("build/other/code.cpp", "int* pointer = 0;\n");
  EXPECT_EQ(shell("cd build/other && tools/lint code.cpp").status, 1);
}

TEST_F(lint, tests_are_linted_but_need_no_types) {
  write("code_test.py", "import os\ndef same(x):\n    return x\n");
  write("code.test.js", "const same = (x) => x;\n");
  expect_failure_of("ruff, eslint");
}

TEST_F(lint, can_be_limited_to_changed_files) {
  write("committed.sh", "");
  write("edited.sh", "");
  shell(
      "git init && git add -A && git -c user.name=test -c user.email=test@example.com "
      "-c commit.gpgsign=false commit -m step && echo >>edited.sh && echo >>old.sh");
  write("untracked.sh", "");
  EXPECT_EQ(shell("tools/lint --changed --list").out, "edited.sh\nuntracked.sh\n");
}

TEST_F(lint, an_old_file_stays_exempt_when_moved_but_a_copy_is_new) {
  const std::string commit =
      "git add -A && git -c user.name=test -c user.email=test@example.com "
      "-c commit.gpgsign=false commit -m step";
  ASSERT_EQ(shell("git init && " + commit + " && git mv old.sh moved.sh").status, 0);
  expect_clean();
  ASSERT_EQ(shell(commit).status, 0);
  expect_clean();
  shell("cp moved.sh copy.sh");
  expect_failure_of("shellcheck");
}

}  // namespace
}  // namespace lockmark::cli
