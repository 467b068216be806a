// An installed lockmark: whole without the folder that it was built in, and with the manual page
// and the completions that it would print now.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "tests/package/installation.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::HasSubstr;
using testing::SizeIs;

class installed : public testing::Test {
 protected:
  installed() {
    output_of({"cmake", "--install", LOCKMARK_BUILD, "--prefix", root_.string()}, dir_.path());
  }

  // The only file of that name below the root.
  fs::path file(const std::string& name) const {
    std::vector<fs::path> found;
    for (const auto& each : fs::recursive_directory_iterator(root_)) {
      if (each.path().filename() == name && each.is_regular_file()) found.push_back(each.path());
    }
    EXPECT_THAT(found, SizeIs(1)) << name;
    return found.empty() ? fs::path{} : found.front();
  }

  scratch dir_;
  const fs::path root_ = dir_ / "root";
};

// Nobody has to write them anew when an option is declared.
TEST_F(installed, describes_itself_as_it_is) {
  EXPECT_EQ(output_of({"zcat", file("lockmark.1.gz").string()}, dir_.path()),
            run(dir_.path(), {"man"}).out);
  const std::pair<const char*, fs::path> scripts[] = {
      {"bash", root_ / "share/bash-completion/completions/lockmark"},
      {"zsh", file("_lockmark")},
      {"fish", file("lockmark.fish")}};
  for (const auto& [shell, script] : scripts) {
    EXPECT_EQ(read_text(script), run(dir_.path(), {"completion", shell}).out) << shell;
  }
}

TEST_F(installed, has_documents_dashboards_and_rules) {
  EXPECT_EQ(output_of({"zcat", file("changelog.gz").string()}, dir_.path()),
            read_text("CHANGELOG.md"));
  for (const char* name :
       {"dashboards/live.json", "prometheus/alerts.yml", "prometheus/rules.yml"}) {
    EXPECT_FALSE(read_text(root_ / "share/lockmark" / name).empty()) << name;
  }
  for (const char* name : {"Apache-2.0", "BSL-1.0", "BSD-3-Clause", "MIT"}) {
    EXPECT_THAT(read_text(file("copyright")), HasSubstr(fmt::format("\nLicense: {}\n ", name)));
  }
}

TEST_F(installed, audits_an_adapter_without_a_checkout) {
  const auto output = [this](std::vector<std::string> words) {
    words.insert(words.begin(), {"env", "-C", dir_.path(), root_ / "bin/lockmark"});
    return output_of(words, dir_.path());
  };
  EXPECT_THAT(output({"init", "go"}), HasSubstr("Wrote my_lock.go"));
  EXPECT_THAT(output({"init", "java", "--backend", "postgres"}), HasSubstr("Wrote pom.xml"));
  EXPECT_THAT(output({"fetch"}), HasSubstr("redisson"));
  const std::string adapter = fs::absolute("tests/audit/flawed_lock.py");
  EXPECT_THAT(
      output({"audit", "--on", "local:redis", "--client", adapter, "--case", "renew.keeps"}),
      HasSubstr("0 FAIL"));
}

// A library that lockmark is built with has a row in the table, whose licences the package names.
TEST(libraries, are_all_in_the_table) {
  const std::string shell = read_text("deploy/shell.sh");
  const auto from = shell.find("build_packages=(");
  std::istringstream words(shell.substr(from, shell.find(')', from) - from));
  const std::string table = read_text("deploy/package/libraries.cmake");
  int count = 0;
  for (std::string word; words >> word;) {
    const bool is_library = word.starts_with("lib") || word.ends_with("-dev");
    if (!is_library) continue;
    EXPECT_THAT(table, HasSubstr(fmt::format("|{}|", word)));
    ++count;
  }
  EXPECT_GT(count, 10);
}

// The libraries that servers preload come along, and are named where they do not.
TEST_F(installed, finds_what_servers_preload) {
  expect_clock_fault_works(root_, dir_.path());
  fs::remove(file("liblockmark_clock.so"));
  const ended without = run_clock_fault(root_, dir_.path());
  EXPECT_EQ(without.status, 2);
  EXPECT_THAT(without.err, AllOf(HasSubstr("liblockmark_clock.so"),
                                 HasSubstr("next to the lockmark executable")));
}

}  // namespace
}  // namespace lockmark::cli
