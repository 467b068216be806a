// The connection between `lockmark gate` and the `lockmark run` process of one side.
//
// The gate passes one end as standard input and sets `variable`. A side that can keep its clients
// connected sends `greeting`, and then the path of a run folder after each block. The gate replies
// with the seed of the next block, or closes the channel. A side whose wrapper script replaces
// standard input ignores the channel and exits after one run.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "harness/base/time/clock.hpp"
#include "harness/base/unique_fd.hpp"

namespace lockmark::cli {

class gate_channel {
 public:
  static constexpr const char* variable = "LOCKMARK_GATE_CHANNEL";
  static constexpr std::string_view greeting = "blocks";

  // Returns both ends. Throws std::system_error.
  static std::pair<gate_channel, gate_channel> create();
  // The end that this process inherited from a gate, if any.
  static std::optional<gate_channel> inherited();

  int descriptor() const { return socket_.get(); }
  bool is_open() const { return static_cast<bool>(socket_); }
  void close() { socket_.reset(); }

  // Both close the channel if the other end is gone.
  void send(std::string_view message);
  std::optional<std::string> receive(duration within = {});

 private:
  explicit gate_channel(int descriptor) : socket_(descriptor) {}

  unique_fd socket_;
};

}  // namespace lockmark::cli
