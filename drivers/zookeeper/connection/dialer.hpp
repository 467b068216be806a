// Opens the connections of one session: chooses a server, resolves its name, reads the password and
// starts a relay if the target needs one.
//
// The C client would block the loop while it resolves a name, and would never see a changed
// password. Like that client, the dialer takes the servers in a random order and
// pauses after each round.
#pragma once

#include <memory>
#include <optional>
#include <random>
#include <string>

#include "drivers/zookeeper/connection/connection_failure.hpp"
#include "drivers/zookeeper/connection/servers.hpp"
#include "drivers/zookeeper/connection/sockets.hpp"
#include "harness/base/async/background_call.hpp"
#include "harness/base/async/scope.hpp"

namespace lockmark::zookeeper {

class relay;
class sasl_client;

class dialer {
 public:
  dialer(loop& l, servers where);

  // A socket on which to request a session, or none if this attempt failed.
  task<unique_fd> next(duration session_timeout);

  // When a new session should give up on a server that has accepted the socket and is silent.
  time_point handshake_deadline(duration session_timeout) const;

  // The outcome of the last socket. `cause` is the C client's view, and may be empty.
  void note_session();
  void note_end(std::string cause);

  // Whether all servers have refused a certificate or the login, and the password is unchanged.
  task<bool> is_refused();

  // Ends a call of next() and the relay. join() must be called last.
  void cancel();
  task<void> join();

  const servers& where() const { return where_; }
  // Why the last attempt failed or connection ended. A refusal outranks other causes.
  std::string failure() const;
  // These describe the last connection.
  const server_address& server() const { return where_.hosts[current_]; }
  const std::string& password() const { return password_; }
  const std::string& local_address() const { return local_address_; }
  std::optional<duration> last_server_time() const;  // see relay; nothing without one

 private:
  duration time_for_attempt(duration session_timeout) const;
  task<std::vector<std::string>> resolve(wait_limit limit);
  task<std::shared_ptr<sasl_client>> start_login(wait_limit limit);
  task<unique_fd> connect(std::vector<std::string> addresses, wait_limit limit);
  void fail(const connection_failure& why);
  void stop_relay();

  loop& loop_;
  std::minstd_rand random_;
  servers where_;  // with the hosts shuffled
  std::size_t attempts_ = 0;
  std::size_t current_ = 0;
  std::size_t failures_ = 0;  // since the last session
  std::size_t refusals_in_a_row_ = 0;
  std::string failure_;
  std::string refusal_;
  std::string password_;
  std::string local_address_;
  bool is_cancelled_ = false;
  signal cancelled_;
  std::optional<background_call> login_start_;
  time_point login_started_at_;
  std::shared_ptr<relay> relay_;
  scope relays_;
};

}  // namespace lockmark::zookeeper
