// docs/reference agrees with the program: generated regions are current, handwritten lists are
// complete, and examples are accepted.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

#include "drivers/exec/wire.hpp"
#include "harness/api/features.hpp"
#include "harness/job/faults/kind.hpp"
#include "harness/job/target/scheme.hpp"
#include "harness/job/target/target.hpp"
#include "harness/output/rows/figures.hpp"
#include "runner/jobs/catalogue.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using name_set = std::set<std::string>;

fs::path pages() {
  return fs::path(LOCKMARK_SOURCE) / "docs/reference";
}

ended generate(const fs::path& folder, bool check) {
  const scratch dir;
  std::vector<std::string> argv{fs::path(LOCKMARK_SOURCE) / "tools/reference", "--pages", folder,
                                "--bin", fs::path(LOCKMARK_BINARY).parent_path()};
  if (check) argv.emplace_back("--check");
  return program(argv, dir.path()).wait(run_limit);
}

// The names that start the rows of the first table under a heading. A name ends at any of `ends`.
name_set listed(const char* page, const std::string& heading, const char* ends = "`") {
  std::ifstream in(pages() / page);
  name_set found;
  bool inside = false;
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with('#')) inside = line.ends_with("# " + heading);
    if (inside && line.starts_with("| `")) {
      found.insert(line.substr(3, line.find_first_of(ends, 3) - 3));
    } else if (!found.empty()) {
      break;
    }
  }
  EXPECT_FALSE(found.empty()) << page << " has no table under " << heading;
  return found;
}

std::vector<std::string> code_blocks(const fs::path& page, const std::string& language) {
  std::ifstream in(page);
  std::vector<std::string> blocks;
  for (std::string line; std::getline(in, line);) {
    if (line != "```" + language) continue;
    blocks.emplace_back();
    while (std::getline(in, line) && line != "```") blocks.back() += line + '\n';
  }
  return blocks;
}

name_set fields_of(const std::string& line) {
  const auto object = nlohmann::json::parse(line);
  name_set fields;
  for (const auto& field : object.items()) fields.insert(field.key());
  return fields;
}

TEST(reference, generated_regions_are_current) {
  const ended e = generate(pages(), true);
  EXPECT_EQ(e.status, 0) << e.out << e.err;
}

TEST(reference, generator_reports_and_repairs_a_stale_page) {
  const scratch copy;
  fs::copy(pages(), copy.path());
  const fs::path page = copy / "job-keys.md";
  const std::string row = "| `give_up_after` |";
  std::string stale = read_text(page) + "A handwritten line.\n";
  stale.replace(stale.find(row), row.size(), "| `renamed` |");
  std::ofstream(page) << stale;

  const ended checked = generate(copy.path(), true);
  EXPECT_EQ(checked.status, 1);
  EXPECT_THAT(checked.out, HasSubstr("-| `renamed` |"));
  EXPECT_THAT(checked.err, HasSubstr("tools/reference --bin"));
  EXPECT_EQ(read_text(page), stale);

  EXPECT_EQ(generate(copy.path(), false).status, 0);
  EXPECT_THAT(read_text(page), HasSubstr(row));
  EXPECT_THAT(read_text(page), testing::EndsWith("A handwritten line.\n"));
}

TEST(reference, generator_reports_a_missing_region) {
  const scratch copy;
  fs::copy(pages(), copy.path());
  fs::remove(copy / "exit-statuses.md");
  const ended e = generate(copy.path(), true);
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err, HasSubstr("exit-statuses"));
}

TEST(reference, index_links_every_page) {
  const std::string index = read_text(pages() / "README.md");
  for (const auto& page : fs::directory_iterator(pages())) {
    const std::string name = page.path().filename();
    if (name == "README.md") continue;
    EXPECT_THAT(index, HasSubstr("](" + name + ")"));
  }
}

TEST(reference, lists_every_fault_kind_and_target) {
  name_set kinds;
  for (const auto* kind : faults::kinds()) kinds.emplace(kind->name);
  EXPECT_EQ(listed("faults.md", "Fault kinds"), kinds);
  name_set targets;
  for (const auto& target : faults::target_words()) targets.emplace(target.word);
  EXPECT_EQ(listed("faults.md", "Fault targets", "` "), targets);
}

