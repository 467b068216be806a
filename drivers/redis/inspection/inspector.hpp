// Reads the role, settings and statistics of one master over a dedicated connection.
//
// Every command used for this is optional: the server or a proxy may deny it, ignore it or close
// the connection. The facts are then unknown. Calls throw no_server if the server is unreachable.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "drivers/redis/connection/connection.hpp"
#include "drivers/redis/inspection/preflight.hpp"

namespace lockmark::redis {

// The commands that have been tried on a deployment, each with its denial, or with nil if it works.
// A denied command is not sent again, which keeps the server's logs quiet.
using command_support = std::map<std::string, reply, std::less<>>;

// The longest wait for one housekeeping command, however distant the deadline of the whole task is.
inline constexpr duration housekeeping_timeout = std::chrono::seconds{5};

class inspector {
 public:
  // `known` must outlive this.
  inspector(loop& l, target master, command_support& known)
      : loop_(l), master_(std::move(master)), known_(known), connection_(l, master_, uncounted_) {}
  inspector(const inspector&) = delete;
  inspector& operator=(const inspector&) = delete;

  std::string name() const { return master_.name(); }
  // The master itself, even if the target lists its sentinels. REQUIRES: it has replied.
  const host_port& address() const {
    return master_.how == target::form::sentinel ? connection_.reported_master()
                                                 : master_.hosts.front();
  }

  // Sends an optional command. Returns an error reply if it is unavailable.
  template <class... Arguments>
  task<reply> ask(time_point deadline, const Arguments&... arguments) {
    return send({std::string{argument{arguments}.text()}...}, deadline);
  }

  // A section of INFO; empty if it is unavailable.
  task<std::string> info(time_point deadline, const char* section = "default");

  // Throws usage_error, with the URL to use if there is one, unless this is the kind of server
  // that `deployment` names. `own_key` is a key of the run.
  task<void> check_mode(const target& deployment, std::string_view info_text, std::string own_key,
                        time_point deadline);

  task<description> describe(std::string_view info_text, time_point deadline);
  task<server_limits> limits(time_point deadline);

 private:
  task<reply> send(std::vector<std::string> words, time_point deadline);
  task<std::string> setting(std::string_view info_text, const char* setting_name,
                            time_point deadline);
  task<void> reject_sentinel(bool is_certain, time_point deadline);

  loop& loop_;
  const target master_;
  command_support& known_;
  traffic uncounted_;
  connection connection_;
};

}  // namespace lockmark::redis
