#include "drivers/mysql/framing/mysql_compression.hpp"

#include <zlib.h>

#include "drivers/mysql/framing/mysql_response.hpp"
#include "harness/base/byte_reader.hpp"
#include "harness/base/byte_writer.hpp"

namespace lockmark::framing {
namespace {

// The size of the payload, the sequence id, and the size after decompression, which is 0 if the
// payload is not compressed.
constexpr std::size_t mysql_frame_header_size = 7;

std::string mysql_plain_frame(char sequence, const std::string& packets) {
  return little_endian(packets.size(), 3) + sequence + zeros(3) + packets;
}

// Appends the content of the frame at offset `at` to `packets`. The size in the result counts from
// the start of `input`.
parsed read_mysql_frame(std::string_view input, std::size_t at, std::string& packets) {
  if (input.size() < at + mysql_frame_header_size) return incomplete;
  byte_reader in{input.substr(at)};
  const std::uint64_t size = in.little_endian(3);
  in.byte();
  uLongf plain_size = in.little_endian(3);
  if (packets.size() + plain_size > max_message_size) return unparsable;
  const parsed result = sized_message(input, at + mysql_frame_header_size + size);
  if (result.size == 0) return result;
  const std::string_view payload = in.take(size);
  if (plain_size == 0) {
    packets += payload;
    return result;
  }
  std::string plain = zeros(plain_size);
  const int status = uncompress(reinterpret_cast<Bytef*>(plain.data()), &plain_size,
                                reinterpret_cast<const Bytef*>(payload.data()), payload.size());
  if (status != Z_OK || plain_size != plain.size()) return unparsable;
  packets += plain;
  return result;
}

class mysql_compression_parser final : public parser {
 public:
  explicit mysql_compression_parser(std::unique_ptr<compressible_parser> packets)
      : packets_(std::move(packets)) {}

  parsed client_message(std::string_view input, wire_message& message) override {
    if (!packets_->is_compressed()) return packets_->client_message(input, message);
    std::string packet;
    const parsed frame = read_mysql_frame(input, 0, packet);
    if (frame.size == 0) return frame;
    // The response to a command in several frames has other sequence ids.
    if (packet.empty() || mysql_packet(packet).size != packet.size()) return unparsable;
    const parsed result = packets_->client_message(packet, message);
    if (result.size == 0) return unparsable;
    if (!result.is_replaced) return frame;
    return replaced(frame, message, mysql_plain_frame(input[3], message.bytes));
  }

  parsed server_message(std::string_view input, wire_message& message) override {
    if (!packets_->is_compressed()) return packets_->server_message(input, message);
    for (;;) {
      const parsed frames = read_mysql_frame(input, run_.size, run_.unparsed);
      if (frames.size == 0) return frames;
      run_.size = frames.size;
      const bool is_parsable = parse_packets();
      if (is_parsable && !run_.unparsed.empty()) continue;
      frame_run run = std::exchange(run_, {});
      message = std::move(run.summary);
      const parsed result{.size = run.size, .then_opaque = !is_parsable};
      if (run.replacement.empty()) return result;
      return replaced(result, message, mysql_plain_frame(input[3], run.replacement));
    }
  }

  std::vector<std::string_view> errors() const override { return packets_->errors(); }

  std::optional<std::string> fail(const wire_message& request, std::size_t error) override {
    std::optional<std::string> substitute = packets_->fail(request, error);
    if (!substitute || !packets_->is_compressed()) return substitute;
    return mysql_plain_frame(0, *substitute);
  }

 private:
  // The server's frames in the current message. A frame never has parts of two responses.
  struct frame_run {
    std::size_t size = 0;
    std::string unparsed{};  // decompressed
    wire_message summary{};
    std::string replacement{};  // of a response that is a single packet
  };

  // Returns false if nothing more can be parsed.
  bool parse_packets() {
    std::size_t done = 0;
    while (done < run_.unparsed.size()) {
      wire_message packet;
      const parsed result =
          packets_->server_message(std::string_view{run_.unparsed}.substr(done), packet);
      if (result.is_replaced) run_.replacement = packet.bytes;
      if (packet.role != wire_role::background) run_.summary = std::move(packet);
      if (result.then_opaque) return false;
      if (result.size == 0) break;
      done += result.size;
    }
    run_.unparsed.erase(0, done);
    return true;
  }

  std::unique_ptr<compressible_parser> packets_;
  frame_run run_;
};

}  // namespace

std::unique_ptr<parser> with_mysql_compression(std::unique_ptr<compressible_parser> packets) {
  return std::make_unique<mysql_compression_parser>(std::move(packets));
}

}  // namespace lockmark::framing