TEST(reference, fault_examples_use_every_listed_key) {
  name_set used;
  for (const std::string& yaml : code_blocks(pages() / "faults.md", "yaml")) {
    const config::job job = config::draft_job(yaml, "faults.md");
    for (const auto& [key, value] : job.faults) used.insert(key.substr(key.find('.') + 1));
  }
  EXPECT_EQ(listed("faults.md", "Fault keys"), used);
}

TEST(reference, lists_every_url_scheme_and_client_parameter) {
  const std::string page = read_text(pages() / "targets.md");
  for (const config::scheme& scheme : config::schemes()) {
    EXPECT_THAT(page, HasSubstr(fmt::format("`{}:", scheme.name)));
    for (const std::string_view parameter : scheme.client_parameters) {
      EXPECT_THAT(page, testing::ContainsRegex(fmt::format("`{}[`=]", parameter)));
    }
  }
}

// The error for an unknown parameter lists all the others, except for the literal password.
TEST(reference, lists_every_query_parameter) {
  const auto target = config::parse_target("redis://127.0.0.1?unknown=1");
  ASSERT_FALSE(target);
  const std::string error = target.error().sentence;
  std::istringstream list(error.substr(error.find("password-env")));
  name_set known{"sentinel-password"};
  for (std::string word; list >> word;) {
    known.insert(word.substr(0, word.find_first_of(",.;)")));
    if (!word.ends_with(',')) break;
  }
  EXPECT_EQ(listed("targets.md", "Query parameters", "="), known);
}

TEST(reference, lists_every_feature_and_safety_class) {
  name_set declared;
  for (const auto& [bit, name] : feature_names) declared.emplace(name);
  EXPECT_EQ(listed("locks.md", "Features"), declared);
  const catalogue known;
  name_set classes;
  for (const lock_kind& lock : known.locks()) classes.emplace(name_of(lock.promises));
  EXPECT_EQ(listed("locks.md", "Safety classes"), classes);
}

TEST(reference, lists_every_metric_name) {
  const std::string page = read_text(pages() / "glossary.md");
  const auto start = page.find("## Metric names");
  const std::string section = page.substr(start, page.find("\n## ", start) - start);
  for (const report::figure& metric : report::figures()) {
    EXPECT_THAT(section, HasSubstr(fmt::format("`{}`", metric.name)));
    if (metric.gate.name.empty()) continue;
    EXPECT_THAT(section, HasSubstr(fmt::format("`{}`", metric.gate.name)));
  }
}

TEST(reference, adapter_messages_match_the_protocol) {
  const std::vector<std::string> keys;
  const option_values options;
  const exec::greeting hello{.url = "",
                             .server = {},
                             .lock = "",
                             .run = "",
                             .keys = keys,
                             .prefix = "",
                             .options = options,
                             .who = {}};
  EXPECT_EQ(listed("adapter-protocol.md", "Handshake"), fields_of(exec::hello_line(hello)));
  const auto examples = code_blocks(pages() / "adapter-protocol.md", "json");
  ASSERT_EQ(examples.size(), 2U);
  EXPECT_EQ(fields_of(examples[0]),
            fields_of(exec::call_line(exec::operation::acquire, 1, {}, {}, {})));
  std::istringstream replies(examples[1]);
  for (std::string line; std::getline(replies, line);) EXPECT_TRUE(exec::read_line(line)) << line;
}

TEST(reference, lists_every_file_of_a_run_folder) {
  const scratch dir;
  const ended e =
      run(dir.path(), {"run", "contended", "--on", "memory:", "--duration", "100ms", "--set",
                       "warmup=0s", "--set", "floor=0s", "--history", "--out", dir / "runs"});
  ASSERT_TRUE(passed_or_noisy(e));
  name_set files{"adapter.log"};  // only for external clients; see audit_cli_test
  for (const auto& file : fs::directory_iterator(only_folder(dir / "runs"))) {
    files.insert(file.path().filename());
  }
  EXPECT_EQ(listed("run-json.md", "The run folder"), files);
}

TEST(reference, yaml_examples_are_valid_jobs) {
  const scratch dir;
  int examples = 0;
  for (const auto& page : fs::directory_iterator(pages())) {
    for (const std::string& yaml : code_blocks(page, "yaml")) {
      std::ofstream(dir / "example.yaml") << yaml;
      const ended e = run(dir.path(), {"job", "explain", dir / "example.yaml"});
      EXPECT_EQ(e.status, 0) << page << '\n' << yaml << e.err;
      ++examples;
    }
  }
  EXPECT_GE(examples, 3);
}

}  // namespace
}  // namespace lockmark::cli
