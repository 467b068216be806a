// `connections: shared`: the clients of an instance pipeline their commands over one connection to
// each server, as Lettuce and rueidis do.
//
// Commands that become ready in one turn of the loop are written together. None waits for others.
#pragma once

#include <list>
#include <string>
#include <vector>

#include "drivers/redis/connection/link.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/async/wait_queue.hpp"

namespace lockmark::redis {

// The shared connection to one server.
class multiplexer {
 public:
  multiplexer(loop& l, const target& where, const host_port& at, traffic& count);

  // Connects unless it is connected. Concurrent callers share one attempt and its result.
  task<std::error_code> open(time_point deadline);
  // Closes the connection. Every command without a reply fails with `why`.
  void fail(std::error_code why);
  // REQUIRES: called before the destructor.
  task<void> close();

  link& wire() { return wire_; }

 private:
  friend class lane;

  struct recipient {
    lane* client;
    std::uint64_t epoch;  // the reply is dropped if the lane has been detached since
  };

  void send(lane& from, std::string_view bytes, std::size_t commands);
  void flush();
  void deliver(reply& r);
  task<void> read_replies();
  task<void> write_commands();

  loop* loop_;
  link wire_;
  scope tasks_;
  wait_queue connected_;
  signal writable_;
  bool connecting_ = false;
  bool up_ = false;
  std::uint64_t generation_ = 0;  // the number of connections that have ended
  std::uint64_t replies_ = 0;
  std::error_code error_;
  std::exception_ptr refused_;  // the last login threw this
  std::string queued_;
  std::string sending_;  // the part of a write that the kernel has not taken yet
  std::vector<recipient> recipients_;
  std::size_t served_ = 0;  // recipients of the current read that have their reply
};

// An instance's shared connections to one deployment.
class multiplexers {
 public:
  // `where` and `count` must outlive this.
  multiplexers(loop& l, const target& where, traffic& count)
      : loop_(&l), where_(&where), count_(&count) {}

  multiplexer& to(const host_port& at);
  task<void> close();

 private:
  loop* loop_;
  const target* where_;
  traffic* count_;
  std::list<multiplexer> all_;
};

// One client's use of a multiplexer. A link with a lane forwards its calls here.
class lane {
 public:
  lane(loop& l, multiplexers& shared) : shared_(&shared), arrived_(l) {}

  task<std::error_code> open(host_port at, time_point deadline);
  bool is_open() const { return through_ != nullptr && through_->generation_ == generation_; }
  // Ends the shared connection, because this client has found it unusable.
  void close();
  // Drops this client's outstanding replies and leaves the connection to the other clients.
  void detach();
  void back_off() const;
  time_point last_received() const;

  // REQUIRES: is_open().
  void send(std::string_view bytes, std::size_t commands);
  // Returns false if no reply has arrived yet.
  bool take(reply& into) {
    if (filled_ == 0) return false;
    into.take(inbox_[taken_]);
    if (++taken_ == filled_) filled_ = taken_ = 0;
    return true;
  }
  // Waits for a reply. After a timeout, the lane is detached if the server is still replying to
  // other commands.
  task<received> receive(time_point deadline);
  // Only the wait of receive(), without a coroutine. If no reply has arrived, receive() tells why.
  // REQUIRES: is_open().
  signal::waiter arrival(time_point deadline) {
    arrived_.clear();
    return arrived_.wait_until(deadline);
  }

 private:
  friend class multiplexer;

  multiplexers* shared_;
  multiplexer* last_ = nullptr;     // the most recent one, even if the lane is closed
  multiplexer* through_ = nullptr;  // null while detached
  std::uint64_t generation_ = 0;
  std::uint64_t epoch_ = 0;
  std::uint64_t replies_at_send_ = 0;
  signal arrived_;
  std::vector<reply> inbox_;  // its elements are reused
  std::size_t filled_ = 0;
  std::size_t taken_ = 0;
};

}  // namespace lockmark::redis
