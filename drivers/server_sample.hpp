// What single connections reveal about the servers behind a target, and what follows from several
// such samples. No sockets and no clock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "harness/api/server_admin.hpp"

namespace lockmark {

struct server_sample {
  std::size_t host = 0;   // the position in the URL
  std::string address{};  // where the connection went: "10.0.0.7:5432"

  std::string failure{};  // why nothing below is known
  bool may_retry = true;  // false after a refused login, because retries can lock the account

  std::string id{};    // tells the server from others; empty if unknown
  std::string name{};  // the server's own name, for users
  // Equal for servers that share their locks, and different for others. Empty if unknown.
  std::string cluster{};
  // The cluster's members, as this server reports them; empty if unknown. Servers with no member in
  // common are in different clusters. The lists may differ while a member joins or leaves.
  std::set<std::string> members{};
  std::optional<bool> sees_marker{};  // whether it has the run's marker
  std::string read_only{};            // why it accepts no writes: "it is a standby"
  std::string unproven{};             // why it is unknown which servers share its locks

  std::string leader{};     // the id of the server that orders the writes; empty if unknown
  std::uint64_t epoch = 0;  // orders conflicting reports of the leader

  bool is_writable() const { return failure.empty() && read_only.empty(); }
};

// What a backend's clients do when they reach a read-only server.
enum class on_read_only : std::uint8_t {
  fail,
  try_next_host,  // of the URL, which does not help if a balancer hides the server
  reconnect,
};

struct cluster_rules {
  on_read_only clients = on_read_only::fail;
  std::string_view evidence;  // completes "do not share their locks: "
  std::string_view remedy;
  bool has_lasting_id = false;  // server_sample::cluster survives restarts and failovers
};

// The address, and the server's own name if that adds anything.
std::string describe_sample(const server_sample& sample);

// Leaves `primaries` empty.
cluster_status judge_samples(const std::vector<server_sample>& samples, const cluster_rules& rules);

// A sample that reports the leader of the latest epoch. Null if there is none, or if they disagree.
const server_sample* leader_report(const std::vector<server_sample>& samples);

}  // namespace lockmark
