// Describes etcd's protobuf messages. Methods are named like "KV/Txn".
#pragma once

#include <google/protobuf/unknown_field_set.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark::framing {

// A message without its schema, because clients may call any service. Invalid bytes have no fields.
class protobuf_fields {
 public:
  explicit protobuf_fields(std::string_view bytes);

  // The first field with this number. A missing integer is 0, as in proto3.
  std::uint64_t integer(int number) const;
  // The strings and nested messages with this number, or with any number for 0.
  std::vector<std::string_view> all_bytes(int number = 0) const;
  bool has_bytes(int number) const { return !all_bytes(number).empty(); }
  std::string_view bytes(int number) const { return has_bytes(number) ? all_bytes(number)[0] : ""; }
  bool empty() const { return fields_.empty(); }

 private:
  google::protobuf::UnknownFieldSet fields_;
};

std::string etcd_request_text(std::string_view method, const protobuf_fields& message);
std::string etcd_reply_text(std::string_view method, const protobuf_fields& message);

// Whether either branch of a TxnRequest has an operation other than a range.
bool etcd_txn_writes(const protobuf_fields& message);

// The events of a WatchResponse, such as "DELETE /lock/1". Empty if it has none.
std::string etcd_events_text(const protobuf_fields& message);

}  // namespace lockmark::framing
