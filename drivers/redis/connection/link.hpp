// One connection to one Redis server, logged in: bytes out, replies in. Knows neither locks nor
// other servers.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>

#include "drivers/redis/connection/target.hpp"
#include "drivers/redis/protocol/resp.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/async/transport.hpp"
#include "harness/base/backoff.hpp"

namespace lockmark::redis {

class lane;
class multiplexers;

class link {
 public:
  // Decides the login, and whether a database is chosen.
  enum class server : std::uint8_t { redis, sentinel };

  // `where` and `count` must outlive this.
  link(loop& l, const target& where, traffic& count, server what = server::redis);
  ~link();

  // From now on, commands go through these shared connections, which must outlive this link.
  void share(multiplexers& shared);

  // Null unless the link is shared.
  lane* shared() const { return lane_.get(); }

  // The server to connect to; initially the target's first host.
  void aim_at(const host_port& h) {
    at_ = h;
    address_ = to_string(h);
  }
  const host_port& at() const { return at_; }
  // The same as "HOST:PORT".
  const std::string& address() const { return address_; }

  // Connects, logs in and chooses the database. Throws no_server when the server refuses the login.
  task<std::error_code> open(time_point deadline);
  bool is_open() const;
  void close();
  // True from a failure until the link is open again.
  bool is_troubled() const { return troubled_; }
  // Delays the next open() of a single server. Sentinel and Cluster pace their own searches.
  void back_off();

  // When the last bytes arrived.
  time_point last_received() const { return last_received_; }
  // Whether the server or a proxy may have closed the connection for being idle.
  bool is_idle(time_point now) const;
  // Closes the link if the peer has closed it. Sends nothing and does not wait for the peer.
  task<void> close_if_stale();

  // Writes `commands` commands. An error closes the link: protocol_error for an answer that is not
  // RESP2, message_size for one beyond reply_limits.
  task<std::error_code> write(std::string_view bytes, std::size_t commands, time_point deadline);
  task<std::error_code> read(reply& into, time_point deadline);
  // Both, for one command.
  task<std::error_code> ask(std::string_view bytes, reply& into, time_point deadline);

  // The parts of the same, for callers that count coroutines. begin_write returns how many bytes
  // the kernel took at once; finish_write writes the rest.
  std::size_t begin_write(std::string_view bytes, std::size_t commands, std::error_code& error);
  task<std::error_code> finish_write(std::string_view rest, time_point deadline);
  // begin_write; a rest is an error.
  std::error_code write_now(std::string_view bytes, std::size_t commands);
  // True: `into` is the next reply. False: an error, or more must be received.
  bool parse(reply& into, std::error_code& error);
  task<received> receive(time_point deadline);
  // Bytes that arrive after the deadline may complete the current reply, and nothing more.
  void feed(const received& got, time_point deadline, std::error_code& error);

  // Replies that are due and not read yet. close() forgets them.
  std::size_t& owed() { return owed_; }
  std::size_t owed() const { return owed_; }

  const target& where() const { return where_; }

 private:
  static constexpr duration shortest_idle_timeout = std::chrono::milliseconds{100};

  task<std::error_code> open_with_current_password(time_point deadline);
  task<std::error_code> connect_and_log_in(const std::string& password, time_point deadline);
  task<std::error_code> log_in(const std::string& password, bool reconnecting, time_point deadline);
  std::size_t append_login(std::string& out, const std::string& password) const;

  loop& loop_;
  transport stream_;
  std::unique_ptr<lane> lane_;  // instead of stream_
  const target& where_;
  traffic& count_;
  host_port at_;
  std::string address_ = to_string(at_);
  reply_parser parser_;
  std::array<char, 2048> room_;
  std::size_t owed_ = 0;
  time_point last_received_{};
  backoff backoff_;
  time_point retry_at_{};
  std::error_code open_error_;  // of the last connection attempt
  server what_;
  bool was_open_ = false;
  bool overdue_ = false;  // the last bytes arrived after their deadline
  bool troubled_ = false;
};

// "redis://h:6379 did not answer in time".
std::string sentence(const target& where, std::error_code error);
// The same without its subject.
std::string predicate(std::error_code error);

// Whether the server is none of Redis, rather than one that cannot be reached now.
bool is_no_redis(std::error_code error);

// From open(): the server refused the login, but a rotated password may still arrive.
std::error_code outdated_password();

}  // namespace lockmark::redis
