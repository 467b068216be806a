// An agent's line to its coordinator: dials, says hello, and dials again with the same session when
// a connection breaks. Reports are kept until they are acknowledged, so that none is lost or
// counted twice. Sending never waits: threads of its own do.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "agents.pb.h"
#include "harness/base/time/clock.hpp"
#include "harness/engine/agents/host_clock.hpp"
#include "harness/engine/agents/invitation.hpp"

namespace grpc {
class Channel;
class ClientContext;
}  // namespace grpc

namespace lockmark::agents {

class coordinator_line {
 public:
  // `hello` says who the agent is; the session is filled in here. `on_message` is called on
  // another thread whenever take() has something new.
  coordinator_line(const real_clock& clock, std::string address, invitation i, wire::Hello hello,
                   std::function<void()> on_message);
  ~coordinator_line();
  coordinator_line(const coordinator_line&) = delete;
  coordinator_line& operator=(const coordinator_line&) = delete;

  // Exchanges of stamps since the last call, as the coordinator will know them, too; the first
  // 100,000.
  std::vector<exchange> take_exchanges();
  // Messages since the last call, in order.
  std::vector<wire::ToAgent> take();
  // Numbers the report, a wire::Report as bytes, and sends it as soon as possible.
  void send(std::string report);
  // Reports that the coordinator has not acknowledged, in bytes.
  std::size_t kept_bytes() const;
  // Waits until all reports were acknowledged. False: they were not in time.
  bool flush(time_point by);
  // The run that it has, for the hello of a new connection.
  void has_run(std::uint32_t run);

  // A new connection to the coordinator, and the credentials for calls on it.
  std::shared_ptr<grpc::Channel> dial() const;
  void authorize(grpc::ClientContext& call) const;
  wire::Caller caller(std::uint32_t run) const;
  // Tells the coordinator that has this certificate why the agent will not join it. It does not get
  // the token. Blocks for up to two seconds.
  void report_other_invitation(const std::string& certificate) const;

  bool welcomed() const;
  // The coordinator's refusal; empty: none.
  std::string refusal() const;
  // When the coordinator was last heard.
  time_point heard_at() const;

 private:
  struct kept {
    std::uint64_t number = 0;
    std::string report;
  };

  void keep_connected();
  void converse();
  template <class Stream>
  void write_reports(Stream& stream, std::uint64_t after, const bool& over);
  void hear(const wire::ToAgent& message);
  void call_stamps();
  void exchange_stamps();
  void note(const exchange& e);
  bool pause(duration d);

  const real_clock& clock_;
  const std::string address_;
  const std::string name_;
  const invitation invitation_;
  const std::function<void()> on_message_;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  wire::Hello hello_;
  std::vector<wire::ToAgent> heard_;
  std::vector<exchange> exchanges_;
  std::deque<kept> kept_;
  std::size_t kept_bytes_ = 0;
  std::uint64_t numbers_ = 0;
  std::string refusal_;
  time_point heard_at_{};
  bool welcomed_ = false;
  std::stop_source closing_;  // cancels the calls

  std::thread work_;
  std::thread stamps_;
};

}  // namespace lockmark::agents
