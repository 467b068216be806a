// Static checks of the documentation: links, pictures and the structure of the README.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <sstream>

#include "tests/docs/markdown.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::docs {
namespace {

namespace fs = std::filesystem;
using cli::read_text;
using testing::Contains;
using testing::StartsWith;

const fs::path root = LOCKMARK_SOURCE;

markdown read_page(const fs::path& page) {
  return parse_markdown(read_text(root / page));
}

// Every Markdown file in the repository, except the output of builds and runs.
std::set<std::string> all_pages() {
  std::set<std::string> all;
  for (fs::recursive_directory_iterator entry(root), end; entry != end; ++entry) {
    const fs::path path = entry->path().lexically_relative(root);
    if (path == "build" || path == "runs" || path == ".git" || path.filename() == "node_modules") {
      entry.disable_recursion_pending();
    }
    if (path.extension() == ".md") all.insert(path);
  }
  return all;
}

std::vector<std::string> broken_links(const fs::path& page) {
  std::vector<std::string> broken;
  for (const std::string& link : read_page(page).links) {
    if (link.find(':') != std::string::npos) continue;  // an external URL
    const auto hash = link.find('#');
    const fs::path file = hash == 0 ? page : page.parent_path() / link.substr(0, hash);
    const bool resolves =
        fs::exists(file) &&
        (hash == std::string::npos || read_page(file).anchors.contains(link.substr(hash + 1)));
    if (!resolves) broken.push_back(link);
  }
  return broken;
}

TEST(links, resolve_in_every_page) {
  const auto pages = all_pages();
  EXPECT_THAT(pages, testing::IsSupersetOf({"README.md", "deploy/ci/README.md", "docs/limits.md"}));
  for (const std::string& page : pages) {
    EXPECT_THAT(broken_links(root / page), testing::IsEmpty()) << page;
  }
}

TEST(links, to_missing_files_and_headings_are_detected) {
  const cli::scratch dir;
  std::ofstream(dir / "a.md") << "# A\n[1](#a) [2](#b) [3](b.md#b) [4](b.md#a) [5](c.md)\n";
  std::ofstream(dir / "b.md") << "# B\n";
  EXPECT_THAT(broken_links(dir / "a.md"), testing::ElementsAre("#b", "b.md#a", "c.md"));
}

TEST(pictures, are_all_generated_and_used) {
  std::set<std::string> used;
  for (const std::string& page : all_pages()) {
    for (const std::string& link : read_page(page).links) {
      if (!link.ends_with(".png")) continue;
      used.insert((fs::path(page).parent_path() / link).lexically_normal());
    }
  }
  const std::string script = read_text(root / "docs/pictures/make");
  std::set<std::string> stored;
  for (const auto& entry : fs::directory_iterator(root / "docs/pictures")) {
    if (entry.path().extension() != ".png") continue;
    stored.insert(entry.path().lexically_relative(root));
    EXPECT_THAT(script, testing::HasSubstr(" " + entry.path().filename().string() + " "));
    EXPECT_LE(entry.file_size(), 200'000U) << entry.path();
  }
  EXPECT_EQ(used, stored);
  EXPECT_THAT(used, Contains("docs/pictures/report.png"));
}

TEST(task_guides, have_a_runnable_example) {
  for (const std::string& page : guides(root)) {
    if (page == "docs/limits.md") continue;
    EXPECT_THAT(read_page(page).commands, Contains(StartsWith("lockmark "))) << page;
  }
}

TEST(readme, shows_output_and_how_to_run_and_test_within_30_lines) {
  for (const char* page : {"README.md", "README.zh.md"}) {
    std::ifstream in(root / page);
    std::string top;
    std::string line;
    for (int n = 0; n < 30 && std::getline(in, line); ++n) top += line + '\n';
    EXPECT_THAT(top, testing::HasSubstr("```console\n$ lockmark ")) << page;
    for (const char* command : {"./quickstart", "./check"}) {
      EXPECT_THAT(parse_markdown(top).commands, Contains(StartsWith(command))) << page;
    }
  }
}

TEST(readme, is_short) {
  std::istringstream words(read_text(root / "README.md"));
  EXPECT_LE(std::distance(std::istream_iterator<std::string>(words), {}), 1200);
}

TEST(readme, links_to_every_guide) {
  EXPECT_THAT(read_page("README.md").links, testing::IsSupersetOf(guides(root)));
}

// The parts that a translation must not change: commands, links and rows of results.
std::vector<std::string> untranslated_parts(const std::string& name) {
  const markdown page = read_page(name);
  std::vector<std::string> parts;
  for (const std::string& link : page.links) {
    // A translated page links to translations.
    if (!link.starts_with("README"))
      parts.push_back(link.substr(0, link.find(".zh.md")).substr(0, link.find(".md")));
  }
  for (const std::string& line : page.commands) parts.push_back(line.substr(0, line.find(" #")));
  std::ifstream in(root / name);
  for (std::string line; std::getline(in, line);) {
    if (line.ends_with("` |")) parts.push_back(line.substr(line.find('`')));
    if (!std::regex_search(line, std::regex("^[a-z]+/[a-z_*]+  "))) continue;
    parts.push_back(std::regex_replace(line, std::regex("[^0-9]+"), " "));
  }
  return parts;
}

TEST(readme, matches_its_chinese_translation) {
  EXPECT_EQ(untranslated_parts("README.zh.md"), untranslated_parts("README.md"));
}

}  // namespace
}  // namespace lockmark::docs
