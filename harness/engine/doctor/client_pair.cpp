#include "harness/engine/doctor/client_pair.hpp"

#include <fmt/format.h>

#include <utility>

#include "harness/api/external_session.hpp"

namespace lockmark::doctor {

client_pair::client_pair(loop& l, driver& lock, instance model)
    : loop_(l), driver_(lock), model_(std::move(model)) {}

task<void> client_pair::open(std::uint32_t which, time_point deadline) {
  instance who = model_;
  who.number += which;
  who.id = fmt::format("{}i{}", model_.id, who.number);
  if (which > 0) who.clients = 1;
  who.on_error = [this](std::string_view text) { last_error_ = text; };
  who.on_no_reply = [this] { last_error_ = no_external_reply; };
  sessions_.at(which) = co_await driver_.open(loop_, std::move(who), deadline);
}

task<std::string> client_pair::close() {
  std::string error;
  for (const auto& opened : sessions_) {
    try {
      if (opened) co_await opened->close();
    } catch (const std::exception& e) {
      if (error.empty()) error = e.what();
    }
  }
  co_return error;
}

task<outcome<grant>> client_pair::acquire(session& client, request r) {
  outcome<grant> reply = co_await client.acquire(r);
  while (reply.refused(refusal::busy) && loop_.now() + 2 * retry_interval < r.deadline) {
    co_await loop_.sleep_for(retry_interval);
    reply = co_await client.acquire(r);
  }
  co_return reply;
}

}  // namespace lockmark::doctor
