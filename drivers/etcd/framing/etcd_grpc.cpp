// Parses etcd's gRPC calls on HTTP/2. Each frame is one message.
//
// A request or a reply is the DATA frame that completes its gRPC message. Earlier frames are passed
// on at once, because flow control may need the peer to see them. A call that fails without a
// message has its trailers as the reply.
#include <algorithm>
#include <array>
#include <deque>
#include <map>

#include "drivers/etcd/framing/etcd_errors.hpp"
#include "drivers/etcd/framing/etcd_text.hpp"
#include "drivers/framing/hpack.hpp"
#include "drivers/framing/parser.hpp"
#include "drivers/framing/text.hpp"
#include "harness/base/byte_reader.hpp"
#include "harness/base/byte_writer.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::framing {
namespace {

enum class http2_type : std::uint8_t {
  data = 0,
  headers = 1,
  reset = 3,
  settings = 4,
  window_update = 8,
  continuation = 9,
};

constexpr std::string_view http2_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr std::size_t http2_header_size = 9;
constexpr std::uint8_t http2_end_stream = 0x01;
constexpr std::uint8_t http2_ack = 0x01;
constexpr std::uint8_t http2_end_headers = 0x04;
constexpr std::uint8_t http2_padded = 0x08;
constexpr std::uint8_t http2_priority = 0x20;
constexpr std::uint64_t http2_cancel = 8;  // an error code
constexpr std::size_t grpc_prefix_size = 5;

// "/etcdserverpb.KV/Txn" becomes "KV/Txn". Background calls have an empty name.
std::string grpc_method(std::string_view path) {
  path = path.substr(0, path.find('?'));
  path.remove_prefix(path.find_last_of("./", path.rfind('/') - 1) + 1);
  const bool is_background = path.starts_with("Auth/") || path.starts_with("Health/");
  return is_background ? "" : printable(path, max_name_size);
}

std::string grpc_status_text(std::string_view status) {
  constexpr auto names = std::to_array<std::string_view>(
      {"OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound",
       "AlreadyExists", "PermissionDenied", "ResourceExhausted", "FailedPrecondition", "Aborted",
       "OutOfRange", "Unimplemented", "Internal", "Unavailable", "DataLoss", "Unauthenticated"});
  const auto code = static_cast<std::size_t>(whole_number<std::int64_t>(status).value_or(-1));
  if (code == 0) return "OK";
  return code < names.size() ? "ERROR " + std::string{names[code]} : "ERROR";
}

std::string http2_encode(http2_type type, std::uint64_t flags, std::uint64_t stream,
                         const std::string& payload) {
  return big_endian(payload.size(), 3) + static_cast<char>(type) + big_endian(flags, 1) +
         big_endian(stream, 4) + payload;
}

// A header that leaves the client's HPACK table unchanged. Both strings are below 127 bytes.
std::string hpack_literal(const std::string& name, const std::string& value) {
  return zeros(1) + big_endian(name.size(), 1) + name + big_endian(value.size(), 1) + value;
}

std::string grpc_error(const etcd_transient_error& error, std::uint64_t stream,
                       bool has_response_headers) {
  std::string block;
  if (!has_response_headers) {
    block = hpack_literal(":status", "200") + hpack_literal("content-type", "application/grpc");
  }
  block += hpack_literal("grpc-status", std::string{error.grpc_status});
  block += hpack_literal("grpc-message", std::string{error.text});
  return http2_encode(http2_type::headers, http2_end_stream | http2_end_headers, stream, block);
}

struct grpc_stream {
  std::string method{};
  raft_use raft = raft_use::none;
  bool has_response_headers = false;
  std::array<std::string, 2> partial{};  // an incomplete gRPC message, by direction
  std::deque<std::uint64_t> waiting{};   // exchanges without a reply, except watch cancellations
  std::map<std::uint64_t, std::uint64_t> cancellations{};  // exchanges by watch id
};

bool awaits_reply(const grpc_stream& stream, std::uint64_t exchange) {
  const auto is_its_cancellation = [&](const auto& entry) { return entry.second == exchange; };
  return std::ranges::find(stream.waiting, exchange) != stream.waiting.end() ||
         std::ranges::any_of(stream.cancellations, is_its_cancellation);
}

class grpc_parser final : public parser {
 public:
  parsed client_message(std::string_view input, wire_message& message) override {
    if (has_preface_) return frame(input, client, message);
    if (!http2_preface.starts_with(input.substr(0, http2_preface.size()))) return unparsable;
    has_preface_ = input.size() >= http2_preface.size();
    return sized_message(input, http2_preface.size());
  }

