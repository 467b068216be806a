#include "harness/base/messages/messages.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "harness/base/messages/catalog_report.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/base/messages/catalog_validity.hpp"
#include "harness/base/messages/catalog_verdict.hpp"

namespace lockmark {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

template <message_id Id, class... Arguments>
concept compiles = requires(Arguments... arguments) { msg<Id>(arguments...); };

static_assert(compiles<"steal", arg::share, arg::share>);
static_assert(!compiles<"stael", arg::share, arg::share>);
static_assert(!compiles<"steal", arg::share>);
static_assert(!compiles<"steal", arg::share, arg::share, arg::share>);
static_assert(!compiles<"steal", double, double>);
static_assert(!compiles<"steal", arg::rate, arg::share>);
static_assert(!compiles<"steal", std::string, std::string>);
static_assert(compiles<"dropped", std::uint64_t>);
static_assert(!compiles<"dropped", double> && !compiles<"dropped", bool>);
static_assert(compiles<"host_stalls", arg::ns> && !compiles<"host_stalls", arg::seconds>);
static_assert(!compiles<"host_stalls", std::int64_t>);
static_assert(compiles<"closing_in", std::string, message> && !compiles<"closing_in", int, int>);

message stolen(double share) {
  return msg<"steal">(arg::share(share), arg::share(0.02));
}

TEST(message_catalog, has_unique_ids_and_the_same_gaps_in_both_languages) {
  const std::span<const catalog_entry> all = message_catalog();
  EXPECT_TRUE(std::ranges::adjacent_find(all, {}, &catalog_entry::id) == all.end());
  for (const catalog_entry& entry : all) {
    EXPECT_EQ(gaps_in(entry.chinese), gaps_in(entry.english)) << entry.id;
    message m = message_without_arguments(entry.id);
    m.arguments.assign(entry.gap_count(), {.number = 1});
    for (const language in : {language::english, language::chinese})
      EXPECT_EQ(text_of(m, in).find_first_of("{}"), std::string::npos) << entry.id;
  }
}

TEST(message_arguments, are_formatted_as_their_gaps_say) {
  EXPECT_THAT(stored_values(stolen(0.0912)), ElementsAre("9.1", "2"));
  EXPECT_THAT(stored_values(msg<"host_stalls">(arg::ns(1'234'567))), ElementsAre("1.23"));
  EXPECT_THAT(stored_values(msg<"unserved_key">(1200, arg::ns(-1), arg::seconds(2.04))),
              ElementsAre("1200", "0.0", "2.0"));
  EXPECT_THAT(stored_values(msg<"stuck_expected">(7, arg::ns(3e9), arg::ns(2e9))),
              ElementsAre("7", "3.0", "2.0"));
  EXPECT_THAT(stored_values(msg<"no_takeover_yet">(arg::ns(45.2e6))), ElementsAre("45 ms"));
  EXPECT_THAT(stored_values(msg<"checked_keys">(arg::share(0.000123), arg::share(0.99999))),
              ElementsAre("0.0123 %", "99.9 %"));
  EXPECT_THAT(stored_values(msg<"p50_rose">(arg::latency(1200), arg::latency(1e9, true))),
              ElementsAre("1.2 us", "> 1.0 s"));
}

TEST(message_arguments, that_are_messages_are_translated_with_the_outer_one) {
  const message m = msg<"closing_in">("redis/lua", msg<"word_stuck">());
  EXPECT_EQ(text_of(m), "redis/lua: STUCK");
  EXPECT_EQ(text_of(m, language::chinese), "redis/lua：卡死");
}

TEST(stored_messages, keep_their_causes) {
  message lost = msg<"writes_lost">(3);
  lost.add_cause(msg<"loss_two_holders">());
  lost.add_cause(msg<"loss_early_release">());
  EXPECT_THAT(stored_values(lost), ElementsAre("3", "loss_two_holders", "loss_early_release"));
  const message restored = restored_message(lost.id, stored_values(lost));
  EXPECT_EQ(text_of(restored),
            "3 lost updates, because two clients held the lock at once, and because the lock was "
            "released before the commit");
  EXPECT_EQ(text_of(restored, language::chinese), text_of(lost, language::chinese));
  EXPECT_EQ(stored_values(restored), stored_values(lost));
}

TEST(stored_messages, of_other_versions_are_printed_as_they_were_stored) {
  EXPECT_EQ(text_of(restored_message("of_a_newer_version", {"3", "4 ms"})), "3 4 ms");
  EXPECT_EQ(text_of(restored_message("writes_lost", {"3", "newer_cause"})), "3 lost updates");
  EXPECT_EQ(text_of(restored_message("steal", {"9.123"})),
            "the hypervisor took 9.123 % of the CPU time (limit {} %)");
  EXPECT_EQ(restored_message("", {"12 errors"}), message("12 errors"));
}

TEST(message_ranges, span_the_numbers_of_repeats) {
  message_range range(stolen(0.095));
  EXPECT_TRUE(range.extend(stolen(0.12)));
  EXPECT_TRUE(range.extend(stolen(0.031)));
  EXPECT_FALSE(range.extend(msg<"dropped">(1)));
  EXPECT_THAT(range.text(language::english), HasSubstr("3.1–12.0 % of the CPU time (limit 2 %)"));
}

TEST(message_ranges, keep_units_totals_and_texts_apart) {
  message_range overhead(msg<"pipe">(arg::latency(152e3)));
  EXPECT_TRUE(overhead.extend(msg<"pipe">(arg::latency(160e3))));
  EXPECT_FALSE(overhead.extend(msg<"pipe">(arg::latency(2e6))));
  EXPECT_THAT(overhead.text(language::english), HasSubstr(" 152–160 us "));
  EXPECT_FALSE(message_range(msg<"hung_clients">(2, 2)).extend(msg<"hung_clients">(9, 9)));
  EXPECT_FALSE(message_range("1 error").extend("2 error"));
}

}  // namespace
}  // namespace lockmark
