// Statements that wait inside the server for a lock, ended at the caller's deadline.
//
// The server's own timeouts are in whole seconds. KILL QUERY ends a wait at any time; it is sent on
// a connection of its own, which is opened when first needed.
//
// A connection id alone proves nothing: a load balancer may send the KILL to another server, and a
// restarted server reuses ids. So each waiting connection holds a user lock with a random name, its
// tag, and the KILL statement itself checks that the id holds that tag. After the first KILL that
// fails, and on connections without a tag, each waiting statement carries a time limit instead.
#pragma once

#include <deque>
#include <string>

#include "drivers/mysql/connection/connection.hpp"
#include "harness/async/signal.hpp"

namespace lockmark::mysql {

// How the wait ended.
struct waited {
  answer said;
  bool late = false;  // ended from here at the deadline; the server may have granted all the same
};

// The time limit for statements that clear up after a wait: the request's grace, but at least a
// round trip.
time_point clear_up_by(const loop& l, request r);

class killer {
 public:
  killer(loop& l, traffic& sent, std::string prefix);

  // Tags a new connection if possible. A proxy may close the connection instead.
  task<void> tag(connection& c, time_point deadline);

  // Sends the statement and waits until the deadline. If the server itself ends the wait at about
  // that time, at `server_limit`, this waits until shortly after it. Otherwise KILL QUERY or a time
  // limit ends the wait. If no reply proves that the server has stopped waiting, the connection is
  // cut.
  task<waited> wait(connection& c, std::string sql, time_point server_limit, request r);

  void quit() { link_.quit(); }

 private:
  enum class kill_result : std::uint8_t { done, impossible, unknown };

  task<kill_result> kill_query(const connection& whose, time_point deadline);
  task<bool> take_turn(time_point deadline);
  void end_turn();

  loop& loop_;
  connection link_;
  std::string prefix_;
  bool can_kill_ = true;
  bool busy_ = false;
  std::deque<signal*> queue_;  // callers that wait for link_
};

}  // namespace lockmark::mysql
