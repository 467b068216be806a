// The record of one attempt at a case: calls, protocol messages and faults, in order.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "harness/async/loop.hpp"
#include "harness/framing.hpp"

namespace lockmark::audit {

enum class event_kind : std::uint8_t {
  request,       // to the server, with its reply if that came promptly
  from_server,   // a late reply or a notification
  call,          // a call to the lock library started or returned
  intervention,  // a fault, or a remark by the audit
};

struct trace_event {
  duration at{};  // since the first event
  std::string who;
  event_kind kind = event_kind::call;
  std::string text;
  std::string reply{};
  std::uint32_t repeats = 1;  // of a polling loop
  std::string request_name{};
  bool is_proof = false;  // a shortened trace must keep it
};

class trace {
 public:
  // `noise` and `secrets` are removed from the text of every event.
  trace(loop& l, std::vector<std::string> noise, std::vector<std::string> secrets);

  void add(const std::string& who, event_kind kind, const std::string& text);
  void add(const std::string& who, std::uint64_t connection, const wire_message& message);
  void clear();
  // Events are dropped while the trace is muted.
  void mute(bool is_muted) { is_muted_ = is_muted; }

  // With the rounds of polling loops merged.
  std::vector<trace_event> events() const;

 private:
  std::string cleaned(std::string text) const;

  loop& loop_;
  std::vector<std::string> noise_;
  std::vector<std::string> secrets_;
  bool is_muted_ = false;
  std::vector<trace_event> events_;
  // The place in events_ of each unanswered request, by client, connection and exchange.
  std::map<std::tuple<std::string, std::uint64_t, std::uint64_t>, std::size_t> unanswered_;
};

}  // namespace lockmark::audit
