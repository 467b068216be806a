// Parsing a side of the gate.
#include "studies/gate/bench/gate_side.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/base/errors.hpp"

namespace lockmark::cli {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

TEST(gate_words, are_separated_by_blanks_outside_of_quotes_and_parentheses) {
  EXPECT_THAT(words_of("  a  b=c "), ElementsAre("a", "b=c"));
  EXPECT_THAT(words_of("retry=jittered(1ms, 20ms) hold=1ms"),
              ElementsAre("retry=jittered(1ms, 20ms)", "hold=1ms"));
  EXPECT_THAT(words_of("on='exec:python3 my lock.py' x=\"\""),
              ElementsAre("on=exec:python3 my lock.py", "x="));
  EXPECT_THAT(words_of(""), IsEmpty());
}

TEST(gate_side, has_what_both_have_and_what_it_says_itself) {
  gate_side common;
  common.target = "redis://a";
  common.set = {"hold=1ms"};
  const gate_side same = read_side(common, "baseline", {});
  EXPECT_EQ(same.target, "redis://a");
  const gate_side other =
      read_side(common, "candidate", {"on=redis://b lock=redis/lua", "hold=2ms with=/bin/sh"});
  EXPECT_EQ(other.target, "redis://b");
  EXPECT_THAT(other.set, ElementsAre("hold=1ms", "lock=redis/lua", "hold=2ms"));
  EXPECT_THAT(other.program, HasSubstr("sh"));
}

TEST(gate_side, keeps_the_total_of_clients_with_its_own_instances) {
  gate_side common;
  common.set = {"load.instances=4", "load.clients=1"};
  gate_side same = read_side(common, "baseline", {"hold=1ms"});
  apply_load_words(same, "4", config::default_job());
  EXPECT_EQ(same.set.back(), "hold=1ms");
  gate_side fewer = read_side(common, "candidate", {"load.instances=2"});
  apply_load_words(fewer, "4", config::default_job());
  EXPECT_EQ(fewer.set.back(), "load.clients=2");
  gate_side uneven = read_side(common, "candidate", {"load.instances=3"});
  EXPECT_THROW(apply_load_words(uneven, "4", config::default_job()), usage_error);
}

TEST(gate_side, that_is_none_is_explained) {
  const std::pair<const char*, const char*> cases[] = {
      {"redis/lua", "--candidate: expected on=TARGET, with=PATH or a job's KEY=VALUE"},
      {"=x", "--candidate: expected on=TARGET"},
      {"with=/no/such/file", "--candidate: with=/no/such/file is not an executable file"},
      {"with=/tmp", "is not an executable file"},
      {"on=host=h password=a secret=b", "in quotes"},
      {"ho?ld=1ms", "--candidate: "},
      {"redis://u:secret@h", "not 'redis://u:***@h:6379'"},
  };
  for (const auto& [text, sentence] : cases) {
    try {
      read_side({}, "candidate", {text});
      ADD_FAILURE() << text;
    } catch (const usage_error& e) {
      EXPECT_THAT(e.what(), AllOf(HasSubstr(sentence), Not(HasSubstr("secret"))));
    }
  }
}

}  // namespace
}  // namespace lockmark::cli
