#include <fmt/format.h>

#include "drivers/framing/testing/scripts.hpp"

namespace lockmark::framing::testing {
namespace {

std::string bulk(const std::string& text) {
  return fmt::format("${}\r\n{}\r\n", text.size(), text);
}

std::string command(const std::vector<std::string>& words) {
  std::string bytes = fmt::format("*{}\r\n", words.size());
  for (const std::string& word : words) bytes += bulk(word);
  return bytes;
}

std::string confirmation(char type, const std::string& kind, const std::string& channel, int left) {
  return fmt::format("{}3\r\n{}{}:{}\r\n", type, bulk(kind), bulk(channel), left);
}

std::vector<turn> redis_locking() {
  const std::string lua =
      "if redis.call('exists', KEYS[1]) == 0 then redis.pcall( \"pexpire\", KEYS[1], ARGV[1]) end";
  return {
      client(command({"auth", password}) + command({"set", "lock", "a b", "NX"}) + "\r\nGET k\r\n",
             "> 1 SET | SET lock \"a b\" NX\n> 2 GET | GET k"),
      server("+OK\r\n$-1\r\n" + bulk("a\r\n"), "< 1 nil\n< 2 \"a\\x0d\\x0a\""),
      client(command({"EVAL", lua, "1", "lock", "2000"}),
             "> 3 EVAL ###### | EVAL {exists,pexpire} lock 2000"),
      server(":1\r\n", "< 3 1"),
      client(command({"EVALSHA", std::string(40, 'a'), "1", "lock"}),
             "> 4 EVALSHA aaaaaa | EVALSHA aaaaaa lock"),
      server("-NOSCRIPT No matching script\r\n", "< 4 NOSCRIPT No matching script"),
  };
}

std::vector<turn> redis_credentials() {
  return {
      client("AUTH " + password + "\n" + command({"HELLO", "2", "AUTH", "u", password})),
      server("+OK\r\n*0\r\n"),
      client(command({"MIGRATE", "h", "1", "k", "0", "5", "AUTH", password}),
             "> 1 MIGRATE | MIGRATE"),
      server("-ERR " + password + "\r\n", "< 1 (hidden)"),
      client("MULTI\r\nCONFIG GET requirepass\r\nEXEC\r\n", "> 2 MULTI | MULTI\n> 3 EXEC | EXEC"),
      server("+OK\r\n+QUEUED\r\n*1\r\n" + command({"requirepass", password}),
             "< 2 OK\n< 3 (hidden)"),
  };
}

std::vector<turn> resp2_subscription() {
  return {
      client("SUBSCRIBE a b\r\nPING\r\n", "> 1 SUBSCRIBE | SUBSCRIBE a b"),
      server(confirmation('*', "subscribe", "a", 1), R"(< 1 ["subscribe", "a", 1])"),
      server(confirmation('*', "subscribe", "b", 2) + command({"pong", ""})),
      client("UNSUBSCRIBE\r\nLRANGE l 0 2\r\n",
             "> 2 UNSUBSCRIBE | UNSUBSCRIBE\n> 3 LRANGE | LRANGE l 0 2"),
      server(command({"message", "a", "0"}), R"(! ["message", "a", "0"])"),
      server(confirmation('*', "unsubscribe", "a", 1), R"(< 2 ["unsubscribe", "a", 1])"),
      server(confirmation('*', "unsubscribe", "b", 0)),
      server(command({"message", "a", "0"}), R"(< 3 ["message", "a", "0"])"),
  };
}

std::vector<turn> resp3_types() {
  return {
      client("SUBSCRIBE a\r\nHGETALL h\r\n",
             "> 1 SUBSCRIBE | SUBSCRIBE a\n> 2 HGETALL | HGETALL h"),
      server(confirmation('>', "subscribe", "a", 1), R"(< 1 ["subscribe", "a", 1])"),
      server(">2\r\n" + bulk("invalidate") + "_\r\n", R"(! ["invalidate", nil])"),
      server("|1\r\n+ttl\r\n*1\r\n:3\r\n%1\r\n+k\r\n~2\r\n#t\r\n,1.5\r\n", "< 2 [k, [true, 1.5]]"),
  };
}

std::vector<turn> redis_failures() {
  const std::string busy =
      "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";
  const std::string aborted = "EXECABORT Transaction discarded because of: " + busy;
  const std::string rejected = "-ERR wrong number of arguments for 'get' command\r\n";
  return {
      client("GET a\r\nSUBSCRIBE b c\r\nGET d\r\n",
             "> 1 GET | GET a\n> 2 SUBSCRIBE | SUBSCRIBE b c\n> 3 GET | GET d"),
      failure(2, command({"GET"})),
      passed_as(":1\r\n-" + busy + "\r\n:3\r\n",
                server(":1\r\n" + rejected + ":3\r\n", "< 1 1\n< 2 " + busy + "\n< 3 3")),
      client("MULTI\r\nEXEC\r\n", "> 4 MULTI | MULTI\n> 5 EXEC | EXEC"),
      impossible_failure(4),
      failure(5, command({"DISCARD"})),
      passed_as("+OK\r\n-" + aborted + "\r\n", server("+OK\r\n+OK\r\n", "< 4 OK\n< 5 " + aborted)),
  };
}

std::vector<turn> redis_write_errors() {
  return {
      client("GET a\r\nPUBLISH c 1\r\n", "> 1 GET | GET a\n> 2 PUBLISH | PUBLISH c 1"),
      impossible_failure(1, 2),
      failure(1, command({"GET"}), 1),
      impossible_failure(2, 1),
      client("EVAL redis.call('get') 0\r\n", "> 3 EVAL ###### | EVAL {get}"),
      impossible_failure(3, 2),
      client("EVAL redis.call('del') 0\r\n", "> 4 EVAL ###### | EVAL {del}"),
      failure(4, command({"GET"}), 2),
      client("MULTI\r\nGET a\r\nEXEC\r\n", "> 5 MULTI | MULTI\n> 6 GET | GET a\n> 7 EXEC | EXEC"),
      impossible_failure(7, 3),
  };
}

std::vector<turn> subscriber_pings(char type) {
  const std::string pong = type + command({"pong", "x"}).substr(1);
  return {
      client("SUBSCRIBE a\r\n", "> 1 SUBSCRIBE | SUBSCRIBE a"),
      server(confirmation(type, "subscribe", "a", 1), R"(< 1 ["subscribe", "a", 1])"),
      client("ping\r\nPING x\r\n" + command({"Ping", "x"}) + "UNSUBSCRIBE unused\r\n"),
      server("+PONG\r\n" + bulk("x") + pong + confirmation(type, "unsubscribe", "unused", 1)),
      client("UNSUBSCRIBE a\r\n", "> 2 UNSUBSCRIBE | UNSUBSCRIBE a"),
      server(confirmation(type, "unsubscribe", "a", 0), R"(< 2 ["unsubscribe", "a", 0])"),
  };
}

}  // namespace

std::vector<script> redis_scripts() {
  return {{"RedisLocking", "redis", redis_locking()},
          {"RedisCredentials", "rediss", redis_credentials()},
          {"Resp2Subscription", "redis+sentinel", resp2_subscription()},
          {"RedisFailures", "redis", redis_failures()},
          {"RedisWriteErrors", "redis", redis_write_errors()},
          {"Resp2Pings", "redis", subscriber_pings('*')},
          {"Resp3Pings", "redis", subscriber_pings('>')},
          {"Resp3Types", "redis+cluster", resp3_types()}};
}

}  // namespace lockmark::framing::testing
