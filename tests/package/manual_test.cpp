// The installed manual is complete, and its links work without the source tree.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "tests/docs/markdown.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;

class manual : public testing::Test {
 protected:
  bool resolves(const fs::path& page, const std::string& link) const {
    const auto hash = link.find('#');
    const fs::path file = hash == 0 ? page : page.parent_path() / link.substr(0, hash);
    if (!fs::exists(file) || !file.lexically_normal().string().starts_with(manual_.string())) {
      return false;
    }
    return hash == std::string::npos ||
           docs::parse_markdown(read_text(file)).anchors.contains(link.substr(hash + 1));
  }

  std::vector<std::string> broken_links() const {
    std::vector<std::string> broken;
    for (const fs::path& page : fs::recursive_directory_iterator(manual_)) {
      if (page.extension() != ".md") continue;
      for (const std::string& link : docs::parse_markdown(read_text(page)).links) {
        if (link.find(':') != std::string::npos || resolves(page, link)) continue;
        broken.push_back(page.lexically_relative(manual_).string() + ": " + link);
      }
    }
    return broken;
  }

  void write_source(const std::string& name, const std::string& text) const {
    fs::create_directories((source_ / name).parent_path());
    std::ofstream(source_ / name) << text;
  }

  void copy_manual() const {
    output_of({"cmake", "-Dsource=" + source_.string(), "-Dmanual=" + manual_.string(), "-P",
               "deploy/package/manual.cmake"},
              dir_.path());
  }

  scratch dir_;
  const fs::path source_ = dir_ / "source";
  const fs::path manual_ = dir_ / "share/doc/lockmark";
};

TEST_F(manual, is_installed_whole_and_every_link_resolves) {
  output_of({"cmake", "--install", LOCKMARK_BUILD, "--prefix", dir_.path()}, dir_.path());
  for (const fs::path& file : fs::recursive_directory_iterator("docs")) {
    if (file.extension() != ".md" && file.extension() != ".png") continue;
    EXPECT_TRUE(fs::exists(manual_ / file)) << file;
  }
  for (const char* page : {"README.md", "README.zh.md", "results/README.md"}) {
    EXPECT_THAT(read_text(manual_ / page), testing::StartsWith("# ")) << page;
  }
  EXPECT_THAT(broken_links(), testing::IsEmpty());
}

TEST_F(manual, includes_linked_pages_and_names_the_paths_of_source_files) {
  write_source("docs/a.md",
               "# A\n[the; code](../src/x.cpp#L3) [`src/`](../src/) [B](../b#b) \\;\n");
  write_source("src/x.cpp", "");
  write_source("b/README.md", "# B\n[back](../docs/a.md#a) [job](job.yaml)\n");
  write_source("b/job.yaml", "name: job\n");
  copy_manual();
  EXPECT_EQ(read_text(manual_ / "docs/a.md"),
            "# A\nthe; code (`src/x.cpp` in the source tree) `src/` (in the source tree) "
            "[B](../b/README.md#b) \\;\n");
  EXPECT_EQ(read_text(manual_ / "b/job.yaml"), "name: job\n");
  EXPECT_FALSE(fs::exists(manual_ / "src"));
  EXPECT_THAT(broken_links(), testing::IsEmpty());
}

TEST_F(manual, does_not_hide_links_that_are_broken_in_the_source) {
  write_source("README.md", "# A\n[1](gone.cpp) [2](#a) [3](#b)\n");
  copy_manual();
  EXPECT_THAT(broken_links(), testing::ElementsAre("README.md: gone.cpp", "README.md: #b"));
}

}  // namespace
}  // namespace lockmark::cli
