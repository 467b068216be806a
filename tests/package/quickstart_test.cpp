// ./quickstart, with stand-ins for what installs, builds and measures: what it says that it will
// do, and which lockmark it takes. What it really does takes minutes, see deploy/debian/try.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr const char* measures = "lockmark table --quick --brief --out runs/quickstart\n";

class quickstart : public testing::Test {
 protected:
  quickstart() {
    for (const char* file :
         {"quickstart", "CMakeLists.txt", "deploy/shell.sh", "deploy/progress.sh",
          "deploy/package/prerequisites", "deploy/package/apt-versions",
          "deploy/package/dependencies.txt", "deploy/package/dependencies.cmake"}) {
      fs::create_directories((clone_ / file).parent_path());
      fs::copy(file, clone_ / file);
    }
    git({"init", "--quiet"});
    git({"add", "--all"});
    git({"-c", "user.name=Tester", "-c", "user.email=tester@example.org", "commit", "--quiet",
         "--message", "State"});
    stand_in(bin_ / "dpkg-query", R"([ "${@: -1}" = "$ABSENT" ] || echo -n installed)");
    stand_in(bin_ / "apt-get", R"(echo "'http://mirror/a.deb' a.deb 12300000 MD5Sum:0")");
    stand_in(bin_ / "cmake", R"(case "$*" in
      --version | *" -P "*) exec )" LOCKMARK_CMAKE R"( "$@" ;;
      *) echo "$*" >>"$CALLS" ;;
    esac)");
    stand_in(bin_ / "c++", "echo '#define __GNUC__ 16'");
    set_system("debian", "12");
    stand_in(clone_ / "build/release/bin/lockmark", lockmark_of("unknown"));
  }

  std::string git(std::vector<std::string> words) const {
    words.insert(words.begin(), {"git", "-C", clone_.string()});
    return output_of(words, dir_.path());
  }

  void set_system(const char* id, const char* release) const {
    std::ofstream(dir_ / "os-release") << fmt::format("ID={}\nVERSION_ID={}\n", id, release);
  }

  // Leaves only the stand-ins and basic tools in PATH: no compiler, no Redis and no apt.
  void hide_system_programs() {
    for (const char* tool : {"bash", "cat", "dirname", "git", "grep", "readlink", "sed", "sort"}) {
      fs::create_symlink(fs::path("/bin") / tool, bin_ / tool);
    }
    fs::remove(bin_ / "c++");
    fs::remove(bin_ / "apt-get");
    fs::remove(bin_ / "dpkg-query");
    path_ = bin_;
  }

  // A system whose CMake is not installed yet. apt offers it in this version, and everything else
  // in a very new one. Without lists, apt knows nothing until it is updated.
  void set_ubuntu(const char* cmake_version, bool has_lists = true) const {
    set_system("ubuntu", "24.04");
    if (has_lists) std::ofstream(calls_.string() + ".lists") << "Packages\n";
    stand_in(bin_ / "cmake", "[ $1 != --version ]");
    stand_in(bin_ / "id", "echo 1000");
    stand_in(bin_ / "sudo", R"(case "$*" in
      *tee*) cat >/dev/null ;;
      *update) echo Packages >"$CALLS.lists" ;;
      *" install "*) echo "$*" >>"$CALLS" ;;
    esac)");
    stand_in(bin_ / "apt-get", R"([ "$1" != indextargets ] || cat "$CALLS.lists" 2>/dev/null)");
    stand_in(bin_ / "apt-cache", fmt::format("cmake='{}'", cmake_version) + R"sh(
      [ -e "$CALLS.lists" ] || exit 0
      for name in "${@:2}"; do
        [ "$name" = cmake ] && version=$cmake || version=99
        printf '%s:\n  Installed: (none)\n  Candidate: %s\n' "$name" "$version"
      done)sh");
  }

  static void stand_in(const fs::path& file, const std::string& script) {
    fs::create_directories(file.parent_path());
    std::ofstream(file) << "#!/bin/bash\n" << script << '\n';
    fs::permissions(file, fs::perms::owner_all);
  }

  // A lockmark that reports this revision, and prints any other call.
  static std::string lockmark_of(const std::string& revision) {
    return fmt::format(R"(case "$*" in
      "--version --verbose") printf 'lockmark 1.0.0\nrevision  %s\ncompiler  GNU\n' '{}' ;;
      *) echo "$0 $*" ;;
    esac)",
                       revision);
  }

  std::string clone_revision() const { return git({"rev-parse", "HEAD"}).substr(0, 40); }

  void expect_a_build_because(const std::string& reason) const {
    const ended e = start();
    EXPECT_EQ(e.status, 0) << e.err;
    EXPECT_THAT(e.out, AllOf(HasSubstr(fmt::format("/lockmark: {}.\n", reason)),
                             HasSubstr("* build lockmark"),
                             HasSubstr(fmt::format("build/release/bin/{}", measures))));
  }

  ended start(std::vector<std::string> words = {}, const std::string& absent = "") const {
    words.insert(
        words.begin(),
        {"/usr/bin/env", "PATH=" + path_, "LOCKMARK_OS_RELEASE=" + (dir_ / "os-release").string(),
         fmt::format("CALLS={}", calls_.string()), fmt::format("ABSENT={}", absent), "/bin/bash",
         (clone_ / "quickstart").string()});
    return program(words, dir_.path()).wait(60s);
  }

  // The calls of CMake.
  std::string builds() const { return fs::exists(calls_) ? read_text(calls_) : ""; }

  scratch dir_;
  const fs::path clone_ = dir_ / "clone";
  const fs::path bin_ = dir_ / "bin";
  const fs::path calls_ = dir_ / "calls";
  std::string path_ = bin_.string() + ":/usr/bin:/bin";
};

