#include "drivers/framing/testing/scripts.hpp"

namespace lockmark::framing::testing {
namespace {

std::string jute_int(std::int32_t value) {
  return big_endian(static_cast<std::uint32_t>(value), 4);
}

std::string jute(const std::string& bytes) {
  return big_endian(bytes.size(), 4) + bytes;
}

std::string zk_call(std::int32_t xid, std::int32_t code, const std::string& body = "") {
  return jute(jute_int(xid) + jute_int(code) + body);
}

std::string zk_reply(std::int32_t xid, std::int32_t error, const std::string& body = "") {
  return jute(jute_int(xid) + big_endian(77, 8) + jute_int(error) + body);
}

std::string multi_header(std::int32_t type, bool done) {
  return jute_int(type) + big_endian(done ? 1 : 0, 1) + jute_int(-1);
}

}  // namespace

std::vector<script> zookeeper_scripts() {
  const std::string acl = jute_int(1) + jute_int(31) + jute("digest") + jute(password);
  const std::string create = jute("/l/n-") + jute_int(-1) + acl + jute_int(3);
  const std::string remove = jute("/l/n-1") + jute_int(4);
  const std::string end = multi_header(-1, true);
  std::vector<turn> turns{
      client(jute(zeros(12) + jute_int(4000) + zeros(8) + jute(password) + zeros(1))),
      server(jute(zeros(4) + jute_int(4000) + big_endian(9, 8) + jute(password) + zeros(1)),
             "session 4000 ms"),
      client(zk_call(-4, 100, zeros(4) + jute("digest") + jute(password)) + zk_call(-2, 11)),
      client(zk_call(1, 102, jute(password))),
      client(zk_call(2, 1, create), "> 1 create | create /l/n- ephemeral sequential"),
      server(zk_reply(-4, 0) + zk_reply(-2, 0) + zk_reply(1, 0, jute(password))),
      server(zk_reply(2, 0, jute("/l/n-2")), "< 1 /l/n-2"),
      client(zk_call(3, 8, jute("/l") + zeros(1)), "> 2 getChildren | getChildren /l"),
      client(zk_call(4, 3, jute("/l/n-1") + "\x01"), "> 3 exists | exists /l/n-1 watch"),
      server(zk_reply(3, 0, jute_int(2) + jute("n-1") + jute("n-2")), "< 2 2 children: n-1 n-2"),
      server(zk_reply(-1, 0, jute_int(2) + jute_int(3) + jute("/l/n-1")), "! NodeDeleted /l/n-1"),
      server(zk_reply(4, -101), "< 3 NoNode"),
      client(
          zk_call(5, 14, multi_header(1, false) + create + multi_header(2, false) + remove + end),
          "> 4 multi | multi create /l/n- ephemeral sequential; delete /l/n-1 version 4"),
      server(zk_reply(5, 0,
                      multi_header(-1, false) + jute_int(0) + multi_header(-1, false) +
                          jute_int(-103) + end),
             "< 4 BadVersion"),
      client(zk_call(6, 2, remove), "> 5 delete | delete /l/n-1 version 4"),
      failure(5, zk_call(6, 3, jute("/") + zeros(1))),
      passed_as(zk_reply(6, -7), server(zk_reply(6, 0, zeros(68)), "< 5 OperationTimeout")),
      client(zk_call(7, -11)),
      server(zk_reply(7, 0)),
  };
  return {
      {"ZooKeeperLocking", "zookeeper", std::move(turns)},
      {"ZooKeeperExpiredSession", "zookeeper", {client(jute(zeros(28))), server(jute(zeros(20)))}},
      {"ZooKeeperFourLetters",
       "zookeeper",
       {client("srvr"), server("Zookeeper version: 3.8.0\nMode: standalone\n")}}};
}

}  // namespace lockmark::framing::testing
