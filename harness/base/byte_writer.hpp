// Encodes the binary fields that byte_reader decodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace lockmark {

inline std::string little_endian(std::uint64_t value, std::size_t size) {
  std::string bytes;
  for (; size > 0; --size, value >>= 8) bytes += static_cast<char>(value);
  return bytes;
}

inline std::string big_endian(std::uint64_t value, std::size_t size) {
  const std::string bytes = little_endian(value, size);
  return {bytes.rbegin(), bytes.rend()};
}

inline std::string zeros(std::size_t size) {
  std::string bytes(size, '\0');
  return bytes;
}

}  // namespace lockmark
