// A framer that checks the contract in harness/api/framing.hpp after every call.
#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "drivers/framing/framing.hpp"

namespace lockmark::framing::testing {

class checked_framer {
 public:
  explicit checked_framer(std::string_view scheme) : framer_(for_scheme(scheme)()) {}

  // Throws std::logic_error if the contract is violated.
  std::vector<wire_message> feed(bool from_client, std::string_view bytes) {
    std::vector<wire_message> out;
    if (from_client) {
      framer_->from_client(bytes, out);
    } else {
      framer_->from_server(bytes, out);
    }
    std::string& kept = kept_[from_client ? 0 : 1];
    kept += bytes;
    std::string passed;
    for (const wire_message& message : out) {
      check(from_client, message);
      passed += message.bytes;
    }
    require(changes_bytes_ || kept.starts_with(passed), "bytes were changed");
    kept.erase(0, changes_bytes_ ? kept.size() : passed.size());
    for (const auto& [key, left] : expiries().value_or(key_expiries{})) {
      require(left.count() >= 0, "negative time to live");
    }
    return out;
  }

  void note_pause() { framer_->note_pause(); }

  // After a success, the bytes are no longer compared.
  std::optional<std::string> fail(std::uint64_t exchange, std::size_t error = 0) {
    const auto request = unanswered_.find(exchange);
    if (request == unanswered_.end()) return std::nullopt;
    std::optional<std::string> substitute = framer_->fail(request->second, error);
    require(!substitute || error < framer_->errors().size(), "unknown error");
    require(!substitute || !substitute->empty(), "empty substitute");
    changes_bytes_ = changes_bytes_ || substitute.has_value();
    return substitute;
  }

  std::optional<std::string> request_expiries() {
    std::optional<std::string> requests = framer_->request_expiries();
    if (!requests || requests->empty()) return requests;
    require(unanswered_.empty(), "expiries were requested on a busy connection");
    require(!framer_->expiries(), "expiries without a reply");
    changes_bytes_ = true;
    return requests;
  }

  std::optional<key_expiries> expiries() const { return framer_->expiries(); }

  std::size_t kept_back() const { return kept_[0].size() + kept_[1].size(); }

 private:
  static void require(bool condition, const char* problem) {
    if (!condition) throw std::logic_error{problem};
  }

  void check(bool from_client, const wire_message& message) {
    const std::string shown = message.name + message.text;
    require(!message.bytes.empty(), "empty message");
    require(message.text.size() <= 600, "text is too long");
    require(std::all_of(shown.begin(), shown.end(), [](char c) { return c >= ' ' && c <= '~'; }),
            "text is not printable");
    require(message.name.empty() == (message.role != wire_role::request), "wrong use of name");
    require(!message.session_timeout || (!from_client && message.session_timeout->count() > 0),
            "invalid session timeout");
    switch (message.role) {
      case wire_role::request:
        require(from_client && message.exchange == ++requests_, "wrong request number");
        unanswered_[message.exchange] = message;
        break;
      case wire_role::reply:
        require(!from_client && unanswered_.erase(message.exchange) == 1, "unexpected reply");
        break;
      case wire_role::push: require(!from_client, "push from the client"); break;
      case wire_role::background: require(shown.empty(), "background message with text"); break;
    }
  }

  std::unique_ptr<framer> framer_;
  std::array<std::string, 2> kept_;
  std::uint64_t requests_ = 0;
  std::map<std::uint64_t, wire_message> unanswered_;
  bool changes_bytes_ = false;
};

}  // namespace lockmark::framing::testing
