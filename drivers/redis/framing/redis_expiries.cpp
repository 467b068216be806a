#include "drivers/redis/framing/redis_expiries.hpp"

#include <fmt/format.h>

#include "drivers/framing/resp.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::framing {

void redis_expiry_reader::remember(std::string_view key) {
  constexpr std::size_t max_keys = 32;
  std::erase(recent_, key);
  recent_.emplace_back(key);
  if (recent_.size() > max_keys) recent_.pop_front();
}

std::string redis_expiry_reader::start() {
  asked_ = recent_;
  result_.clear();
  std::string commands;
  for (const std::string& key : asked_) {
    commands += fmt::format("*2\r\n$4\r\nPTTL\r\n${}\r\n{}\r\n", key.size(), key);
  }
  return commands;
}

// The reply is -2 for a missing key. It can also be an error, such as MOVED or NOPERM.
void redis_expiry_reader::read_reply(std::string_view value) {
  const std::string_view reply = next_resp_token(value).text;
  if (reply == "-1") {
    result_[asked_.front()] = duration::max();
  } else if (const auto left = whole_number<std::uint64_t>(reply)) {
    result_[asked_.front()] = saturated_duration(*left, std::chrono::milliseconds{1});
  }
  asked_.pop_front();
}

}  // namespace lockmark::framing
