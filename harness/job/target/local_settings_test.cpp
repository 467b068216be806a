#include "harness/job/target/local_settings.hpp"

#include <gmock/gmock.h>

#include <random>

#include "harness/base/url_text.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::config {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(local_settings, are_shown_in_one_order_and_spelling) {
  EXPECT_EQ(parse_target("local:redis@8.0?save=60%201&appendonly=%79es")->redacted(),
            "local:redis@8.0?appendonly=yes&save=60%201");
}

TEST(local_settings, never_show_a_password) {
  for (const char* text : {"local:redis?requirepass=hunter2", "local:redis?masterauth=hunter2",
                           "local:postgres?primary_conninfo=password=hunter2"}) {
    const auto read = parse_target(text);
    ASSERT_FALSE(read) << text;
    EXPECT_THAT(read.error().sentence, Not(HasSubstr("hunter2")));
    EXPECT_THAT(redacted_argument(text), Not(HasSubstr("hunter2")));
  }
}

TEST(local_settings, accepted_text_is_inert_and_survives_being_saved) {
  constexpr std::string_view letters = "abcXY019abcXY019--__..,:+*()= \n\r\t/\\'\"$;#&%?@";
  std::mt19937 random(82);
  const auto draw = [&] {
    std::string text(random() % 5, ' ');
    for (char& c : text) c = letters[random() % letters.size()];
    return text;
  };
  int accepted = 0;
  for (int i = 0; i < 5000; ++i) {
    const std::string name = draw(), value = draw();
    const auto read =
        parse_target("local:redis?" + percent_encoded(name) + "=" + percent_encoded(value));
    if (!read) continue;
    ++accepted;
    ASSERT_EQ((name + value).find_first_of("\n\r\t/\\'\"$;#&"), std::string::npos);
    ASSERT_FALSE(name.starts_with('-') || value.starts_with("--"));
    const auto again = parse_target(read->redacted());
    ASSERT_TRUE(again) << read->redacted();
    ASSERT_EQ(again->query, (std::map<std::string, std::string>{{name, value}}));
  }
  EXPECT_GT(accepted, 200);
}

}  // namespace
}  // namespace lockmark::config
