// Statements that wait inside the server for a lock, ended at the caller's deadline.
//
// The server normally ends the wait itself (wait_limits.hpp). But the limit of an INSERT counts
// whole seconds, and a proxy may remove that of a SELECT. If the reply is overdue, KILL QUERY is
// sent on a separate connection, which is opened when first needed. A waiter keeps reading its own
// connection while it queues for that one, and a late grant is kept, so giving up wastes none of
// the lock's time.
//
// A connection id alone proves nothing: a load balancer may send the KILL to another server, and a
// restarted server reuses ids. So each waiting connection holds a user lock with a random name, its
// tag, and the KILL statement itself checks that the id holds that tag. After the first KILL that
// fails, and on connections without a tag, only the time limit remains.
#pragma once

#include <cstdint>
#include <string>

#include "drivers/call_limits.hpp"
#include "drivers/mysql/connection/connection.hpp"

namespace lockmark::mysql {

// Whether the server is expected to end a statement's wait at the deadline.
enum class server_limit : std::uint8_t { at_deadline, later };

class killer {
 public:
  killer(loop& l, traffic& sent, std::string prefix);

  // Tags a new connection if possible. A proxy may close the connection instead.
  task<void> tag(connection& c, time_point deadline);

  // Sends a statement that should end by the deadline, and returns its reply. If there is none, the
  // connection is closed and the answer is unknown. REQUIRES: the statement commits nothing,
  // because a KILL would also end the commit's wait for a replica.
  task<answer> wait(connection& c, std::string sql, call_limits limits,
                    server_limit ends = server_limit::at_deadline);

  void quit() { link_.quit(); }

 private:
  task<bool> kill_query(const connection& whose, time_point deadline);

  loop& loop_;
  connection link_;
  std::string prefix_;
  bool can_kill_ = true;
  bool busy_ = false;      // link_ is in use
  duration round_trip_{};  // of the most recent tag
};

}  // namespace lockmark::mysql
