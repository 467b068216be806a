#include "drivers/etcd/framing/etcd_text.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "drivers/framing/text.hpp"
#include "harness/api/framing.hpp"

namespace lockmark::framing {
namespace {

using protobuf_field = google::protobuf::UnknownField;

// Collects distinct strings. A string that only starts with text is included, because keys can have
// a binary suffix.
void collect_protobuf_strings(const protobuf_fields& message, int depth,
                              std::vector<std::string>& found) {
  constexpr std::size_t max_strings = 12;
  constexpr int max_depth = 8;
  for (const std::string_view bytes : message.all_bytes()) {
    if (found.size() == max_strings) return;
    if (bytes.empty()) continue;
    if (const protobuf_fields nested(is_printable(bytes) ? "" : bytes); !nested.empty()) {
      if (depth < max_depth) collect_protobuf_strings(nested, depth + 1, found);
    } else if (is_printable(bytes.substr(0, 4)) && !std::ranges::contains(found, bytes)) {
      found.emplace_back(bytes);
    }
  }
}

std::string with_protobuf_strings(std::string text, const protobuf_fields& message) {
  std::vector<std::string> found;
  collect_protobuf_strings(message, 0, found);
  for (const std::string& item : found) append_item(text, item);
  return text;
}

}  // namespace

protobuf_fields::protobuf_fields(std::string_view bytes) {
  if (!fields_.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) fields_.Clear();
}

std::uint64_t protobuf_fields::integer(int number) const {
  for (int i = 0; i < fields_.field_count(); ++i) {
    const protobuf_field& each = fields_.field(i);
    if (each.number() == number && each.type() == protobuf_field::TYPE_VARINT) return each.varint();
  }
  return 0;
}

std::vector<std::string_view> protobuf_fields::all_bytes(int number) const {
  std::vector<std::string_view> found;
  for (int i = 0; i < fields_.field_count(); ++i) {
    const protobuf_field& each = fields_.field(i);
    if (each.type() != protobuf_field::TYPE_LENGTH_DELIMITED) continue;
    if (number == 0 || each.number() == number) found.emplace_back(each.length_delimited());
  }
  return found;
}

std::string etcd_request_text(std::string_view method, const protobuf_fields& message) {
  const std::uint64_t first = message.integer(1);
  if (method == "Lease/LeaseGrant") return fmt::format("{} ttl {}", method, first);
  if (method.starts_with("Lease/") && first != 0) return fmt::format("{} {:x}", method, first);
  if (method == "Watch/Watch" && message.has_bytes(2)) return "Watch/Watch cancel";
  return with_protobuf_strings(std::string{method}, message);
}

std::string etcd_reply_text(std::string_view method, const protobuf_fields& message) {
  const std::uint64_t second = message.integer(2);
  std::string text = "OK";
  if (method == "KV/Txn") text = second != 0 ? "succeeded" : "failed";
  if (method == "KV/Range") text = fmt::format("count {}", message.integer(4));
  if (method == "KV/DeleteRange") text = fmt::format("deleted {}", second);
  if (method == "Lease/LeaseGrant") text = fmt::format("lease {:x}", second);
  if (method == keepalive_name) text = message.integer(3) > 0 ? "renewed" : "expired";
  // The replies of other services contain URLs or snapshots.
  const bool has_keys =
      method.starts_with("KV/") || method.starts_with("Lock/") || method.starts_with("Election/");
  return has_keys ? with_protobuf_strings(std::move(text), message) : text;
}

bool etcd_txn_writes(const protobuf_fields& message) {
  const auto writes = [](std::string_view op) { return !protobuf_fields(op).has_bytes(1); };
  return std::ranges::any_of(message.all_bytes(2), writes) ||
         std::ranges::any_of(message.all_bytes(3), writes);
}

std::string etcd_events_text(const protobuf_fields& message) {
  constexpr int events_field = 11;
  std::string text;
  for (const std::string_view bytes : message.all_bytes(events_field)) {
    const protobuf_fields event(bytes);
    append_item(text, event.integer(1) == 1 ? "DELETE" : "PUT", ", ");
    append_item(text, protobuf_fields(event.bytes(2)).bytes(1));
  }
  return text;
}

}  // namespace lockmark::framing
