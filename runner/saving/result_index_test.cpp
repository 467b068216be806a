#include "runner/saving/result_index.hpp"

#include <gtest/gtest.h>

#include "harness/base/errors.hpp"
#include "harness/base/stats/random.hpp"

namespace lockmark::cli {
namespace {

result_index random_index(stats::random_source& random) {
  const auto text = [&random] {
    constexpr std::string_view letters = "ab \"\\\n{}=:";
    std::string made = "x";
    for (auto n = random.below(8); n > 0; --n) made += letters[random.below(letters.size())];
    return made;
  };
  result_index index;
  index.command = text();
  for (auto n = random.below(4); n > 0; --n) {
    index.options.push_back(text());
    index.jobs[text()] = text();
    index.runs.push_back({text(), random.below(100), text()});
    index.failures.push_back({text(), text(), text()});
  }
  if (random.below(2) == 0) index.exit_status = static_cast<int>(random.below(4));
  return index;
}

TEST(result_index_file, reads_back_what_was_saved_and_refuses_a_truncated_file) {
  stats::random_source random(7);
  for (int i = 0; i < 100; ++i) {
    const result_index saved = random_index(random);
    const std::string text = index_text(saved);
    const result_index read = parse_index(text, "index");
    EXPECT_EQ(read.options, saved.options);
    EXPECT_EQ(read.jobs, saved.jobs);
    EXPECT_EQ(read.runs, saved.runs);
    EXPECT_EQ(read.failures, saved.failures);
    EXPECT_EQ(read.exit_status, saved.exit_status);
    EXPECT_THROW(parse_index(text.substr(0, random.below(text.size() - 1)), "index"), usage_error);
  }
}

TEST(result_index_file, keeps_the_kind_of_a_failure) {
  result_index index;
  index.failures = {{"a", "s", "on b: INVALID, different code: x.py", verdicts::kind::same_code},
                    {"b", "s", "no server", verdicts::kind::completed}};
  EXPECT_EQ(parse_index(index_text(index), "index").failures, index.failures);
}

TEST(result_index_file, cannot_name_a_run_outside_its_folder) {
  for (const char* name : {"", "..", "../other", "/etc"}) {
    result_index index;
    index.runs.push_back({"row", 0, name});
    EXPECT_THROW(parse_index(index_text(index), "index"), usage_error) << name;
  }
}

}  // namespace
}  // namespace lockmark::cli