TEST_F(quickstart, builds_where_nothing_is_installed) {
  const ended e = start();
  EXPECT_EQ(e.status, 0) << e.err;
  EXPECT_THAT(e.out, AllOf(HasSubstr("* build lockmark, which takes several minutes"),
                           HasSubstr("3 to 6 minutes\n* save the results in runs/quickstart"),
                           Not(HasSubstr("install packages")), Not(HasSubstr("Not using")),
                           HasSubstr(fmt::format("build/release/bin/{}", measures)),
                           HasSubstr(": build/release/bin/lockmark try\n")));
  EXPECT_THAT(builds(), HasSubstr("--build --preset release"));
  EXPECT_THAT(builds(), HasSubstr("-DLOCKMARK_BUILD_TESTS=OFF"));
}

TEST_F(quickstart, ends_by_reporting_that_locks_were_not_measured) {
  stand_in(clone_ / "build/release/bin/lockmark", "exit 2");
  const ended e = start();
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.out, AllOf(testing::EndsWith("were not measured. The reason is above.\n"),
                           Not(HasSubstr("Finished in")), Not(HasSubstr("report.html"))));
}

TEST_F(quickstart, takes_the_installed_one_of_the_same_revision) {
  stand_in(bin_ / "lockmark", lockmark_of(clone_revision()));
  const ended e = start();
  EXPECT_EQ(e.status, 0) << e.err;
  const std::string path = (bin_ / "lockmark").string();
  EXPECT_THAT(e.out, AllOf(HasSubstr(fmt::format("* use {}, which has this clone's", path)),
                           Not(HasSubstr("* build lockmark")),
                           HasSubstr(fmt::format("{}/{}", bin_.string(), measures)),
                           HasSubstr(": lockmark try\n")));
  EXPECT_EQ(builds(), "");
}

TEST_F(quickstart, builds_if_told_to) {
  stand_in(bin_ / "lockmark", lockmark_of(clone_revision()));
  EXPECT_THAT(start({"--build"}).out, HasSubstr("* build lockmark"));
}

TEST_F(quickstart, builds_if_the_installed_one_has_another_revision) {
  stand_in(bin_ / "lockmark", lockmark_of(std::string(40, 'a')));
  expect_a_build_because("it has revision aaaaaaaaaaaa, but this clone has " +
                         clone_revision().substr(0, 12));
}

TEST_F(quickstart, builds_if_either_has_uncommitted_changes) {
  stand_in(bin_ / "lockmark", lockmark_of(clone_revision() + ", with uncommitted changes"));
  expect_a_build_because("it was built with uncommitted changes");
  stand_in(bin_ / "lockmark", lockmark_of(clone_revision()));
  std::ofstream(clone_ / "CMakeLists.txt", std::ios::app) << "# An edit\n";
  expect_a_build_because("this clone has uncommitted changes");
}

TEST_F(quickstart, builds_if_the_installed_one_reports_no_revision) {
  for (const std::string& script :
       {lockmark_of("unknown"), std::string("echo 0.1.0"), std::string("exit 2")}) {
    stand_in(bin_ / "lockmark", script);
    expect_a_build_because("it does not report its revision");
  }
}

TEST_F(quickstart, builds_in_a_source_tree_without_git) {
  stand_in(bin_ / "lockmark", lockmark_of(clone_revision()));
  // A repository around the tree does not count.
  fs::rename(clone_ / ".git", dir_ / ".git");
  expect_a_build_because("git cannot report this folder's revision");
}

