// Finds the servers behind an address, which may be that of a load balancer.
//
// Each new connection tries to take the same user lock, and succeeds only on a server that no
// earlier connection has reached. Unlike server_id or a host name, this tells clones apart. A
// server to which the balancer sends none of these connections is not found. Behind a proxy that
// splits reads from writes, only the servers that get writes are found.
#pragma once

#include <list>
#include <string>

#include "drivers/mysql/connection/route.hpp"

namespace lockmark::mysql {

class survey {
 public:
  survey(loop& l, std::string_view prefix);
  ~survey();

  // Connects until `repeats` consecutive connections find no new server, or a third of the time has
  // passed. Fails if no connection could be opened. `address` must outlive this.
  task<reached> explore(const endpoint& address, unsigned repeats, time_point deadline);
  // Explores each address thoroughly. Throws no_server if none can be reached.
  task<void> explore_all(const std::vector<endpoint>& addresses, time_point deadline);

  // One open connection to each server found.
  std::list<connection>& servers() { return servers_; }
  // False if user locks are unavailable. Each address then counts as one server.
  bool conclusive() const { return conclusive_; }

 private:
  loop& loop_;
  std::string claim_;
  traffic sent_;
  std::list<connection> servers_;
  bool conclusive_ = true;
};

}  // namespace lockmark::mysql