  parsed server_message(std::string_view input, wire_message& message) override {
    return frame(input, server, message);
  }

  std::vector<std::string_view> errors() const override { return error_names(etcd_errors); }

  // The server has the call's headers already, so the substitute resets the stream. It also sends
  // empty SETTINGS, whose acknowledgement marks the place for the error in the server's output.
  std::optional<std::string> fail(const wire_message& request, std::size_t error) override {
    byte_reader in{request.bytes};
    const std::uint64_t size = in.big_endian(3);
    in.take(2);  // type, flags
    const std::uint64_t id = in.big_endian(4) & 0x7fffffffU;
    if (!streams_.contains(id) || streams_.at(id).raft < etcd_errors.at(error).needs)
      return std::nullopt;
    failures_.push_back({.stream = id, .exchange = request.exchange, .size = size, .error = error});
    return http2_encode(http2_type::reset, 0, id, big_endian(http2_cancel, 4)) +
           http2_encode(http2_type::settings, 0, 0, "");
  }

 private:
  struct failure {
    std::uint64_t stream = 0;
    std::uint64_t exchange = 0;
    std::uint64_t size = 0;  // of the DATA frame that the server did not get
    std::size_t error = 0;
  };

  enum side : std::uint8_t { client, server };

  struct header_block {
    hpack_decoder decoder;
    grpc_headers headers;
    bool ends_stream = false;
  };

  parsed frame(std::string_view input, side from, wire_message& message) {
    if (input.size() < 3) return incomplete;
    const parsed result =
        sized_message(input, http2_header_size + byte_reader{input}.big_endian(3));
    if (result.size == 0) return result;
    byte_reader in{input.substr(3, result.size - 3)};
    const auto type = static_cast<http2_type>(in.byte());
    const std::uint8_t flags = in.byte();
    const std::uint64_t id = in.big_endian(4) & 0x7fffffffU;
    const bool may_be_padded = type == http2_type::data || type == http2_type::headers;
    const std::size_t padding = may_be_padded && (flags & http2_padded) != 0 ? in.byte() : 0U;
    if (type == http2_type::headers && (flags & http2_priority) != 0) in.take(5);
    const std::string_view payload = in.take(in.rest().size() - padding);
    if (!in.ok()) return unparsable;
    if (type == http2_type::headers || type == http2_type::continuation) {
      header_block& block = blocks_[from];
      if (type == http2_type::headers) block.ends_stream = (flags & http2_end_stream) != 0;
      const bool is_last = (flags & http2_end_headers) != 0;
      if (!block.decoder.decode(payload, is_last, block.headers)) return unparsable;
      if (is_last) handle_headers(id, from, message);
    } else if (type == http2_type::data) {
      handle_data(id, from, payload, message);
    } else if (type == http2_type::reset) {
      close_stream(id);
    } else if (type == http2_type::settings && from == server && (flags & http2_ack) != 0 &&
               !failures_.empty()) {
      return replaced(result, message, finish_failure(message));
    }
    const bool over_limit = buffered_ > max_message_size || waiting_ > max_pending_requests ||
                            streams_.size() > max_pending_requests;
    return {.size = result.size, .then_opaque = over_limit};
  }

  std::string finish_failure(wire_message& message) {
    failure failed = failures_.front();
    failures_.pop_front();
    // The client has charged the frame to the connection's flow-control window.
    std::string bytes = http2_encode(http2_type::window_update, 0, 0, big_endian(failed.size, 4));
    if (const auto found = streams_.find(failed.stream); found != streams_.end()) {
      const etcd_transient_error& error = etcd_errors.at(failed.error);
      bytes += grpc_error(error, failed.stream, found->second.has_response_headers);
      if (awaits_reply(found->second, failed.exchange)) {
        mark_reply(message, failed.exchange, grpc_status_text(error.grpc_status));
      }
      close_stream(failed.stream);
    }
    return bytes;
  }

  void handle_headers(std::uint64_t id, side from, wire_message& message) {
    const grpc_headers headers = std::exchange(blocks_[from].headers, {});
    if (from == client) {
      std::string method = grpc_method(headers.path);
      if (!method.empty()) streams_[id].method = std::move(method);
    } else if (const auto found = streams_.find(id); found != streams_.end()) {
      found->second.has_response_headers = true;
      if (!blocks_[from].ends_stream) return;
      reply_to_oldest(found->second, grpc_status_text(headers.status), message);
      close_stream(id);
    }
  }