// README puts it on PATH, and a pull does not build it.
TEST_F(quickstart, builds_its_own_again) {
  stand_in(clone_ / "build/release/bin/lockmark", lockmark_of(clone_revision()));
  fs::create_symlink(clone_ / "build/release/bin/lockmark", bin_ / "lockmark");
  expect_a_build_because("it is inside this clone, and may be older than the sources");
}

TEST_F(quickstart, installs_nothing_without_an_answer) {
  const ended e = start({}, "redis-server");
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.out, HasSubstr("(13 MB to download): redis-server\n"));
  EXPECT_THAT(e.err, HasSubstr("Nothing was installed."));
  EXPECT_EQ(builds(), "");
}

TEST_F(quickstart, needs_no_compiler_beside_an_installed_one) {
  EXPECT_EQ(start({}, "g++").status, 2);
  stand_in(bin_ / "lockmark", lockmark_of(clone_revision()));
  EXPECT_EQ(start({}, "g++").status, 0);
}

TEST_F(quickstart, installs_nothing_if_the_compiler_is_too_old) {
  stand_in(bin_ / "c++", "echo '#define __GNUC__ 12'");
  const ended e = start({"--yes"}, "redis-server");
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err, AllOf(HasSubstr("GCC 16 or later"), HasSubstr("deploy/toolchain"),
                           Not(HasSubstr("CMake 4.4"))));
  EXPECT_EQ(builds(), "");
}

TEST_F(quickstart, lists_only_the_missing_software_on_an_unknown_system) {
  set_system("rhel", "9.4");
  hide_system_programs();
  const ended e = start({"--yes"});
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err,
              AllOf(HasSubstr("only with apt"), HasSubstr("Redis: redis-server"),
                    HasSubstr("Ninja: ninja"), HasSubstr("Protocol Buffers compiler (protoc)"),
                    Not(HasSubstr("yaml-cpp")), Not(HasSubstr("command not found"))));
  EXPECT_EQ(builds(), "");
}

TEST_F(quickstart, lists_every_library_if_cmake_is_too_old_to_check_them) {
  set_system("ubuntu", "22.04");
  stand_in(bin_ / "cmake", "echo cmake version 3.22.1");
  const ended e = start();
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err, AllOf(HasSubstr("CMake 4.4 or later"), HasSubstr("yaml-cpp/yaml.h"),
                           Not(HasSubstr("GoogleTest"))));
}

TEST_F(quickstart, offers_to_install_on_any_system_with_sufficient_apt_packages) {
  for (const bool has_lists : {false, true}) {
    fs::remove(calls_);
    set_ubuntu("4.4.1-1build7", has_lists);
    const ended declined = start({}, "cmake");
    EXPECT_THAT(declined.out, AllOf(HasSubstr("Only Debian 12 and 13 are tested"),
                                    HasSubstr("Install the packages?")));
    EXPECT_EQ(builds(), "");
    EXPECT_EQ(fs::exists(calls_.string() + ".lists"), has_lists);
    const ended accepted = start({"--yes"}, "cmake");
    EXPECT_EQ(accepted.status, 0) << accepted.err;
    EXPECT_THAT(builds(), HasSubstr("--no-remove --no-install-recommends cmake\n"));
  }
}

TEST_F(quickstart, installs_nothing_if_an_apt_package_is_too_old_or_unavailable) {
  for (const bool has_lists : {false, true}) {
    set_ubuntu("7:3.22.1-1", has_lists);
    const ended e = start({"--yes"}, "cmake");
    EXPECT_EQ(e.status, 2);
    EXPECT_THAT(e.err, HasSubstr("cmake has version 3.22.1-1, but 4.4 or later is needed"));
  }
  set_ubuntu("(none)");
  EXPECT_THAT(start({"--yes"}, "cmake").err, HasSubstr("cmake is not in the package lists"));
  EXPECT_EQ(builds(), "");
}

TEST_F(quickstart, asks_only_for_servers_on_an_unknown_system_with_lockmark_installed) {
  fs::remove(dir_ / "os-release");
  hide_system_programs();
  stand_in(bin_ / "lockmark", lockmark_of(clone_revision()));
  const ended e = start();
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err, AllOf(HasSubstr("Redis: redis-server"), HasSubstr("etcd: etcd"),
                           Not(HasSubstr("Ninja"))));
}

TEST_F(quickstart, continues_on_an_unknown_system_that_has_everything) {
  set_system("rhel", "9.4");
  stand_in(bin_ / "dpkg-query", "exit 127");
  const ended e = start();
  EXPECT_EQ(e.status, 0) << e.err;
  EXPECT_THAT(e.out, HasSubstr(measures));
  EXPECT_THAT(builds(), HasSubstr("--build --preset release"));
}

}  // namespace
}  // namespace lockmark::cli
