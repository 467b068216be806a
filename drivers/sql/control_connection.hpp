// A connection for setup, checks, counters and cleanup. It reconnects when needed, because a server
// or a proxy may close it in reply to a query that it denies.
#pragma once

#include "drivers/sql/route.hpp"

namespace lockmark::sql {

template <class Connection>
class basic_control_connection {
 public:
  explicit basic_control_connection(loop& l) : loop_(l), link_(l, sent_) {}
  virtual ~basic_control_connection() { link_.quit(); }

  // Both do nothing if the connection is open. connect() throws no_server.
  task<reached> try_connect(time_point deadline) {
    if (!link_.broken()) co_return reached{};
    link_.drop();
    co_return co_await log_in(deadline);
  }
  task<void> connect(time_point deadline) {
    const reached there = co_await try_connect(deadline);
    if (there.failed()) throw no_server(there.why);
  }

  Connection& link() { return link_; }

 protected:
  virtual task<reached> log_in(time_point deadline) = 0;

  loop& loop_;
  traffic sent_;
  Connection link_;
};

}  // namespace lockmark::sql
