// The record of one attempt at a case: calls, protocol messages and faults, in order.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "harness/api/framing.hpp"
#include "harness/base/async/loop.hpp"
#include "harness/base/fields.hpp"

namespace lockmark::audit {

enum class event_kind : std::uint8_t {
  request,       // to the server, with its reply if that came promptly
  from_server,   // a late reply or a notification
  call,          // a call to the lock library started or returned
  intervention,  // a fault, or a remark by the audit
};

constexpr std::array<std::string_view, 4> enum_names(event_kind /*unused*/) {
  return {"request", "server", "call", "fault"};
}

struct trace_event {
  duration at{};  // since the first event
  std::string who;
  event_kind kind = event_kind::call;
  std::string text;
  std::string reply{};
  std::uint32_t repeats = 1;  // of a polling loop
  std::string request_name{};
  bool is_proof = false;    // a shortened trace must keep it
  bool is_refusal = false;  // of an acquire, which a polling client repeats
  LOCKMARK_FIELDS(saved_as("ms", at), saved_as("client", who), required(kind), text, reply, repeats,
                  saved_as("proof", is_proof))
};

class trace {
 public:
  // `noise` and `secrets` are removed from the text of every event.
  trace(loop& l, std::vector<std::string> noise, std::vector<std::string> secrets);

  void add(const std::string& who, event_kind kind, const std::string& text,
           bool is_refusal = false);
  // Requests for different keys are never merged.
  void add(const std::string& who, std::uint64_t connection, const wire_message& message,
           std::uint32_t key = 0);
  // Adds an event at an earlier time. It is part of the proof, and so are the events just before.
  void add_proof(const std::string& who, event_kind kind, const std::string& text, time_point at);
  // Marks the events of `who` in this time as part of the proof.
  void mark_proof(const std::string& who, time_point from, time_point until);
  void clear();

  // With the rounds of polling loops merged.
  std::vector<trace_event> events() const;

  std::string cleaned(std::string text) const;

 private:
  loop& loop_;
  std::vector<std::string> noise_;
  std::vector<std::string> secrets_;
  std::vector<trace_event> events_;
  std::map<std::string, std::size_t> counts_;  // of requests, by client and name
  // The place in events_ of each unanswered request, by client, connection and exchange.
  std::map<std::tuple<std::string, std::uint64_t, std::uint64_t>, std::size_t> unanswered_;
};

}  // namespace lockmark::audit
