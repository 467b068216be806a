// Runs the `sh` blocks of the README and the guides on real servers, with shorter loads. A command
// that is meant to fail ends in "# exit status N". Examples that need other hosts, containers or
// downloads belong in `bash` blocks, which this test skips.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <regex>

#include "deploy/local/ask.hpp"
#include "deploy/local/cluster.hpp"
#include "deploy/local/ports.hpp"
#include "deploy/local/process.hpp"
#include "drivers/exec/testing/readme.hpp"
#include "harness/output/metrics/testing/test_scrape.hpp"
#include "tests/docs/markdown.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::docs {
namespace {

namespace fs = std::filesystem;

const fs::path root = LOCKMARK_SOURCE;

std::vector<std::string> pages_with_examples() {
  std::vector<std::string> pages = guides(root);
  std::erase(pages, "docs/limits.md");
  pages.emplace_back("README.md");
  return pages;
}

// The test must not install software, start a build or call ./check recursively.
bool is_setup(const std::string& page, const std::string& line) {
  if (page == "docs/install.md") return !line.starts_with("lockmark ");
  return line.starts_with("./") || line.starts_with("export PATH=");
}

class examples : public testing::TestWithParam<std::string> {
 protected:
  // Redirects the command to the test's servers and checks its documented exit status.
  std::string for_test(std::string line) const {
    const auto replace = [&line](const char* pattern, const std::string& with) {
      line = std::regex_replace(line, std::regex(pattern), with);
    };
    replace(R"(redis://(127\.0\.0\.1:6379|old|new))", redis_.target());
    replace(":9091", fmt::format(":{}", gateway_port_));
    replace(":9464", ":0");
    replace(R"(\.\./main/build/release/bin/lockmark)", LOCKMARK_BINARY);
    replace("^(.*)# exit status ([0-9])$", "status=0; $1 || status=$$?; [ $$status -eq $2 ]");
    return line;
  }

  const cli::scratch dir_;
  const local::cluster redis_ = local::cluster::start("redis");
  local::port_source ports_{std::nullopt};
  const int gateway_port_ = ports_.take("pushgateway");
  const cli::program gateway_{
      {local::find_program("prometheus-pushgateway", "prometheus-pushgateway"),
       fmt::format("--web.listen-address=127.0.0.1:{}", gateway_port_)},
      dir_.path()};
};

TEST_P(examples, work) {
  const auto is_ready = [this] { return !metrics::http_get(gateway_port_, "/-/ready").empty(); };
  ASSERT_TRUE(local::eventually(is_ready, std::chrono::seconds{30})) << gateway_.err();

  std::string commands;
  for (const std::string& line : parse_markdown(cli::read_text(root / GetParam())).commands) {
    if (!is_setup(GetParam(), line)) commands += for_test(line) + '\n';
  }
  ASSERT_FALSE(commands.empty());

  fs::create_directory(dir_ / "bin");
  fs::create_symlink(root / "tests/docs/docs_test_lockmark", dir_ / "bin/lockmark");
  fs::copy(exec::readme_program("python", "my_lock.py").path(), dir_ / "my_lock.py");
  fs::create_directory(dir_ / "main");
  fs::copy(dir_ / "my_lock.py", dir_ / "main");
  std::ofstream(dir_ / "script") << fmt::format(
      "cd '{}'\nexport PATH=$PWD/bin:$PATH LOCKMARK='{}' GITHUB_STEP_SUMMARY=summary.md\n{}",
      dir_.path().string(), LOCKMARK_BINARY, commands);
  const cli::ended result = cli::program({"/bin/bash", "-ex", dir_ / "script"}, dir_.path())
                                .wait(std::chrono::minutes{10});
  EXPECT_EQ(result.status, 0) << result.out << result.err;
  // A script that fails after `lockmark up` leaves servers registered in the scratch directory.
  cli::run(dir_.path(), {"down"});
}

INSTANTIATE_TEST_SUITE_P(pages, examples, testing::ValuesIn(pages_with_examples()),
                         [](const auto& page) {
                           std::string name = fs::path(page.param).stem();
                           std::replace(name.begin(), name.end(), '-', '_');
                           return name;
                         });

}  // namespace
}  // namespace lockmark::docs
