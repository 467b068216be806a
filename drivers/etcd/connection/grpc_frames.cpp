#include "drivers/etcd/connection/grpc_frames.hpp"

#include <fmt/format.h>

#include "harness/base/byte_reader.hpp"
#include "harness/base/byte_writer.hpp"

namespace lockmark::etcd {
namespace {

constexpr std::size_t prefix_size = 5;

}  // namespace

std::string framed(std::string_view message) {
  return big_endian(message.size(), prefix_size).append(message);  // the first byte stays 0
}

void message_splitter::feed(std::string_view bytes) {
  bytes_.erase(0, taken_);
  taken_ = 0;
  if (wrong_.empty()) bytes_.append(bytes);
}

std::optional<std::string_view> message_splitter::next() {
  const std::string_view rest = std::string_view{bytes_}.substr(taken_);
  if (!wrong_.empty() || rest.empty()) return std::nullopt;
  if (rest[0] != '\0') {
    wrong_ = "a compressed message, although compression was not requested";
    return std::nullopt;
  }
  if (rest.size() < prefix_size) return std::nullopt;
  const std::size_t size = byte_reader{rest.substr(1)}.big_endian(4);
  if (size > largest_message) {
    wrong_ = fmt::format("a message of {} bytes (the limit is {})", size, largest_message);
    return std::nullopt;
  }
  if (rest.size() < prefix_size + size) return std::nullopt;
  taken_ += prefix_size + size;
  return rest.substr(prefix_size, size);
}

}  // namespace lockmark::etcd
