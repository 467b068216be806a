// Opens connections to each address of a target's hosts, for the cluster inspection. Clients use
// the first address that works, so they do not notice if the others lead to different servers.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "drivers/redis/connection/link.hpp"

namespace lockmark::redis {

// The longest wait for one step of an inspection, if there are other servers to inspect.
inline constexpr duration inspection_patience = std::chrono::seconds{1};

struct endpoint {
  host_port name;     // as in the URL, or as a server announced it
  host_port address;  // numeric if the name has several addresses, otherwise the name
};

class dialer {
 public:
  // `where` must outlive this, and this must outlive its links.
  dialer(loop& l, const target& where)
      : loop_(l),
        where_(where),
        failure_(sentence(where, std::make_error_code(std::errc::timed_out))) {}

  // Leaves out the names that cannot be resolved.
  task<std::vector<endpoint>> endpoints_of(std::vector<host_port> names, time_point deadline);

  // Connects and logs in. Null if that fails.
  task<std::unique_ptr<link>> open(endpoint to, link::server what, time_point deadline);

  // Whether the last connection to this endpoint timed out, and did so recently.
  bool was_silent(const endpoint& e) const;

  // Why the last lookup or connection failed, as a sentence.
  const std::string& failure() const { return failure_; }

 private:
  const target& login_for(const endpoint& e);

  loop& loop_;
  const target& where_;
  traffic uncounted_;
  std::map<std::string, target> by_name_;  // with the name that certificates must have
  std::map<host_port, time_point> silent_until_;
  std::string failure_;
};

}  // namespace lockmark::redis
