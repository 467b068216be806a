// Describes etcd's protobuf messages. Methods are named like "KV/Txn".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace lockmark::framing {

// The first field with this number. A missing integer is 0, as in proto3.
std::uint64_t protobuf_integer(std::string_view message, std::uint64_t number);
std::optional<std::string_view> protobuf_bytes(std::string_view message, std::uint64_t number);

std::string etcd_request_text(std::string_view method, std::string_view message);
std::string etcd_reply_text(std::string_view method, std::string_view message);

// Whether either branch of a TxnRequest has an operation other than a range.
bool etcd_txn_writes(std::string_view message);

// The events of a WatchResponse, such as "DELETE /lock/1". Empty if it has none.
std::string etcd_events_text(std::string_view message);

}  // namespace lockmark::framing
