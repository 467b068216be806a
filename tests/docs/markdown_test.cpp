#include "tests/docs/markdown.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::docs {
namespace {

TEST(markdown_parser, finds_links_outside_code) {
  const markdown page = parse_markdown(
      "[`a`](a.md#b), ![c](c.png \"title\"), `[](int)` and [a wrapped\nlink](#d)\n"
      "  ```cpp\n  [&](auto) {}\n  ```\n");
  EXPECT_THAT(page.links, testing::ElementsAre("a.md#b", "c.png", "#d"));
}

TEST(markdown_parser, names_anchors_like_github) {
  const markdown page =
      parse_markdown("# The `run.json` file\n## Use\n## [Use](a.md)\n```sh\n# comment\n```\n");
  EXPECT_THAT(page.anchors, testing::ElementsAre("the-runjson-file", "use", "use-1"));
}

TEST(markdown_parser, takes_commands_only_from_sh_blocks) {
  const markdown page = parse_markdown("```sh\na \\\nb\nc\n```\n```bash\nd\n```\ne\n");
  EXPECT_THAT(page.commands, testing::ElementsAre("a b", "c"));
}

}  // namespace
}  // namespace lockmark::docs