  void close_stream(std::uint64_t id) {
    const auto node = streams_.extract(id);
    if (!node) return;
    const grpc_stream& stream = node.mapped();
    buffered_ -= stream.partial[client].size() + stream.partial[server].size();
    waiting_ -= stream.waiting.size() + stream.cancellations.size();
  }

  void handle_data(std::uint64_t id, side from, std::string_view payload, wire_message& message) {
    const auto found = streams_.find(id);
    if (found == streams_.end()) return;
    grpc_stream& stream = found->second;
    std::string& partial = stream.partial[from];
    partial += payload;
    buffered_ += payload.size();
    std::size_t done = 0;
    for (byte_reader in{partial}; in.rest().size() >= grpc_prefix_size;) {
      const bool is_compressed = in.byte() != 0;
      const std::string_view bytes = in.take(in.big_endian(4));
      if (!in.ok()) break;
      done += grpc_prefix_size + bytes.size();
      const protobuf_fields body(is_compressed ? "" : bytes);
      if (from == client) {
        handle_request(stream, body, message);
      } else if (is_compressed) {
        reply_to_oldest(stream, "(compressed)", message);
      } else if (stream.method == "Watch/Watch") {
        handle_watch_response(stream, body, message);
      } else if (!stream.waiting.empty()) {
        if (stream.method == "Lease/LeaseGrant") {
          const auto ttl = static_cast<std::int64_t>(body.integer(3));
          mark_session(message, ttl, std::chrono::seconds{1});
        }
        reply_to_oldest(stream, etcd_reply_text(stream.method, body), message);
      } else if (message.role == wire_role::background) {
        mark_push(message, etcd_reply_text(stream.method, body));
      }
    }
    partial.erase(0, done);
    buffered_ -= done;
  }

  // If a frame completes several requests, they count as one, with the first one's reply.
  void handle_request(grpc_stream& stream, const protobuf_fields& body, wire_message& message) {
    const bool is_watch = stream.method == "Watch/Watch";
    if (is_watch && body.has_bytes(3)) return;  // a progress request
    const bool is_serializable = body.integer(7) != 0;
    stream.raft = raft_use_of(stream.method, etcd_txn_writes(body), is_serializable);
    std::string text = etcd_request_text(stream.method, body);
    std::uint64_t exchange = 0;
    if (message.role == wire_role::request) {
      append_item(message.text, text, "; ");
    } else {
      exchange = mark_request(message, stream.method, std::move(text));
    }
    if (is_watch && body.has_bytes(2)) {
      const std::uint64_t canceled_id = protobuf_fields(body.bytes(2)).integer(1);
      if (stream.cancellations.emplace(canceled_id, exchange).second) ++waiting_;
    } else {
      stream.waiting.push_back(exchange);
      ++waiting_;
    }
  }

  void handle_watch_response(grpc_stream& stream, const protobuf_fields& body,
                             wire_message& message) {
    const bool created = body.integer(3) != 0;
    const bool canceled = body.integer(4) != 0;
    if (created) return reply_to_oldest(stream, canceled ? "canceled" : "created", message);
    if (canceled) {
      if (auto node = stream.cancellations.extract(body.integer(2))) {
        --waiting_;
        return reply_once(node.mapped(), "canceled", message);
      }
    }
    const std::string text = canceled ? "watch canceled" : etcd_events_text(body);
    if (text.empty()) return;  // a progress notification
    if (message.role == wire_role::background) message.role = wire_role::push;
    append_item(message.text, text, "; ");
  }

  void reply_to_oldest(grpc_stream& stream, const std::string& text, wire_message& message) {
    if (stream.waiting.empty()) return;
    reply_once(stream.waiting.front(), text, message);
    stream.waiting.pop_front();
    --waiting_;
  }

  // A frame can be the reply of only one exchange.
  static void reply_once(std::uint64_t exchange, const std::string& text, wire_message& message) {
    if (message.role == wire_role::reply) return;
    std::string joined = message.text;
    append_item(joined, text, "; ");
    mark_reply(message, exchange, std::move(joined));
  }

  bool has_preface_ = false;
  std::deque<failure> failures_;
  std::array<header_block, 2> blocks_;
  std::map<std::uint64_t, grpc_stream> streams_;  // without background calls
  std::size_t buffered_ = 0;                      // bytes of partial messages in all streams
  std::size_t waiting_ = 0;                       // requests without a reply in all streams
};

}  // namespace

std::unique_ptr<parser> make_grpc_parser() {
  return std::make_unique<grpc_parser>();
}

}  // namespace lockmark::framing
