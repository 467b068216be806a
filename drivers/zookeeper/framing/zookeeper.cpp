// Parses the ZooKeeper client protocol: length-prefixed Jute records, matched by xid.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "drivers/framing/parser.hpp"
#include "drivers/framing/text.hpp"
#include "drivers/zookeeper/backend.hpp"
#include "harness/base/byte_reader.hpp"
#include "harness/base/byte_writer.hpp"

namespace lockmark::framing {
namespace {

// The fields of a request after its path.
enum class zk_fields : std::uint8_t { other, create, watch, version, data_version, multi };
// The first field of a successful reply.
enum class zk_result : std::uint8_t { other, path, data, children, multi };

struct zk_operation {
  std::int32_t code;
  std::string_view name;
  zk_fields fields = zk_fields::other;
  zk_result result = zk_result::other;
};

constexpr std::int32_t zk_create_ttl = 21;
constexpr std::int32_t zk_watch_event_xid = -1;
constexpr std::int32_t zk_exists = 3;
constexpr std::int32_t zk_operation_timeout = -7;
constexpr std::int32_t zk_throttled = -127;

struct zk_transient_error {
  std::string_view name;
  std::int32_t code;
};

// A server throttles any operation that has waited too long in its queue. ConnectionLoss and
// SessionMoved are not listed, because the server closes the connection instead of sending them.
constexpr auto zk_errors = std::to_array<zk_transient_error>(
    {{"timeout", zk_operation_timeout}, {"throttled", zk_throttled}});

// From ZooDefs.OpCode. All others are background, including ping, auth, sasl, setWatches, reconfig
// and closeSession.
constexpr zk_operation zk_operations[] = {
    {1, "create", zk_fields::create, zk_result::path},
    {2, "delete", zk_fields::version},
    {zk_exists, "exists", zk_fields::watch},
    {4, "getData", zk_fields::watch, zk_result::data},
    {5, "setData", zk_fields::data_version},
    {6, "getACL"},
    {7, "setACL"},
    {8, "getChildren", zk_fields::watch, zk_result::children},
    {9, "sync"},
    {12, "getChildren2", zk_fields::watch, zk_result::children},
    {13, "check", zk_fields::version},
    {14, "multi", zk_fields::multi, zk_result::multi},
    {15, "create2", zk_fields::create, zk_result::path},
    {17, "checkWatches"},
    {18, "removeWatches"},
    {19, "createContainer", zk_fields::create, zk_result::path},
    {20, "deleteContainer"},
    {zk_create_ttl, "createTTL", zk_fields::create, zk_result::path},
    {22, "multiRead", zk_fields::multi},
    {103, "getEphemerals", zk_fields::other, zk_result::children},
    {104, "getAllChildrenNumber"},
    {106, "addWatch"},
};

const zk_operation* find_zk_operation(std::int32_t code) {
  for (const zk_operation& operation : zk_operations) {
    if (operation.code == code) return &operation;
  }
  return nullptr;
}

std::string zk_error_name(std::int32_t code) {
  switch (code) {
    case -4: return "ConnectionLoss";
    case -6: return "Unimplemented";
    case zk_operation_timeout: return "OperationTimeout";
    case -8: return "BadArguments";
    case -101: return "NoNode";
    case -102: return "NoAuth";
    case -103: return "BadVersion";
    case -108: return "NoChildrenForEphemerals";
    case -110: return "NodeExists";
    case -111: return "NotEmpty";
    case -112: return "SessionExpired";
    case -114: return "InvalidACL";
    case -115: return "AuthFailed";
    case -118: return "SessionMoved";
    case -119: return "NotReadOnly";
    case -121: return "NoWatcher";
    case zk_throttled: return "ThrottledOp";
    default: return fmt::format("error {}", code);
  }
}

std::string_view zk_create_mode(std::int32_t flags) {
  switch (flags) {
    case 1: return "ephemeral";
    case 2: return "sequential";
    case 3: return "ephemeral sequential";
    case 4: return "container";
    case 5: return "ttl";
    case 6: return "sequential ttl";
    default: return "";
  }
}

std::string_view zk_event_name(std::int32_t type) {
  switch (type) {
    case 1: return "NodeCreated";
    case 2: return "NodeDeleted";
    case 3: return "NodeDataChanged";
    case 4: return "NodeChildrenChanged";
    default: return "event";
  }
}

// A length of -1 stands for null.
std::string_view jute_buffer(byte_reader& in) {
  return in.take(static_cast<std::uint64_t>(std::max(in.int32(), 0)));
}

std::string jute_integer(std::int32_t value) {
  return big_endian(static_cast<std::uint32_t>(value), 4);
}

std::string with_jute_length(const std::string& bytes) {
  return big_endian(bytes.size(), 4) + bytes;
}

std::string zk_simple_request(const zk_operation& operation, byte_reader& in) {
  std::string text{operation.name};
  append_item(text, jute_buffer(in));
  const zk_fields fields = operation.fields;
  if (fields == zk_fields::create || fields == zk_fields::data_version) jute_buffer(in);
  if (fields == zk_fields::create) {
    // The ACL is skipped because it can contain password digests.
    for (std::int32_t entries = in.int32(); entries > 0 && in.ok(); --entries) {
      in.int32();
      jute_buffer(in);
      jute_buffer(in);
    }
    append_item(text, zk_create_mode(in.int32()));
    if (operation.code == zk_create_ttl) in.take(8);
  } else if (fields == zk_fields::watch) {
    if (in.byte() != 0) append_item(text, "watch");
  } else if (fields != zk_fields::other) {
    const std::int32_t version = in.int32();
    if (version >= 0) append_item(text, fmt::format("version {}", version));
  }
  return text;
}

std::string zk_request_text(const zk_operation& operation, byte_reader& in) {
  if (operation.fields != zk_fields::multi) return zk_simple_request(operation, in);
  std::string parts;
  while (const zk_operation* part = find_zk_operation(in.int32())) {
    if (part->fields == zk_fields::other || part->fields == zk_fields::multi) break;
    in.take(5);  // the done flag and the error code
    append_item(parts, zk_simple_request(*part, in), "; ");
  }
  return fmt::format("{} {}", operation.name, parts);
}

std::string zk_children_text(byte_reader& in) {
  const std::int32_t count = std::max(in.int32(), 0);
  std::string names;
  for (std::int32_t i = 0; i < count && in.ok(); ++i) append_item(names, jute_buffer(in));
  if (count == 0) return "0 children";
  return fmt::format("{} {}: {}", count, count == 1 ? "child" : "children", names);
}

// A failed multi has an error result (type -1) for every operation. Those before the one that
// failed have the code 0.
std::string zk_multi_text(byte_reader& in) {
  while (in.int32() == -1 && in.byte() == 0) {
    in.int32();
    if (const std::int32_t code = in.int32(); code != 0) return zk_error_name(code);
  }
  return "OK";
}

std::string zk_reply_text(zk_result result, byte_reader& in) {
  switch (result) {
    case zk_result::path: return printable(jute_buffer(in));
    // Node data is application data, which can be anything.
    case zk_result::data: return fmt::format("{} bytes", jute_buffer(in).size());
    case zk_result::children: return zk_children_text(in);
    case zk_result::multi: return zk_multi_text(in);
    case zk_result::other: break;
  }
  return "OK";
}

parsed zk_packet(std::string_view input) {
  if (input.size() < 4) return incomplete;
  const std::uint64_t size = byte_reader{input}.big_endian(4);
  return size < 8 ? unparsable : sized_message(input, 4 + size);
}

// Such as "srvr", which some clients send on a separate connection to learn the server's version.
bool is_four_letter_command(std::string_view input) {
  const auto is_letter = [](char c) { return c >= 'a' && c <= 'z'; };
  return input.size() >= 4 && std::all_of(input.begin(), input.begin() + 4, is_letter);
}

class zookeeper_parser final : public parser {
 public:
  parsed client_message(std::string_view input, wire_message& message) override {
    if (!connect_sent_ && is_four_letter_command(input)) is_text_ = true;
    if (is_text_) return {.size = 1};
    if (pending_.size() >= max_pending_requests) return unparsable;
    const parsed result = zk_packet(input);
    if (result.size == 0 || !std::exchange(connect_sent_, true)) return result;
    byte_reader in{input.substr(4, result.size - 4)};
    const std::int32_t xid = in.int32();
    const zk_operation* operation = find_zk_operation(in.int32());
    if (xid < 0 || !operation) return result;
    pending_[xid] = {
        mark_request(message, std::string{operation->name}, zk_request_text(*operation, in)),
        operation->result};
    return result;
  }

