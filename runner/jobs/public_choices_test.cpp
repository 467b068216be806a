// A choice that a lock declares must stay readable in saved jobs, and needs no repeat for --resume.
#include <gtest/gtest.h>

#include <string>

#include "harness/base/strings.hpp"
#include "harness/job/values/public_value.hpp"
#include "runner/jobs/catalogue.hpp"

namespace lockmark::cli {
namespace {

void expect_choices_are_saved(const lock_option& option) {
  EXPECT_TRUE(config::is_public_value(option.preset)) << option.name;
  // An option that accepts any word has no choices.
  if (option.allows("anything")) return;
  for (const std::string& word : words_in(option.values, " ,;")) {
    if (!option.allows(word)) continue;
    EXPECT_TRUE(config::is_public_value(word)) << option.name << "=" << word;
  }
}

TEST(public_choices, include_every_choice_and_default_of_every_lock) {
  const catalogue known;
  for (const lock_kind& lock : known.locks()) {
    for (const lock_option& option : lock.options) expect_choices_are_saved(option);
  }
  for (const lock_option& option : known.lock("faulty/memory/lock").options) {
    expect_choices_are_saved(option);
  }
}

}  // namespace
}  // namespace lockmark::cli
