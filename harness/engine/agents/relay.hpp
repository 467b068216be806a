// Carries many socket connections over one stream of messages. The agent's relay accepts
// connections, and the coordinator's relay connects to the endpoints of the run.
//
// Frames name an endpoint only by its position in the run's list, so an agent cannot make the
// coordinator connect anywhere else.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "agents.pb.h"
#include "harness/base/unique_fd.hpp"
#include "harness/engine/agents/run_inputs.hpp"
#include "harness/job/faults/proxy/sockets.hpp"

namespace lockmark::agents {

class relay {
 public:
  // Throws std::runtime_error if there are no descriptors left.
  relay();

  // Agent side: stands in for the next endpoint, and returns the address for clients. It listens
  // on 127.0.0.1 and serves only this user. A Unix socket is created in `folder`, which must be
  // private. Throws std::runtime_error. REQUIRES: serve() has not begun.
  host_port listen_for(const endpoint& remote, bool prefers_same_port,
                       const std::filesystem::path& folder);
  // Coordinator side: adds the next endpoint. REQUIRES: serve() has not begun.
  void allow(const endpoint& local);

  // Reads the sockets and passes frames to `send`, until stop() or until `send` returns false. The
  // connections stay open until the relay is destroyed.
  void serve(const std::function<bool(const wire::Frames&)>& send);

  // These three can be called on any thread, and never wait for a socket.
  void receive(const wire::Frames& frames);
  void stop();
  // Why either relay dropped a connection that both ends wanted to keep. Empty if none did.
  std::string trouble() const;

 private:
  struct listener {
    unique_fd socket;
    bool is_tcp = false;
  };
  struct connection {
    unique_fd socket;
    std::string unsent;
    std::vector<faults::address> untried;  // addresses to try if connecting fails
    std::uint32_t watched = 0;
    bool connecting = false;
    bool read_ended = false;
    bool peer_ended = false;  // the socket is shut down as soon as `unsent` is empty
  };

  void handle(std::uint64_t tag, std::uint32_t events);
  void accept_from(std::uint32_t index);
  void open(const wire::Frame& frame);
  bool connect_next(std::uint64_t id, connection& c);
  bool advance(std::uint64_t id, connection& c, std::uint32_t events);
  bool read_from(std::uint64_t id, connection& c);
  bool flush(std::uint64_t id, connection& c);
  void watch(int operation, int socket, std::uint64_t tag, std::uint32_t events);
  void drop(std::uint64_t id);
  void settle(std::uint64_t id, const connection& c, bool is_alive);
  wire::Frame& add_frame(std::uint64_t id, wire::Frame::Kind kind);
  void note_trouble(const std::string& why);
  void wake();

  unique_fd poller_;
  unique_fd wakeup_;
  std::vector<listener> listeners_;
  std::vector<std::vector<faults::address>> destinations_;

  mutable std::mutex mutex_;
  std::unordered_map<std::uint64_t, connection> connections_;
  std::uint64_t last_id_ = 0;
  wire::Frames outgoing_;
  std::string buffer_;
  std::string trouble_;
  bool stopped_ = false;
};

}  // namespace lockmark::agents
