// Waiting for keys to be deleted: the watches of one instance's clients, over one stream.
//
// Watches are created one at a time, as the Go client does, so an instance starts at most one per
// round trip. A member uses the watch id that the client proposes. A gRPC proxy assigns its own,
// which is how the first reply on a stream reveals it.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "drivers/etcd/connection/channel.hpp"
#include "drivers/etcd/connection/messages.hpp"

namespace lockmark::etcd {

class watch_board final : channel::talk {
 public:
  // `to` and `count` must outlive this.
  watch_board(loop& l, channel& to, traffic& count) : loop_(l), channel_(to), count_(count) {}

  enum class ending : std::uint8_t {
    deleted,
    deadline,
    lost,         // with the stream, or for want of history: look again
    unconfirmed,  // look again
    refused,      // by the server, and not for an expired token
  };

  // Waits until the key has been deleted at `from` or later. A proxy drops the server's refusal of
  // a watch, so a watch that it has not confirmed within `patience` is given up.
  task<ending> deletion_of(std::string key, revision from, duration patience, time_point deadline);

 private:
  struct watch {
    explicit watch(loop& l) : news(l) {}
    signal news;
    std::string request;
    ending end = ending::deadline;
    std::optional<std::int64_t> server_id;  // while it exists on the server
  };
  enum class id_source : std::uint8_t { unknown, client, server };
  struct stream_state {
    std::int32_t id = 0;  // 0: there is no stream
    id_source ids = id_source::unknown;
    bool failed = false;        // it must be replaced
    std::int64_t creating = 0;  // the watch whose confirmation the queued ones wait for
    time_point creating_since{};
    std::deque<std::int64_t> queued;
    std::unordered_map<std::int64_t, watch*> by_server_id;
  };

  bool on_news(std::string_view message) override;
  void on_over(trouble why) override;
  void on_created(std::int64_t server_id);
  void send_queued();
  void fail_stream(ending how);

  loop& loop_;
  channel& channel_;
  traffic& count_;
  std::unordered_map<std::int64_t, watch*> watches_;  // by proposed id
  std::int64_t last_id_ = 0;
  stream_state stream_;
};

}  // namespace lockmark::etcd
