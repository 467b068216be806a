// The additional contract of a lock client that runs in its own process.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "harness/api/cycle_session.hpp"
#include "harness/api/driver.hpp"

namespace lockmark {

// The contents of an adapter's handshake, read from the description that prepare() returns.
struct declared_client {
  std::string version{};
  std::string label{};
  features has{};
  bool lists_features = false;    // older adapters may declare nothing
  bool has_watchdog = false;      // the library renews the lease by itself
  bool can_cancel = false;        // an acquire or a release in progress can be cancelled
  bool reports_validity = false;  // grant::valid_until comes from the library
  bool has_no_timeout = false;    // the library's acquire waits without a limit
  bool runs_cycles = false;       // see cycle_session
};

inline declared_client declared_in(const description& about) {
  const auto value_of = [&about](std::string_view name) {
    const auto found = std::ranges::find(about, name, &description::value_type::first);
    return found == about.end() ? std::string{} : found->second;
  };
  const std::string listed = value_of("client.features");
  const auto lists = [padded = ", " + listed + ", "](std::string_view name) {
    return padded.find(", " + std::string(name) + ", ") != std::string::npos;
  };
  declared_client client{.version = value_of("client.version"),
                         .label = value_of("client.label"),
                         .lists_features = !listed.empty(),
                         .has_watchdog = lists("watchdog"),
                         .can_cancel = lists("cancel"),
                         .reports_validity = lists("validity"),
                         .has_no_timeout = lists("no timeout"),
                         .runs_cycles = value_of("client.protocol") == "3"};
  for (const auto& [bit, name] : feature_names) {
    if (lists(name)) client.has = client.has | bit;
  }
  return client;
}

// A call without a reply is in doubt from this time on. A client that waits until the deadline
// replies slightly after it.
inline time_point external_reply_limit(const request& r) {
  return std::max(r.answer_by(), r.deadline + std::chrono::milliseconds{700});
}

// A call that is in doubt counts as hung if it has not returned this long after the measurement, or
// after it became overdue if that was later.
inline constexpr duration last_chance_to_reply = std::chrono::seconds{2};

inline constexpr std::string_view no_external_reply = "the lock client did not reply in time";

// The parts of a reply that an outcome does not carry.
struct reply_details {
  bool confirmed = true;   // false: the library does not report whether the caller owned the lock
  bool cancelled = false;  // cancel() ended the call: an acquire is refused, a release is in doubt
  std::string error{};     // the library's exception, without secrets
  bool called_library = true;  // false: the adapter refused by itself, because it had no handle
  std::string trace{};         // of the exception, in lines; only the first time that it is thrown
};

// A grant whose acquire had already ended in doubt.
struct late_grant {
  request of;
  time_point asked;
  grant granted;
};

class external_session : public session {
 public:
  // Sends a signal to the client's process group.
  virtual void send_signal(int number) = 0;

  // Asks the library to abandon this client's acquire or release. An abandoned release keeps its
  // handle and can be repeated. REQUIRES: declared_client::can_cancel.
  virtual void cancel(std::uint32_t client) = 0;

  // If the client's next release or renew has no current handle for its key, it uses the handle
  // that the client released last, provided that this was for the same key and mode.
  virtual void use_old_handle(std::uint32_t client) = 0;

  // Makes every later call wait for the adapter's reply, however late it is.
  virtual void wait_for_late_replies() = 0;

  // Ends the session with an error if acquire or release has only ever thrown an exception.
  virtual void fail_on_early_exceptions() = 0;

  // The clients with a call that is in doubt and has not returned. Planned cycles do not count.
  virtual std::size_t overdue_clients() const = 0;
  // When the latest of those calls became overdue. time_point::min() if there is none.
  virtual time_point overdue_since() const { return time_point::min(); }

  // Null if the adapter needs a request for each call.
  virtual cycle_session* cycles() = 0;

  virtual const reply_details& last_reply(std::uint32_t client) const = 0;

  // The client now holds the key, and its acquires end in doubt until it has released it. Without
  // this callback, the session releases a late grant at once.
  std::function<void(const late_grant&)> on_late_grant;

  // Both are optional and are called on the loop, in the adapter's order: a call whose reply came
  // before the report has already returned.
  // The library reported the loss of one lock, possibly after its release. `key` is request::key.
  std::function<void(std::uint32_t client, std::uint32_t key)> on_lost;
  // The library reported the loss of its session, and so of all its locks.
  std::function<void()> on_session_lost;
};

}  // namespace lockmark
