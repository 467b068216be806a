#include "harness/base/stats/hdr_encoding.hpp"

#include <fmt/core.h>
#include <zlib.h>

#include <array>
#include <bit>

#include "harness/base/base64.hpp"
#include "harness/base/byte_reader.hpp"
#include "harness/base/byte_writer.hpp"
#include "harness/base/invariant.hpp"

namespace lockmark::stats {
namespace {

// HdrHistogram's base cookies, with the word size nibble that V2 encoders set to 1.
constexpr std::uint32_t plain_cookie = 0x1c849303 | 0x10;
constexpr std::uint32_t compressed_cookie = 0x1c849304 | 0x10;
constexpr std::size_t header_size = 40;
constexpr std::size_t compressed_header_size = 8;
// More than any histogram of 4 digits can need: a longer stream is not one of ours.
constexpr std::size_t largest_plain_size = 5'000'000;

// LEB128 of at most 9 bytes: the ninth holds eight bits, so it never continues.
std::int64_t read_zigzag(byte_reader& in) {
  std::uint64_t value = 0;
  for (int shift = 0; shift <= 56; shift += 7) {
    const std::uint64_t next = in.byte();
    value |= (shift < 56 ? next & 0x7f : next) << shift;
    if (next < 0x80) break;
  }
  if (!in.ok()) throw encoding_error("an encoded histogram ends in the middle of a number");
  return static_cast<std::int64_t>((value >> 1) ^ (0 - (value & 1)));
}

void put_zigzag(std::string& out, std::int64_t signed_value) {
  auto value = static_cast<std::uint64_t>(signed_value) << 1 ^
               static_cast<std::uint64_t>(signed_value >> 63);
  for (int i = 0; i < 8 && value >= 0x80; ++i, value >>= 7) {
    out.push_back(static_cast<char>(static_cast<unsigned char>(value | 0x80)));
  }
  out.push_back(static_cast<char>(static_cast<unsigned char>(value)));
}

std::string counts_payload(const histogram& source) {
  std::string payload;
  const auto counts = source.counts().first(source.used_counts());
  for (std::size_t i = 0; i < counts.size();) {
    if (counts[i] != 0) {
      put_zigzag(payload, counts[i++]);
      continue;
    }
    const std::size_t run_start = i;
    while (counts[i] == 0) ++i;  // ends: the last counter in use is not zero
    const auto zeros = static_cast<std::int64_t>(i - run_start);
    put_zigzag(payload, zeros == 1 ? 0 : -zeros);
  }
  return payload;
}

void decode_counts(byte_reader& in, histogram& target) {
  std::size_t index = 0;
  while (!in.empty()) {
    const std::int64_t value = read_zigzag(in);
    if (value < 0) {
      const std::uint64_t zeros = 0 - static_cast<std::uint64_t>(value);
      if (zeros > target.counts().size() - index) {
        throw encoding_error("an encoded histogram has more counters than its header allows");
      }
      index += zeros;
      continue;
    }
    std::int64_t total = 0;
    if (index >= target.counts().size() || __builtin_add_overflow(target.count(), value, &total)) {
      throw encoding_error(
          "an encoded histogram has too many counters, or its total count overflows");
    }
    target.add_at_index(index++, value);
  }
}

std::string inflate_all(std::string_view bytes) {
  z_stream stream{};
  if (inflateInit(&stream) != Z_OK) throw encoding_error("cannot initialize zlib decompression");
  std::string buffer(bytes);  // zlib wants a pointer to non-const
  stream.next_in = reinterpret_cast<Bytef*>(buffer.data());
  stream.avail_in = static_cast<uInt>(buffer.size());
  std::string result;
  std::array<char, 16'384> chunk;
  int status = Z_OK;
  while (status == Z_OK && result.size() <= largest_plain_size) {
    stream.next_out = reinterpret_cast<Bytef*>(chunk.data());
    stream.avail_out = static_cast<uInt>(chunk.size());
    status = inflate(&stream, Z_NO_FLUSH);
    result.append(chunk.data(), chunk.size() - stream.avail_out);
  }
  inflateEnd(&stream);
  if (status != Z_STREAM_END) {
    throw encoding_error("the zlib stream of an encoded histogram is truncated or damaged");
  }
  return result;
}

}  // namespace

std::string encode_v2(const histogram& source) {
  const std::string payload = counts_payload(source);
  constexpr std::uint64_t index_offset = 0;
  return big_endian(plain_cookie, 4) + big_endian(payload.size(), 4) + big_endian(index_offset, 4) +
         big_endian(static_cast<std::uint64_t>(source.significant_digits()), 4) +
         big_endian(histogram::lowest_ns, 8) + big_endian(histogram::highest_ns, 8) +
         big_endian(std::bit_cast<std::uint64_t>(1.0), 8) + payload;
}

// Counts have few repeats other than runs, so looking for more takes twice the time and gains
// nothing.
std::string encode_compressed(const histogram& source) {
  constexpr int memory_level = 6;
  std::string plain = encode_v2(source);
  z_stream stream{};
  if (deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS, memory_level, Z_RLE) != Z_OK)
    throw encoding_error("zlib cannot compress a histogram: out of memory");
  std::string packed(deflateBound(&stream, plain.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(plain.data());
  stream.avail_in = static_cast<uInt>(plain.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  const int status = deflate(&stream, Z_FINISH);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  invariant(status == Z_STREAM_END, "deflateBound() leaves enough room");
  return big_endian(compressed_cookie, 4) + big_endian(packed.size(), 4) + packed;
}

std::string encode_base64(const histogram& source) {
  return to_base64(encode_compressed(source));
}

histogram decode_v2(std::string_view bytes) {
  byte_reader in(bytes);
  if (bytes.size() < header_size || in.big_endian(4) != plain_cookie) {
    throw encoding_error("the data does not start with a V2 histogram header");
  }
  const auto payload_size = in.big_endian(4);
  const auto index_offset = in.big_endian(4);
  const auto digits = in.big_endian(4);
  const auto lowest = in.big_endian(8);
  const auto highest = in.big_endian(8);
  const auto ratio = std::bit_cast<double>(in.big_endian(8));
  if (payload_size != in.rest().size()) {
    throw encoding_error(fmt::format("an encoded histogram has {} bytes of counters instead of {}",
                                     in.rest().size(), payload_size));
  }
  if (index_offset != 0 || ratio != 1.0 || digits < 1 || digits > 4 ||
      lowest != static_cast<std::uint64_t>(histogram::lowest_ns) ||
      highest != static_cast<std::uint64_t>(histogram::highest_ns)) {
    throw encoding_error(fmt::format(
        "an encoded histogram covers {} to {} with {} digits; expected 1 ns to 1 h in nanoseconds",
        lowest, highest, digits));
  }
  histogram result(static_cast<int>(digits));
  decode_counts(in, result);
  return result;
}

histogram decode_compressed(std::string_view bytes) {
  byte_reader in(bytes);
  if (bytes.size() < compressed_header_size || in.big_endian(4) != compressed_cookie) {
    throw encoding_error("the data does not start with a compressed V2 histogram header");
  }
  const auto size = in.big_endian(4);
  if (size != in.rest().size()) {
    throw encoding_error(
        fmt::format("a compressed histogram has {} bytes instead of {} and may be truncated",
                    in.rest().size(), size));
  }
  return decode_v2(inflate_all(in.rest()));
}

histogram decode_base64(std::string_view text) {
  return decode_compressed(from_strict_base64(text));
}

std::string from_strict_base64(std::string_view text) {
  if (text.size() % 4 != 0) {
    throw encoding_error(fmt::format(
        "the Base64 text is truncated: its length of {} is not a multiple of 4", text.size()));
  }
  for (int padding = 0; padding < 2 && text.ends_with('='); ++padding) text.remove_suffix(1);
  constexpr std::string_view digits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  if (const std::size_t at = text.find_first_not_of(digits); at != std::string_view::npos) {
    throw encoding_error(fmt::format("invalid Base64 character at offset {}", at));
  }
  return from_base64(text);
}

}  // namespace lockmark::stats
