#include "drivers/framing/bursts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "drivers/framing/parser.hpp"
#include "drivers/framing/text.hpp"

namespace lockmark::framing {
namespace {

// Enough for a key name that is split between two segments.
constexpr std::size_t remembered_bytes = 64;

// The "k17" of each "lockmark-RUN-k17" in the bytes, separated by commas.
std::string keys_in(std::string_view bytes) {
  constexpr std::string_view marker = "lockmark-";
  constexpr std::string_view run_characters = "0123456789abcdefghijklmnopqrstuvwxyz";
  constexpr std::size_t longest_number = 10;
  constexpr std::size_t most_keys = 16;
  std::vector<std::string_view> keys;
  std::string text;
  for (auto at = bytes.find(marker); at != bytes.npos && keys.size() < most_keys;
       at = bytes.find(marker)) {
    bytes.remove_prefix(at + marker.size());
    const std::string_view rest =
        bytes.substr(std::min(bytes.find_first_not_of(run_characters), bytes.size()));
    if (!rest.starts_with("-k")) continue;
    const std::size_t end = std::min(rest.find_first_not_of("0123456789", 2), rest.size());
    const std::string_view key = rest.substr(1, std::min(end - 1, longest_number + 1));
    if (key.size() == 1 || std::ranges::count(keys, key) > 0) continue;
    keys.push_back(key);
    append_item(text, key, ", ");
  }
  return text;
}

class burst_framer final : public framer {
 public:
  explicit burst_framer(std::uint64_t earlier_requests) : exchange_(earlier_requests) {}

  void from_client(std::string_view bytes, std::vector<wire_message>& out) override {
    if (bytes.empty()) return;
    const bool is_first = !is_tls_.has_value();
    const bool is_tls = is_tls_.has_value() ? *is_tls_ : could_be_client_hello(bytes);
    is_tls_ = is_tls;
    look_for_keys(bytes);
    wire_message message{.bytes = std::string(bytes), .is_burst = true};
    if (std::exchange(sender_, side::client) != side::client) {
      message.role = wire_role::request;
      // A heartbeat on another connection must not shift the numbers of the lock's requests.
      message.name = is_first || has_carried_key_ || is_tls ? burst_name : keyless_burst_name;
      message.text = text_of(bytes);
      awaits_reply_ = true;
      ++exchange_;
    }
    message.exchange = exchange_;
    out.push_back(std::move(message));
  }

  void from_server(std::string_view bytes, std::vector<wire_message>& out) override {
    if (bytes.empty()) return;
    wire_message message{.bytes = std::string(bytes), .is_burst = true};
    const bool begins_burst = std::exchange(sender_, side::server) != side::server;
    if (std::exchange(awaits_reply_, false)) {
      message.role = wire_role::reply;
      message.exchange = exchange_;
    } else if (begins_burst && is_tls_.has_value()) {  // a greeting is background
      message.role = wire_role::push;
    }
    if (message.role != wire_role::background) message.text = text_of(bytes);
    out.push_back(std::move(message));
  }

  void note_pause() override { sender_ = side::none; }

 private:
  enum class side : std::uint8_t { none, client, server };

  void look_for_keys(std::string_view bytes) {
    if (has_carried_key_) return;
    recent_ += bytes;
    has_carried_key_ = !keys_in(recent_).empty();
    recent_.erase(0, recent_.size() - std::min(recent_.size(), remembered_bytes));
  }

  std::string text_of(std::string_view bytes) const {
    const std::string keys = keys_in(bytes);
    return fmt::format("{} {} bytes{}{}", bytes.size(),
                       is_tls_.value_or(false) ? "encrypted" : "unparsed",
                       keys.empty() ? "" : " for ", keys);
  }

  std::uint64_t exchange_;
  side sender_ = side::none;    // of the current burst
  std::optional<bool> is_tls_;  // decided by the client's first bytes
  std::string recent_;
  bool has_carried_key_ = false;
  bool awaits_reply_ = false;
};

}  // namespace

std::unique_ptr<framer> make_burst_framer(std::uint64_t earlier_requests) {
  return std::make_unique<burst_framer>(earlier_requests);
}

}  // namespace lockmark::framing
