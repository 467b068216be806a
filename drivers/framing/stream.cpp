#include "drivers/framing/stream.hpp"

#include <fmt/format.h>

#include "drivers/framing/text.hpp"

namespace lockmark::framing {
namespace {

// A handshake record with version 3.1 to 3.3. The third byte distinguishes it from a MySQL login
// packet of 0x0316 bytes.
bool could_be_client_hello(std::string_view input) {
  return input[0] == 0x16 && (input.size() < 2 || input[1] == 3) &&
         (input.size() < 3 || (input[2] >= 1 && input[2] <= 3));
}

class stream_framer final : public framer {
 public:
  explicit stream_framer(std::unique_ptr<parser> protocol) : parser_(std::move(protocol)) {}

  void from_client(std::string_view bytes, std::vector<wire_message>& out) override {
    if (bytes.empty()) return;
    client_ += bytes;
    if (!client_started_) {
      if (could_be_client_hello(client_)) {
        if (client_.size() < 3) return;
        parser_.reset();
      }
      client_started_ = true;
    }
    parse(client_, &parser::client_message, out);
    if (parser_ || client_.empty()) return;
    if (!is_tls_) is_tls_ = could_be_client_hello(client_);
    wire_message message{.bytes = std::exchange(client_, {})};
    if (!awaits_opaque_reply_) {
      awaits_opaque_reply_ = true;
      label_opaque(message, wire_role::request, ++last_exchange_);
      message.name = "data";
    }
    out.push_back(std::move(message));
  }

  void from_server(std::string_view bytes, std::vector<wire_message>& out) override {
    if (bytes.empty()) return;
    server_ += bytes;
    parse(server_, &parser::server_message, out);
    if (parser_ || server_.empty()) return;
    wire_message message{.bytes = std::exchange(server_, {})};
    if (std::exchange(awaits_opaque_reply_, false)) {
      label_opaque(message, wire_role::reply, last_exchange_);
    }
    out.push_back(std::move(message));
  }

  std::optional<std::string> fail(const wire_message& request) override {
    if (!parser_ || request.role != wire_role::request) return std::nullopt;
    return parser_->fail(request);
  }

  std::optional<std::string> miss_cache(const wire_message& request) override {
    if (!parser_ || request.role != wire_role::request) return std::nullopt;
    return parser_->miss_cache(request);
  }

 private:
  using parse_function = parsed (parser::*)(std::string_view, wire_message&);

  void label_opaque(wire_message& message, wire_role role, std::uint64_t exchange) const {
    message.role = role;
    message.exchange = exchange;
    message.text = fmt::format("{} {} bytes", message.bytes.size(),
                               is_tls_.value_or(false) ? "encrypted" : "unparsed");
  }

  // Moves the complete messages from `buffer` to `out`.
  void parse(std::string& buffer, parse_function next, std::vector<wire_message>& out) {
    std::size_t done = 0;
    while (parser_ && done < buffer.size()) {
      const std::string_view input = std::string_view{buffer}.substr(done, max_message_size);
      wire_message message;
      const parsed result = (*parser_.*next)(input, message);
      const bool too_large = result.size == 0 && input.size() == max_message_size;
      if (result.then_opaque || too_large) parser_.reset();
      if (result.size == 0) break;
      if (!result.is_replaced) message.bytes = input.substr(0, result.size);
      message.name = printable(message.name, max_name_size);
      message.text = printable(message.text, max_text_size);
      if (message.role == wire_role::request) last_exchange_ = message.exchange;
      if (!message.bytes.empty()) out.push_back(std::move(message));
      done += result.size;
    }
    buffer.erase(0, done);
  }

  std::unique_ptr<parser> parser_;  // null once the connection is opaque
  std::string client_;              // bytes that have not been passed on
  std::string server_;
  std::uint64_t last_exchange_ = 0;
  std::optional<bool> is_tls_;  // decided by the client's first opaque bytes
  bool client_started_ = false;
  bool awaits_opaque_reply_ = false;
};

}  // namespace

std::unique_ptr<framer> make_stream_framer(std::unique_ptr<parser> protocol) {
  return std::make_unique<stream_framer>(std::move(protocol));
}

}  // namespace lockmark::framing
