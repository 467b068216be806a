#include "drivers/etcd/framing/etcd_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "drivers/framing/text.hpp"
#include "harness/api/framing.hpp"
#include "harness/base/byte_reader.hpp"

namespace lockmark::framing {
namespace {

struct protobuf_field {
  std::uint64_t number = 0;
  std::uint64_t integer = 0;
  std::optional<std::string_view> bytes{};
};

std::uint64_t protobuf_varint(byte_reader& in) {
  std::uint64_t value = 0;
  for (int shift = 0; shift < 64; shift += 7) {
    const std::uint8_t byte = in.byte();
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) break;
  }
  return value;
}

// Returns nothing at the end of the message and for invalid input.
std::optional<protobuf_field> next_protobuf_field(byte_reader& in) {
  const std::uint64_t tag = protobuf_varint(in);
  protobuf_field field{.number = tag >> 3};
  switch (tag & 7) {
    case 0: field.integer = protobuf_varint(in); break;
    case 1: field.integer = in.little_endian(8); break;
    case 2: field.bytes = in.take(protobuf_varint(in)); break;
    case 5: field.integer = in.little_endian(4); break;
    default: return std::nullopt;
  }
  if (!in.ok() || field.number == 0) return std::nullopt;
  return field;
}

bool is_protobuf_message(std::string_view bytes) {
  for (byte_reader in{bytes}; !in.empty();) {
    if (!next_protobuf_field(in)) return false;
  }
  return true;
}

// Collects distinct strings without a schema. A string that only starts with text is included,
// because keys can have a binary suffix.
void collect_protobuf_strings(std::string_view message, int depth,
                              std::vector<std::string_view>& found) {
  constexpr std::size_t max_strings = 12;
  constexpr int max_depth = 8;
  byte_reader in{message};
  while (const auto field = next_protobuf_field(in)) {
    const std::string_view bytes = field->bytes.value_or("");
    if (found.size() == max_strings) return;
    if (bytes.empty()) continue;
    if (!is_printable(bytes) && is_protobuf_message(bytes)) {
      if (depth < max_depth) collect_protobuf_strings(bytes, depth + 1, found);
    } else if (is_printable(bytes.substr(0, 4)) &&
               std::find(found.begin(), found.end(), bytes) == found.end()) {
      found.push_back(bytes);
    }
  }
}

std::string with_protobuf_strings(std::string text, std::string_view message) {
  std::vector<std::string_view> found;
  collect_protobuf_strings(message, 0, found);
  for (const std::string_view item : found) append_item(text, item);
  return text;
}

}  // namespace

std::uint64_t protobuf_integer(std::string_view message, std::uint64_t number) {
  byte_reader in{message};
  while (const auto field = next_protobuf_field(in)) {
    if (field->number == number) return field->integer;
  }
  return 0;
}

std::optional<std::string_view> protobuf_bytes(std::string_view message, std::uint64_t number) {
  byte_reader in{message};
  while (const auto field = next_protobuf_field(in)) {
    if (field->number == number) return field->bytes;
  }
  return std::nullopt;
}

std::string etcd_request_text(std::string_view method, std::string_view message) {
  const std::uint64_t first = protobuf_integer(message, 1);
  if (method == "Lease/LeaseGrant") return fmt::format("{} ttl {}", method, first);
  if (method.starts_with("Lease/") && first != 0) return fmt::format("{} {:x}", method, first);
  if (method == "Watch/Watch" && protobuf_bytes(message, 2)) return "Watch/Watch cancel";
  return with_protobuf_strings(std::string{method}, message);
}

std::string etcd_reply_text(std::string_view method, std::string_view message) {
  const std::uint64_t second = protobuf_integer(message, 2);
  std::string text = "OK";
  if (method == "KV/Txn") text = second != 0 ? "succeeded" : "failed";
  if (method == "KV/Range") text = fmt::format("count {}", protobuf_integer(message, 4));
  if (method == "KV/DeleteRange") text = fmt::format("deleted {}", second);
  if (method == "Lease/LeaseGrant") text = fmt::format("lease {:x}", second);
  if (method == keepalive_name) text = protobuf_integer(message, 3) > 0 ? "renewed" : "expired";
  // The replies of other services contain URLs or snapshots.
  const bool has_keys =
      method.starts_with("KV/") || method.starts_with("Lock/") || method.starts_with("Election/");
  return has_keys ? with_protobuf_strings(std::move(text), message) : text;
}

bool etcd_txn_writes(std::string_view message) {
  byte_reader in{message};
  while (const auto field = next_protobuf_field(in)) {
    const bool is_operation = field->number == 2 || field->number == 3;
    if (is_operation && !protobuf_bytes(field->bytes.value_or(""), 1)) return true;
  }
  return false;
}

std::string etcd_events_text(std::string_view message) {
  constexpr std::uint64_t events_field = 11;
  std::string text;
  byte_reader in{message};
  while (const auto field = next_protobuf_field(in)) {
    if (field->number != events_field) continue;
    const std::string_view event = field->bytes.value_or("");
    append_item(text, protobuf_integer(event, 1) == 1 ? "DELETE" : "PUT", ", ");
    append_item(text, protobuf_bytes(protobuf_bytes(event, 2).value_or(""), 1).value_or(""));
  }
  return text;
}

}  // namespace lockmark::framing
