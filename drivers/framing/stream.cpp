#include "drivers/framing/stream.hpp"

#include "drivers/framing/bursts.hpp"
#include "drivers/framing/text.hpp"

namespace lockmark::framing {
namespace {

class stream_framer final : public framer {
 public:
  explicit stream_framer(std::unique_ptr<parser> protocol)
      : parser_(std::move(protocol)), errors_(parser_->errors()) {}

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
    if (!parser_) bursts().from_client(std::exchange(client_, {}), out);
  }

  void from_server(std::string_view bytes, std::vector<wire_message>& out) override {
    if (bytes.empty()) return;
    server_ += bytes;
    parse(server_, &parser::server_message, out);
    if (!parser_) bursts().from_server(std::exchange(server_, {}), out);
  }

  void note_pause() override {
    if (bursts_) bursts_->note_pause();
  }

  std::vector<std::string_view> errors() const override { return errors_; }

  std::optional<std::string> fail(const wire_message& request, std::size_t error) override {
    if (!parser_ || request.role != wire_role::request) return std::nullopt;
    return error < errors_.size() ? parser_->fail(request, error) : std::nullopt;
  }

  std::optional<std::string> miss_cache(const wire_message& request) override {
    if (!parser_ || request.role != wire_role::request) return std::nullopt;
    return parser_->miss_cache(request);
  }

  std::optional<std::string> request_expiries() override {
    return parser_ ? parser_->request_expiries() : "";
  }

  std::optional<key_expiries> expiries() const override {
    return parser_ ? parser_->expiries() : key_expiries{};
  }

 private:
  using parse_function = parsed (parser::*)(std::string_view, wire_message&);

  framer& bursts() {
    if (!bursts_) bursts_ = make_burst_framer(last_exchange_);
    return *bursts_;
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
  std::unique_ptr<framer> bursts_;  // takes over from the parser
  std::string client_;              // bytes that have not been passed on
  std::string server_;
  std::vector<std::string_view> errors_;
  std::uint64_t last_exchange_ = 0;
  bool client_started_ = false;
};

}  // namespace

std::unique_ptr<framer> make_stream_framer(std::unique_ptr<parser> protocol) {
  return std::make_unique<stream_framer>(std::move(protocol));
}

}  // namespace lockmark::framing
