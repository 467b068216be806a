// The sockets and threads of the fake MySQL and PostgreSQL servers.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "harness/base/unique_fd.hpp"

namespace lockmark::sql {

// How bytes are sent: at once, or in pieces with pauses between; once or for ever.
struct reply {
  std::string bytes;
  std::size_t piece = 0;
  std::chrono::milliseconds pause{};
  bool for_ever = false;
  bool then_hangs_up = false;
};

// Listens on a free loopback port. Throws std::runtime_error if there is none.
struct loopback_listener {
  loopback_listener();

  unique_fd socket;
  std::uint16_t port = 0;
};

class scripted_server {
 public:
  // One client's connection. Each call returns false if the conversation is over.
  class peer {
   public:
    peer(scripted_server& server, unique_fd socket) : server_(server), socket_(std::move(socket)) {}

    bool send(const reply& r) const;
    // Replaces `into` with exactly this many bytes.
    bool read(std::string& into, std::size_t bytes) const;

   private:
    bool send_all(std::string_view bytes) const;

    scripted_server& server_;
    unique_fd socket_;
  };

  // Calls `serve` for each client on a dedicated thread.
  scripted_server(std::string scheme, std::function<void(const peer&)> serve);
  ~scripted_server();
  scripted_server(const scripted_server&) = delete;
  scripted_server& operator=(const scripted_server&) = delete;

  std::uint16_t port() const { return listener_.port; }
  // "SCHEME://somebody:hunter2@127.0.0.1:PORT/lockmark"
  std::string url() const;
  // All bytes that clients have sent so far.
  std::string received() const;

 private:
  // Waits until `fd` is ready. Returns false if the server is stopping.
  bool wait_for(int fd, short events, int limit_ms = -1) const;
  void accept_clients();

  std::string scheme_;
  std::function<void(const peer&)> serve_;
  loopback_listener listener_;
  unique_fd stop_;
  mutable std::mutex mutex_;
  std::string received_;
  std::vector<std::thread> clients_;  // only `acceptor_` adds to it
  std::thread acceptor_;
};

}  // namespace lockmark::sql
