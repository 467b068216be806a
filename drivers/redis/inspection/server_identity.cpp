#include "drivers/redis/inspection/server_identity.hpp"

#include <algorithm>

#include "drivers/redis/protocol/replies.hpp"

namespace lockmark::redis {
namespace {

// Redis generates 40 random digits. A placeholder from a proxy does not identify a server.
constexpr std::size_t shortest_run_id = 16;

constexpr write_refusal write_refusals[] = {
    {"READONLY", "is a read-only replica", ""},
    {"MASTERDOWN", "is a read-only replica", ""},
    {"NOREPLICAS", "rejects writes because too few replicas are connected (NOREPLICAS)",
     "restore its replicas or lower min-replicas-to-write"},
    {"MISCONF", "rejects writes because it cannot save its data to disk (MISCONF)",
     "fix the disk error that its log reports"},
    {"OOM", "rejects writes because it has reached maxmemory (OOM)",
     "free some memory or raise maxmemory"},
};

}  // namespace

server_identity server_identity::from_info(std::string_view info) {
  server_identity id;
  const std::string_view run_id = info_field(info, "run_id");
  if (run_id.size() >= shortest_run_id && run_id.find_first_not_of('0') != run_id.npos) {
    id.run_id = excerpt(run_id);
  }
  id.port = excerpt(info_field(info, "tcp_port"));
  id.uptime_s = number_in(info_field(info, "uptime_in_seconds"));
  const std::string_view role = info_field(info, "role");
  id.is_replica = role == "slave" || role == "replica";
  if (!id.is_replica) return id;
  id.is_writable_replica = info_field(info, "slave_read_only") == "0";
  const std::string host{info_field(info, "master_host")};
  if (!host.empty())
    id.primary = excerpt(host + ':' + std::string{info_field(info, "master_port")});
  return id;
}

std::string local_address_in(std::string_view client_info) {
  constexpr std::string_view field = " laddr=";
  const std::size_t at = client_info.find(field);
  if (at == std::string_view::npos) return {};
  client_info.remove_prefix(at + field.size());
  return excerpt(client_info.substr(0, client_info.find_first_of(" \r\n")));
}

const write_refusal* write_refusal_in(const reply& r) {
  const auto* const found = std::ranges::find_if(
      write_refusals, [&r](const write_refusal& each) { return r.is_error(each.code); });
  return found == std::end(write_refusals) ? nullptr : found;
}

}  // namespace lockmark::redis
