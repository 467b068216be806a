#include "studies/audit/stage/calibration.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "studies/audit/stage/key_hashes.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

TEST(own_lifetime, is_a_constant_or_a_minimum_but_no_conversion_error) {
  const auto own = [](duration brief, duration lasting) {
    return own_lifetime({2s, brief}, {60s, lasting});
  };
  EXPECT_EQ(own(60s, 60s), 60s);
  EXPECT_EQ(own(2s, 2s), 2s);
  EXPECT_EQ(own(1s, 1s), 1s);
  EXPECT_EQ(own(2ms, 60ms), std::nullopt);
  EXPECT_EQ(own_lifetime({2s, 1s, 2s}, {60s, 1s, 60s}), std::nullopt);
  EXPECT_EQ(own(30s, 60s), 30s);
  EXPECT_EQ(own(2s, 60s), std::nullopt);
  EXPECT_EQ(own(2000s, 60'000s), std::nullopt);
  EXPECT_EQ(own(duration::max(), duration::max()), std::nullopt);
}

wire_message hashed_request(const std::string& text) {
  return {"", wire_role::request, 1, text.substr(0, 3), text};
}

key_hashes calibrated_hashes() {
  key_hashes hashes;
  hashes.calibrate({hashed_request("SET locks:aaaaaa owner1")},
                   {hashed_request("SET locks:bbbbbb owner1")},
                   {hashed_request("SET locks:aaaaaa owner2")});
  return hashes;
}

TEST(key_hashes, are_learned_in_an_acquire_and_recognized_anywhere) {
  key_hashes hashes = calibrated_hashes();
  EXPECT_EQ(hashes.key_in(hashed_request("SET locks:cccccc owner3"), {7}), 7U);
  EXPECT_EQ(hashes.key_in(hashed_request("EVAL renew 1 locks:cccccc"), {8}), 7U);
  EXPECT_EQ(hashes.key_in(hashed_request("PUBLISH health:check"), {8}), std::nullopt);
}

TEST(key_hashes, are_not_guessed_between_concurrent_acquires) {
  key_hashes hashes = calibrated_hashes();
  const wire_message polled = hashed_request("SET locks:cccccc owner3");
  EXPECT_EQ(hashes.key_in(polled, {7, 8}), std::nullopt);
  EXPECT_EQ(hashes.key_in(polled, {8, 9}), 8U);
}

}  // namespace
}  // namespace lockmark::audit
