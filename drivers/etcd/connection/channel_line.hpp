// One connection of a channel, from the attempt to its end.
#pragma once

#include <array>
#include <string>
#include <unordered_map>
#include <utility>

#include "drivers/etcd/connection/channel.hpp"
#include "drivers/etcd/connection/grpc_session.hpp"
#include "harness/base/async/transport.hpp"

namespace lockmark::etcd {

struct channel::line final : grpc_session::listener {
  line(channel& c, const host_port& at)
      : owner(c),
        wire(c.loop_, c.where_.secure),
        session(authority_of(at), c.where_.secure != nullptr, *this),
        settled(c.loop_) {}

  void on_message(std::int32_t call, std::string_view message) override {
    owner.on_message(*this, call, message);
  }
  void on_end(std::int32_t call, call_end end) override {
    owner.on_end(*this, call, std::move(end));
  }
  // Closes the socket. Calls in flight end as lost.
  void close();

  channel& owner;
  transport wire;
  grpc_session session;
  std::unordered_map<std::int32_t, exchange*> calls;
  signal settled;            // the server has sent its settings, or the connection is lost
  bool has_replied = false;  // to a call, with success
  bool introduced = false;
  bool owes = false;  // answers to what was received before
  std::string out;    // not yet taken by the kernel
  bool writing = false;
  std::array<char, 8192> room{};
};

}  // namespace lockmark::etcd
