// Parses calls to etcd's JSON gateway on HTTP/1.1.
//
// A request or a reply is its body or first chunk, or its head if there is no body. Heads are
// passed on at once, because a client may wait for "100 Continue".
#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <nlohmann/json.hpp>
#include <tuple>
#include <vector>

#include "drivers/etcd/framing/etcd_errors.hpp"
#include "drivers/framing/http1.hpp"
#include "drivers/framing/parser.hpp"
#include "drivers/framing/text.hpp"
#include "harness/base/base64.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::framing {
namespace {

// The paths of the v2 API continue with the key.
constexpr std::string_view v2_keys = "/v2/keys";

// The gRPC name of the call in a request line. Background calls have an empty name.
std::string gateway_method(std::string_view line) {
  constexpr std::pair<std::string_view, std::string_view> methods[] = {
      {"/kv/range", "KV/Range"},
      {"/kv/put", "KV/Put"},
      {"/kv/deleterange", "KV/DeleteRange"},
      {"/kv/txn", "KV/Txn"},
      {"/watch", "Watch/Watch"},
      {"/lease/grant", "Lease/LeaseGrant"},
      {"/lease/revoke", "Lease/LeaseRevoke"},
      {"/lease/timetolive", "Lease/LeaseTimeToLive"},
      {"/lease/keepalive", keepalive_name},
      {"/lock/lock", "Lock/Lock"},
      {"/lock/unlock", "Lock/Unlock"},
      {"/health", ""},
      {"/version", ""},
  };
  std::string_view path = line.substr(line.find(' ') + 1);
  path = path.substr(0, path.find_first_of(" ?"));
  if (path.starts_with(v2_keys)) return printable(path);
  if (path.find("/auth/") != std::string_view::npos) return "";
  for (const auto& [suffix, method] : methods) {
    if (path.ends_with(suffix)) return std::string{method};
  }
  // An absolute URL can contain a password.
  return path.starts_with('/') ? printable(path, max_name_size) : "HTTP";
}

// The members of a JSON text at any depth. A chunk may be only the start of a text, so the members
// are collected while it is parsed, and an error merely ends the collection.
class json_members {
 public:
  explicit json_members(std::string_view text) {
    using event = nlohmann::json::parse_event_t;
    std::vector<std::string>* member = nullptr;
    const auto collect = [&](int /*depth*/, event what, const nlohmann::json& found) {
      if (what == event::value && member != nullptr && member->size() < max_values) {
        std::string value = found.is_string() ? found.get<std::string>() : found.dump();
        if (!std::ranges::contains(*member, value)) member->push_back(std::move(value));
      }
      member = what == event::key ? &values_[found.get<std::string>()] : nullptr;
      return what == event::key || what == event::object_start || what == event::array_start;
    };
    std::ignore = nlohmann::json::parse(text, collect, false);
  }

  bool has(const std::string& name) const { return values_.contains(name); }
  // The distinct scalar values of this name, as text.
  std::vector<std::string> all(const std::string& name) const { return found_in(values_, name); }
  // A missing value is 0, as in proto3.
  std::string first(const std::string& name) const {
    return all(name).empty() ? "0" : all(name).front();
  }
  std::int64_t integer(const std::string& name) const {
    return whole_number<std::int64_t>(first(name)).value_or(0);
  }

 private:
  static constexpr std::size_t max_values = 12;
  std::map<std::string, std::vector<std::string>> values_;
};

std::string with_gateway_keys(std::string text, const json_members& body,
                              const std::string& name = "key") {
  for (const std::string& key : body.all(name)) append_item(text, from_base64(key));
  return text;
}

std::string gateway_request_text(const std::string& method, const json_members& body) {
  return with_gateway_keys(method, body, method == "Lock/Lock" ? "name" : "key");
}

std::string gateway_reply_text(std::string_view method, const json_members& body) {
  std::string text = "OK";
  if (method == "KV/Txn") text = body.first("succeeded") == "true" ? "succeeded" : "failed";
  if (method == keepalive_name) text = body.integer("TTL") > 0 ? "renewed" : "expired";
  if (method == "Watch/Watch" && body.first("created") == "true") text = "created";
  if (method == "KV/Range") text = "count " + printable(body.first("count"));
  if (method == "KV/DeleteRange") text = "deleted " + printable(body.first("deleted"));
  return with_gateway_keys(std::move(text), body);
}

raft_use gateway_raft_use(std::string_view method, const json_members& body) {
  const bool writes = body.has("request_put") || body.has("requestPut") ||
                      body.has("request_delete_range") || body.has("requestDeleteRange");
  return raft_use_of(method, writes, body.first("serializable") == "true");
}

std::string gateway_error(const etcd_transient_error& error, bool closes) {
  const std::string body =
      fmt::format(R"({{"error":"{0}","code":{1},"message":"{0}"}})", error.text, error.grpc_status);
  return fmt::format(
      "HTTP/1.1 {}\r\nContent-Type: application/json\r\n{}Content-Length: {}\r\n\r\n{}",
      error.http_status, closes ? "Connection: close\r\n" : "", body.size(), body);
}

class gateway_parser final : public parser {
 public:
  parsed client_message(std::string_view input, wire_message& message) override {
    if (pending_.size() >= max_pending_requests) return unparsable;
    http_part part;
    const parsed result = client_.next(input, part);
    if (result.size == 0) return result;
    const bool is_head = !part.start_line.empty();
    if (is_head) {
      unreported_ = gateway_method(part.start_line);
      pending_.push_back({.method = unreported_, .is_head = part.start_line.starts_with("HEAD ")});
    }
    if (!unreported_.empty() && (!is_head || part.is_last)) {
      const std::string method = std::exchange(unreported_, {});
      const std::string name = method.starts_with(v2_keys) ? std::string{v2_keys} : method;
      const json_members body(part.content);
      const auto exchange = mark_request(message, name, gateway_request_text(method, body));
      if (pending_.empty()) return result;
      pending_.back().exchange = exchange;
      if (part.content.starts_with('{')) {
        pending_.back().json_offset = static_cast<std::size_t>(part.content.data() - input.data());
      }
    }
    return result;
  }

