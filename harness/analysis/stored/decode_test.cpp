#include "harness/analysis/stored/decode.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/analysis/stored/run_record.hpp"

namespace lockmark::stored {
namespace {

using testing::HasSubstr;

std::string error_of(const char* text) {
  try {
    load_run(json::parse(text));
  } catch (const json::exception& e) {
    return e.what();
  }
  return "no error";
}

TEST(decode, keeps_defaults_and_ignores_unknown_keys) {
  const run_record r = load_run(json::parse(R"({"run": {"keys": 3, "why": null}, "later": 1})"));
  EXPECT_EQ(r.run.keys, 3U);
  EXPECT_EQ(r.run.connections, "auto");
  EXPECT_FALSE(r.tps || r.verdict.violations || r.verdict.valid || r.run.complete);
}

TEST(decode, names_the_field_of_a_wrong_value) {
  EXPECT_THAT(error_of(R"({"verdict": {"violations": -1}})"),
              HasSubstr("verdict.violations: -1 is not a non-negative whole number"));
  EXPECT_THAT(error_of(R"({"faults": [{"at_s": "soon"}]})"),
              HasSubstr("faults.at_s: \"soon\" is not a number"));
  EXPECT_THAT(error_of(R"({"standby": {"takeover_ns": "> "}})"), HasSubstr("is not a time"));
  EXPECT_THAT(error_of(R"({"marks": {}})"), HasSubstr("marks: object is not a list"));
}

TEST(decode, reads_times_and_their_bounds) {
  EXPECT_EQ(decode<time>(json("> 15")), (time_value{15, true}));
  EXPECT_EQ(decode<time>(json(15.9)), (time_value{15, false}));
  EXPECT_FALSE(decode<time>(json()));
}

TEST(decode, reads_what_encode_wrote) {
  const violation before{{1, "a", 2, 3, 4, true}, {}, 5, 6, true};
  EXPECT_EQ(encode(decode<violation>(encode(before))), encode(before));
  EXPECT_EQ(encode(before)["first"]["token"], 4);
  EXPECT_TRUE(encode(before)["second"]["token"].is_null());
}

struct point {
  int x = 0, y = 0;
  LOCKMARK_FIELDS(x, y)
};

struct formats {
  std::string note;
  point origin, corner;
  std::optional<int> extra;
  int count = 0;
  double mean = 0;
  std::vector<number> times;
  named<int> sizes;
  bool is_empty() const { return count == 0; }
  LOCKMARK_FIELDS(or_null(note), or_null(origin), only_fields("y", corner), or_absent(extra), count,
                  is_empty(), null_if(count == 0, as_whole(mean)),
                  absent_if(is_empty(), as_whole(times)), sizes)
};

TEST(encode, follows_the_format_of_each_field) {
  EXPECT_EQ(encode(formats{}).dump(), R"({"note":null,"origin":null,"corner":{"y":0},"count":0,)"
                                      R"("is_empty":true,"mean":null,"sizes":{}})");
  const std::string full = R"({"note":"a","origin":{"x":0,"y":1},"corner":{"y":2},"extra":0,)"
                           R"("count":1,"is_empty":false,"mean":0,"times":[3,null],)"
                           R"("sizes":{"b":1,"a":2}})";
  EXPECT_EQ(encode(decode<formats>(json::parse(full))).dump(), full);
}

enum class shade : std::uint8_t { light, dark };

constexpr std::array<std::string_view, 2> enum_names(shade /*unused*/) {
  return {"LIGHT", "DARK"};
}

struct renamed_fields {
  shade is = shade::light;
  point corner;
  std::chrono::nanoseconds at{}, took{};
  std::uint32_t tries = 0;
  LOCKMARK_FIELDS(saved_as("shade", required(is)), corner.y, at, as_seconds(took), tries)
};

TEST(decode, reads_renamed_members_enums_and_durations) {
  const std::string saved = R"({"shade":"DARK","y":3,"at":40,"took":2.5,"tries":7})";
  const auto read = decode<renamed_fields>(json::parse(saved));
  EXPECT_EQ(read.is, shade::dark);
  EXPECT_EQ(read.took, std::chrono::milliseconds{2500});
  EXPECT_EQ(encode(read).dump(), saved);
  for (const char* damaged : {"{}", R"({"shade":"GRAY"})", R"({"shade":"DARK","tries":-1})"})
    EXPECT_THROW(decode<renamed_fields>(json::parse(damaged)), json::type_error) << damaged;
}

}  // namespace
}  // namespace lockmark::stored