  parsed server_message(std::string_view input, wire_message& message) override {
    if (is_text_) return {.size = 1};
    const parsed result = zk_packet(input);
    if (result.size == 0) return result;
    byte_reader in{input.substr(4, result.size - 4)};
    if (!std::exchange(connected_, true)) {
      in.int32();  // protocol version
      mark_session(message, in.int32(), std::chrono::milliseconds{1});
      return result;
    }
    const std::int32_t xid = in.int32();
    const std::string zxid{in.take(8)};
    const std::int32_t error = in.int32();
    if (xid == zk_watch_event_xid) {
      std::string text{zk_event_name(in.int32())};
      in.int32();  // session state
      append_item(text, jute_buffer(in));
      mark_push(message, std::move(text));
    } else if (auto node = pending_.extract(xid)) {
      call& request = node.mapped();
      if (request.injected != 0) {
        mark_reply(message, request.exchange, zk_error_name(request.injected));
        const std::string header = jute_integer(xid) + zxid + jute_integer(request.injected);
        return replaced(result, message, with_jute_length(header));
      }
      mark_reply(message, request.exchange,
                 error != 0 ? zk_error_name(error) : zk_reply_text(request.result, in));
    }
    return result;
  }

  std::vector<std::string_view> errors() const override { return error_names(zk_errors); }

  // The substitute is a read without a watch. The server replies to requests in order.
  std::optional<std::string> fail(const wire_message& request, std::size_t error) override {
    for (auto& [xid, sent] : pending_) {
      if (sent.exchange != request.exchange) continue;
      sent.injected = zk_errors.at(error).code;
      return with_jute_length(jute_integer(xid) + jute_integer(zk_exists) + with_jute_length("/") +
                              zeros(1));
    }
    return std::nullopt;
  }

 private:
  struct call {
    std::uint64_t exchange = 0;
    zk_result result = zk_result::other;
    std::int32_t injected = 0;  // the error code that replaces the reply
  };

  std::map<std::int32_t, call> pending_;  // by xid
  // The first packet in each direction has no header and carries the session password.
  bool connect_sent_ = false;
  bool connected_ = false;
  // The connection carries a four-letter command and its output, which are background. The output
  // has no terminator, so each byte is a message.
  bool is_text_ = false;
};

}  // namespace

std::unique_ptr<parser> make_zookeeper_parser() {
  return std::make_unique<zookeeper_parser>();
}

}  // namespace lockmark::framing
