#include "harness/job/trace/mapping.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <utility>
#include <vector>

namespace lockmark::trace {
namespace {

TEST(trace_mapping, has_nested_names_and_units) {
  const auto m = parse_mapping(R"(time=timeStamp:ms, key=attributes."lock.key", hold=none)");
  ASSERT_TRUE(m);
  EXPECT_EQ(m->columns[role::time].value_or(column_choice{}).unit, std::chrono::milliseconds{1});
  EXPECT_EQ(m->columns[role::key].value_or(column_choice{}).name.plain, "attributes.lock.key");
  EXPECT_TRUE(m->ignores(role::hold));
}

TEST(trace_mapping, says_what_is_wrong) {
  const std::vector<std::pair<std::string, std::string>> wrong{
      {"ts", "expected ROLE=COLUMN"},
      {"when=ts", "'when': is unknown"},
      {"key=a,key=b", "given twice"},
      {"key=none", "the name or number of a column"},
      {"hold=x:weeks", "the unit ns, us, ms, s, min or d"},
      {"decimal=dot", "point or comma"},
      {"key=a:b", "takes no unit"},
      {"key=\"a", "never closed"},
      {"acquire=x", "must be given together"},
      {"event=e,hold=h", "cannot be combined"},
      {"where=x", "COLUMN:VALUE"}};
  for (const auto& [text, error] : wrong) {
    const auto m = parse_mapping(text);
    ASSERT_FALSE(m) << text;
    EXPECT_THAT(m.error().sentence, testing::HasSubstr(error));
  }
}

TEST(trace_mapping, reads_back_any_names_and_values) {
  std::mt19937 random(5);
  const auto text = [&] {
    std::string made;
    for (auto n = 1 + (random() % 5); n > 0; --n)
      made += std::string_view{"ab .,:=|\"'"}[random() % 10];
    return made;
  };
  for (int i = 0; i < 1000; ++i) {
    mapping m;
    for (const role r : {role::time, role::key, role::event, role::where}) {
      const std::string outer = text();
      const std::string inner = text();
      column_name& name = m.columns[r].emplace().name;
      name.plain = outer + "." + inner;
      append_spelled(name.spelled, outer);
      append_spelled(name.spelled, inner);
    }
    m.acquire = {text(), text()};
    m.release = {text()};
    m.wanted = {text()};
    const auto again = parse_mapping(print_mapping(m));
    ASSERT_TRUE(again && *again == m) << print_mapping(m);
  }
}

}  // namespace
}  // namespace lockmark::trace
