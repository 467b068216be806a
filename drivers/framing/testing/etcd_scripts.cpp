#include <fmt/format.h>

#include "drivers/framing/testing/scripts.hpp"

namespace lockmark::framing::testing {
namespace {

std::string frame(std::uint64_t type, std::uint64_t flags, std::uint64_t stream,
                  const std::string& body) {
  return big_endian(body.size(), 3) + big_endian(type << 8 | flags, 2) + big_endian(stream, 4) +
         body;
}

// An HPACK literal that is added to the dynamic table.
std::string header(const std::string& name, const std::string& value) {
  return '@' + big_endian(name.size(), 1) + name + big_endian(value.size(), 1) + value;
}

std::string open_call(std::uint64_t stream, const std::string& method) {
  return frame(1, 4, stream,
               header("token", password) + header(":path", "/etcdserverpb." + method));
}

std::string grpc_message(const std::string& body) {
  return zeros(1) + big_endian(body.size(), 4) + body;
}

std::string data_frame(std::uint64_t stream, const std::string& body) {
  return frame(0, 0, stream, grpc_message(body));
}

std::string field(std::uint64_t number, const std::string& bytes) {
  return big_endian(number << 3 | 2, 1) + big_endian(bytes.size(), 1) + bytes;
}

std::string field(std::uint64_t number, std::uint64_t value) {
  return big_endian(number << 11 | value, 2);
}

std::vector<turn> grpc_calls() {
  const std::string txn = field(1, field(3, "/l/a")) + field(2, field(2, field(1, "/l/a")));
  const std::string split = grpc_message(txn);
  const std::string status_200 = "\x88";
  return {
      client("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, "")),
      server(frame(4, 0, 0, "") + frame(6, 0, 0, zeros(8))),
      client(open_call(1, "Auth/Authenticate") + data_frame(1, field(2, password))),
      server(frame(1, 4, 1, status_200) + data_frame(1, field(2, password))),
      client(open_call(3, "KV/Txn") + frame(0, 0, 3, split.substr(0, 7))),
      client(frame(0, 9, 3, "\x02" + split.substr(7) + zeros(2)), "> 1 KV/Txn | KV/Txn /l/a"),
      // The path comes from the dynamic table, in a CONTINUATION frame.
      client(frame(1, 0, 5, "\x83") + frame(9, 4, 5, "\xbe") + data_frame(5, txn),
             "> 2 KV/Txn | KV/Txn /l/a"),
      server(frame(1, 5, 5, status_200 + header("grpc-status", "14")), "< 2 ERROR Unavailable"),
      server(frame(1, 4, 3, status_200) + data_frame(3, field(2, 1)), "< 1 succeeded"),
      server(frame(1, 5, 3, header("grpc-status", "0"))),
      client(open_call(7, "Lease/LeaseKeepAlive") + data_frame(7, field(1, 9)),
             "> 3 Lease/LeaseKeepAlive | Lease/LeaseKeepAlive 9"),
      server(frame(1, 4, 7, status_200) + data_frame(7, field(2, 9) + field(3, 5)), "< 3 renewed"),
      client(open_call(9, "Watch/Watch") + data_frame(9, field(1, field(1, "/l/b"))),
             "> 4 Watch/Watch | Watch/Watch /l/b"),
      server(frame(1, 4, 9, status_200) + data_frame(9, field(3, 1)), "< 4 created"),
      client(data_frame(9, field(2, "")), "> 5 Watch/Watch | Watch/Watch cancel"),
      server(data_frame(9, field(11, field(1, 1) + field(2, field(1, "/l/b")))), "! DELETE /l/b"),
      server(data_frame(9, field(4, 1)), "< 5 canceled"),
      client(frame(3, 0, 9, big_endian(8, 4))),
  };
}

std::vector<turn> grpc_failures() {
  const auto literal = [](const std::string& name, const std::string& value) {
    return zeros(1) + header(name, value).substr(1);
  };
  const std::string head = literal(":status", "200") + literal("content-type", "application/grpc");
  const std::string trailers =
      literal("grpc-status", "14") + literal("grpc-message", "etcdserver: leader changed");
  const std::string settings = frame(4, 0, 0, "");
  const std::string acknowledgement = frame(4, 1, 0, "");
  return {
      client("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + settings),
      server(settings + acknowledgement),
      client(open_call(1, "KV/Put") + data_frame(1, field(1, "a")), "> 1 KV/Put | KV/Put a"),
      failure(1, frame(3, 0, 1, big_endian(8, 4)) + settings),
      passed_as(frame(8, 0, 0, big_endian(8, 4)) + frame(1, 5, 1, head + trailers),
                server(acknowledgement, "< 1 ERROR Unavailable")),
      client(open_call(3, "Watch/Watch") + data_frame(3, field(1, field(1, "b"))),
             "> 2 Watch/Watch | Watch/Watch b"),
      server(frame(1, 4, 3, "\x88")),
      failure(2, frame(3, 0, 3, big_endian(8, 4)) + settings),
      passed_as(frame(8, 0, 0, big_endian(10, 4)) + frame(1, 5, 3, trailers),
                server(acknowledgement, "< 2 ERROR Unavailable")),
      client(
          open_call(5, "KV/Put") + data_frame(5, field(1, "a")) + frame(3, 0, 5, big_endian(8, 4)),
          "> 3 KV/Put | KV/Put a"),
      impossible_failure(3),  // the client has cancelled it
      client(open_call(7, "KV/Txn") + data_frame(7, field(2, field(1, field(1, "a")))),
             "> 4 KV/Txn | KV/Txn a"),
      impossible_failure(4, 1),  // a read is not rate-limited
      client(open_call(9, "Lease/LeaseGrant") + data_frame(9, field(1, 1)),
             "> 5 Lease/LeaseGrant | Lease/LeaseGrant ttl 1"),
      server(data_frame(9, field(2, 9) + field(3, 2)), "< 5 lease 9\nsession 2000 ms"),
  };
}

std::string with_body(const std::string& start, const std::string& body) {
  return fmt::format("{}\r\nAuthorization: {}\r\ncontent-length: {}\r\n\r\n{}", start, password,
                     body.size(), body);
}

std::string http_chunk(const std::string& content) {
  return fmt::format("{:x}\r\n{}\r\n", content.size(), content);
}

std::vector<turn> gateway_calls() {
  const std::string ok = "HTTP/1.1 200 OK";
  return {
      client(
          with_body("POST /v3/auth/authenticate HTTP/1.1", R"({"password":")" + password + "\"}")),
      server(with_body(ok, R"({"token":")" + password + "\"}")),
      client(with_body("POST /v3/kv/txn HTTP/1.1", R"({"compare": [{"key": "L2wvYQ=="}]})"),
             "> 1 KV/Txn | KV/Txn /l/a"),
      server("HTTP/1.1 100 Continue\r\n\r\n" + with_body(ok, R"({"header":{}})"), "< 1 failed"),
      client("POST /v3/watch HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"),
      client(http_chunk(R"({"create_request":{"key":"L2wvYQ=="}})") + http_chunk(""),
             "> 2 Watch/Watch | Watch/Watch /l/a"),
      server(ok + "\r\nTransfer-Encoding: chunked\r\n\r\n"),
      server(http_chunk(R"({"result":{"created":true}})"), "< 2 created"),
      server(http_chunk(R"({"result":{"events":[{"type":"DELETE","kv":{"key":"L2wvYQ=="}}]}})"),
             "! DELETE /l/a"),
      server("0\r\nGrpc-Trailer: x\r\n\r\n"),
      client("GET /x?token=" + password + " HTTP/1.1\r\n\r\n", "> 3 /x | /x"),
      server(with_body("HTTP/1.1 404 Not Found", ""), "< 3 HTTP 404"),
      client(with_body("POST /v3/kv/put HTTP/1.1", "{}"), "> 4 KV/Put | KV/Put"),
      failure(4, "!}"),
      passed_as("HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\n"
                "Content-Length: 87\r\n\r\n"
                R"({"error":"etcdserver: leader changed","code":14,)"
                R"("message":"etcdserver: leader changed"})",
                server(with_body("HTTP/1.1 400 Bad Request", "{}"), "< 4 HTTP 503")),
      client(with_body("POST /v3/lease/grant HTTP/1.1", R"({"TTL":1})"),
             "> 5 Lease/LeaseGrant | Lease/LeaseGrant"),
      server(with_body(ok, R"({"ID":"9","TTL":"2"})"), "< 5 OK\nsession 2000 ms"),
      client("GET /v2/keys/auth/3fa9 HTTP/1.1\r\n\r\n", "> 6 /v2/keys | /v2/keys/auth/3fa9"),
  };
}

}  // namespace

std::vector<script> etcd_scripts() {
  return {{"EtcdGrpc", "etcd", grpc_calls()},
          {"EtcdGrpcFailures", "etcd", grpc_failures()},
          {"EtcdGateway", "etcd", gateway_calls()}};
}

}  // namespace lockmark::framing::testing