  parsed server_message(std::string_view input, wire_message& message) override {
    http_part part;
    parsed result = server_.next(input, part);
    if (result.size == 0 || pending_.empty()) return result;
    call& first = pending_.front();
    const bool is_head = !part.start_line.empty();
    if (is_head) {
      status_ = whole_number<std::int64_t>(part.start_line.substr(part.start_line.find(' ') + 1, 3))
                    .value_or(0);
      if (status_ < 200) return {.size = result.size, .then_opaque = status_ == 101};
      if (first.is_head || status_ == 204 || status_ == 304) {
        server_.skip_body();
        part.is_last = true;
      } else {
        result.then_opaque = !part.has_length;  // the body ends when the connection closes
      }
    }
    if (first.injected) return replace_response(input, result, part, message);
    const json_members body(part.content);
    if (first.exchange != 0 && (!is_head || part.is_last)) {
      const bool has_result = status_ == 200 && !part.content.empty();
      if (has_result && first.method == "Lease/LeaseGrant") {
        mark_session(message, body.integer("TTL"), std::chrono::seconds{1});
      }
      mark_reply(
          message, first.exchange,
          has_result ? gateway_reply_text(first.method, body) : "HTTP " + std::to_string(status_));
    } else if (first.method == "Watch/Watch" && body.has("events")) {
      const bool is_delete = body.first("type") == "DELETE";
      mark_push(message, with_gateway_keys(is_delete ? "DELETE" : "PUT", body));
    }
    if (part.is_last) pending_.pop_front();
    return result;
  }

  std::vector<std::string_view> errors() const override { return error_names(etcd_errors); }

  // The server has the head with the body's length already, so the substitute is the same body
  // with invalid JSON. The gateway does not report that as an error for a streaming call.
  std::optional<std::string> fail(const wire_message& request, std::size_t error) override {
    call* const sent = find_call(pending_, request);
    if (!sent || !sent->json_offset) return std::nullopt;
    const std::string& method = sent->method;
    if (!method.starts_with("KV/") && !method.starts_with("Lease/") &&
        !method.starts_with("Lock/")) {
      return std::nullopt;
    }
    if (method == keepalive_name) return std::nullopt;
    const json_members body(request.bytes.substr(*sent->json_offset));
    if (gateway_raft_use(method, body) < etcd_errors.at(error).needs) return std::nullopt;
    std::string bytes = request.bytes;
    bytes.at(*sent->json_offset) = '!';
    sent->injected = &etcd_errors.at(error);
    return bytes;
  }

 private:
  struct call {
    std::string method;
    bool is_head = false;
    std::uint64_t exchange = 0;
    std::optional<std::size_t> json_offset{};  // in the request
    const etcd_transient_error* injected = nullptr;
    bool closes = false;  // the server ends the connection after the replaced response
  };

  // Drops the parts of the server's response, and puts the error in place of the last one.
  parsed replace_response(std::string_view input, parsed result, const http_part& part,
                          wire_message& message) {
    call& first = pending_.front();
    if (!part.start_line.empty()) {
      const std::string head = upper_case(input.substr(0, result.size));
      first.closes = result.then_opaque || head.starts_with("HTTP/1.0") ||
                     head.find("\r\nCONNECTION: CLOSE") != std::string::npos;
    }
    if (!part.is_last) return replaced(result, message, "");
    mark_reply(message, first.exchange, fmt::format("HTTP {:.3}", first.injected->http_status));
    result = replaced(result, message, gateway_error(*first.injected, first.closes));
    pending_.pop_front();
    return result;
  }

  http_splitter client_;
  http_splitter server_;
  std::deque<call> pending_;
  std::string unreported_;   // the method of a request whose body has not started
  std::int64_t status_ = 0;  // of the current response
};

}  // namespace

std::unique_ptr<parser> make_gateway_parser() {
  return std::make_unique<gateway_parser>();
}

}  // namespace lockmark::framing
