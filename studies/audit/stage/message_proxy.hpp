// A proxy between one client and its servers that can stop at a chosen request or reply.
//
// It runs on the audit's event loop and listens on 127.0.0.1 only. It delays or drops traffic.
// Only the two functions that fail a stopped request change any, and only read_expiries adds any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/api/framing.hpp"
#include "harness/base/async/loop.hpp"
#include "harness/job/faults/proxy/detour.hpp"

namespace lockmark::audit {

enum class proxy_mode : std::uint8_t {
  pass,
  drop_replies,  // requests pass; the first reply is dropped, and then the mode is `cut`
  silent,        // accepts connections and discards all traffic
  cut,           // resets all connections and refuses new ones
  hold,          // keeps all traffic until the mode changes
};

struct breakpoint {
  std::function<bool(const wire_message& request)> matches{};
  bool at_reply = false;  // stop before the reply instead of before the request
};

struct breakpoint_state {
  bool matched = false;         // the client sent the request
  bool stopped = false;         // the request or its reply is being held back
  bool client_gave_up = false;  // it closed that connection, or sent the request again
};

class message_proxy {
 public:
  // Throws std::runtime_error if a host is unknown or no port is free. Without `framing`, all
  // traffic is background, so the modes and the latency work but breakpoints do not.
  message_proxy(loop& l, const std::vector<host_port>& servers, framer_factory framing = {});
  ~message_proxy();
  message_proxy(const message_proxy&) = delete;
  message_proxy& operator=(const message_proxy&) = delete;
  message_proxy(message_proxy&&) = delete;
  message_proxy& operator=(message_proxy&&) = delete;

  // The proxy's address for each server.
  const faults::detours& addresses() const { return addresses_; }
  // The same for a server by its position, as "127.0.0.1:4242".
  std::string address(std::size_t server = 0) const;
  // The "host:port" of the server behind a connection. REQUIRES: the connection is open.
  std::string server_of(std::uint64_t connection_number) const;

  void set(proxy_mode mode);
  void set(std::size_t server, proxy_mode mode);
  proxy_mode mode_of(std::size_t server) const;

  // Delays all traffic by this time in each direction, in order. It also applies to traffic that is
  // already waiting, so zero delivers that at once.
  void set_latency(duration each_way);

  // Connections that neither the client nor the server has closed, and that were not reset.
  std::size_t open_connections() const;

  // Everything that the client has sent so far, whether or not it was forwarded.
  std::uint64_t bytes_from_client() const { return bytes_from_client_; }

  // The latest timeout that a server has granted through this proxy, for a session or a lease.
  std::optional<duration> session_timeout() const { return session_timeout_; }

  // The remaining time to live of each existing key that the client has recently named on a
  // connection that is still open, or duration::max() if the key does not expire. If servers
  // differ, the longest time counts. Empty if the protocol cannot tell. It asks on the client's
  // connections, unseen by the client and by on_message, and leaves out those that are subscribed
  // or that stay busy until the deadline. The proxy must outlive the task.
  task<std::map<std::string, duration>> read_expiries(time_point deadline);

  // Only one direction of one connection stops. Other connections are not affected.
  void stop_at(breakpoint where);
  const breakpoint_state& state() const { return state_; }
  // Both remove the breakpoint. The first delivers what was held back, and the second drops it and
  // resets the connection.
  void resume();
  void reset_stopped_connection();
  // Like reset_stopped_connection, but the client reads the end of the stream and gets no reset.
  // Anything that it still sends is discarded.
  void close_stopped_connection();
  // Removes the breakpoint and gives the client a transient error as the reply to the stopped
  // request, which is not executed. The reply arrives later, in order, and the connection stays
  // usable. Returns false and changes nothing if the proxy is not stopped before a request, or if
  // that request cannot fail (see framer::fail). `error` is an index into framer::errors.
  bool fail_stopped_request(std::size_t error = 0);
  // The same with the reply of framer::miss_cache.
  bool miss_cache_for_stopped_request();

  // Called once for each message that is not background, before on_message and breakpoints see it.
  std::function<void(wire_message&)> annotate;
  // Called for a request when it is forwarded or stopped, and for other messages when they arrive.
  std::function<void(std::uint64_t connection, const wire_message&)> on_message;

 private:
  struct door;
  struct direction;
  struct connection;

  void accept_all(door& at);
  void change_mode(door& at, proxy_mode mode);
  void carry(connection& c);
  bool receive(connection& c, direction& way);
  bool forward(connection& c, direction& way);
  bool is_due(connection& c, time_point arrival);
  bool stops_at(connection& c, const wire_message& message);
  bool collect_expiries(std::uint64_t number, bool& has_asked, key_expiries& found);
  void drain(connection& c);
  void drop(std::uint64_t number);
  bool replace_stopped_request(const std::function<std::optional<std::string>(framer&)>& with);

  loop& loop_;
  framer_factory framing_;
  faults::detours addresses_;
  std::vector<std::unique_ptr<door>> doors_;
  std::map<std::uint64_t, std::unique_ptr<connection>> connections_;
  // Closed by the proxy, but not yet by the client. These have no socket to the server.
  std::map<std::uint64_t, std::unique_ptr<connection>> closing_;
  std::uint64_t last_connection_ = 0;
  std::uint64_t bytes_from_client_ = 0;
  duration latency_{};
  std::optional<duration> session_timeout_;
  bool cuts_all_ = false;  // drop_replies was set for all servers together

  breakpoint breakpoint_;
  breakpoint_state state_;
  std::uint64_t stopped_connection_ = 0;
  wire_message stopped_request_;
};

}  // namespace lockmark::audit
