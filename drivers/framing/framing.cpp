// Chooses the protocol parser for a URL scheme.
#include "drivers/framing/framing.hpp"

#include "drivers/framing/bursts.hpp"
#include "drivers/framing/parser.hpp"
#include "drivers/framing/stream.hpp"

namespace lockmark::framing {

framer_factory for_scheme(std::string_view scheme) {
  const std::string_view base = scheme.substr(0, scheme.find('+'));
  std::unique_ptr<parser> (*make)() = nullptr;
  // Clients of a "rediss" target start with a ClientHello, unless the proxy terminates TLS.
  if (base == "redis" || base == "rediss") make = make_redis_parser;
  if (base == "zookeeper") make = make_zookeeper_parser;
  if (base == "etcd") make = make_etcd_parser;
  if (base == "mysql") make = make_mysql_parser;
  if (base == "postgres" || base == "postgresql") make = make_postgres_parser;
  return [make] { return make ? make_stream_framer(make()) : make_burst_framer(); };
}

}  // namespace lockmark::framing
