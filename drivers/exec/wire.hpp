// The line protocol between lockmark and a lock client in a process of its own: text in, values
// out. Described in docs/reference/adapter-protocol.md. Knows no process and no loop.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/api/cycle_session.hpp"
#include "harness/api/driver.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::exec {

// The handshake always starts in version 1, and the adapter's reply may choose a later version.
inline constexpr int protocol_version = 1;
// From this version on, each request names its keys, so the adapter needs no list of them.
inline constexpr int protocol_with_names = 2;
// From this version on, the adapter also runs planned cycles.
inline constexpr int protocol_with_cycles = 3;

// A longer line is no lock client's answer; a client with this much unread input does not read.
inline constexpr std::size_t longest_line = 1024 * 1024;
// The same for a report of cycles.
inline constexpr std::size_t longest_report = 64 * longest_line;

// Rounds up, and never below zero.
std::int64_t whole_ms(duration d);

// The contents of the first message to a client.
struct greeting {
  std::string url;        // of the server, for its libraries, with its password
  config::target server;  // the same, read
  std::string lock;       // "exec/redisson"
  std::string run;
  const std::vector<std::string>& keys;  // for version 1
  std::uint64_t key_count = 0;
  std::string prefix;  // of every key name on the server
  const option_values& options;
  instance who;
  duration within{};  // for the first contact with the server
};

// Every line ends in '\n'.
std::string hello_line(const greeting& g);

enum class operation : std::uint8_t { acquire, renew, release, wipe };
std::string_view name_of(operation op);

// `left` is the time until the request's deadline, `more` its grace. `name` is the key's name for
// version 2, or empty. `old_handle` lets the adapter use a handle that was already released.
std::string call_line(operation op, std::uint64_t id, const request& r, duration left,
                      duration more, const std::string& name = {}, bool old_handle = false);
// A wipe request of version 2, for one batch of keys.
std::string wipe_line(std::uint64_t id, const std::vector<std::string>& names, duration left);
// `id` is that of the acquire or release to cancel.
std::string cancel_line(std::uint64_t id, std::uint32_t client);
std::string close_line();

// The prefix of a run's key names on the server: the same as for lockmark's own locks.
std::string key_prefix(std::string_view scheme, std::string_view run, std::string_view prefix = {});

// The stages of a call, by the client's CLOCK_MONOTONIC, which is this host's and so ours.
struct call_stamps {
  time_point received{};  // the request was read
  time_point began{};     // the library was called
  time_point ended{};     // it returned
  time_point sent{};      // the answer was written

  // What passed in the client's process, its own queue included.
  duration inside() const { return sent - received; }
};

// Of a call that took `whole`, the time outside the client's process. Without stamps nothing is
// known of it, and all counts as the lock's.
duration pipe_of(duration whole, const std::optional<call_stamps>& at);

struct exception_text {
  std::string error{};
  std::string trace{};
};

// A cycle_event as it is on the wire.
struct reported_event {
  cycle_event::type what = cycle_event::type::start;
  std::uint32_t client = 0;
  duration since_epoch{};
  std::uint64_t value = 0;
  outcome<nothing> ending = nothing{};
  exception_text thrown{};
};

// One parsed line from the client.
struct answer {
  enum class kind : std::uint8_t { ready, failed, outcome, alive, lost, report };
  kind what = kind::outcome;
  std::string text{};                   // ready: the client's name and version; otherwise the error
  bool is_ready = true;                 // ready
  int protocol = protocol_version;      // ready
  bool takes_names = false;             // ready: it has chosen protocol_with_names or later
  std::vector<std::string> features{};  // ready
  description about{};                  // ready
  std::string label{};                  // ready
  bool wipes = true;                    // ready
  bool alive = true;                    // alive
  std::uint64_t client = 0;             // lost
  std::uint64_t key = 0;                // lost
  std::optional<std::vector<std::string>> unread_options{};  // ready
  std::optional<std::chrono::milliseconds> fixed_lease{};    // ready: 1 ms to 24 h

  duration until{};  // report: since the epoch of the plan
  std::vector<reported_event> events{};

  std::uint64_t id = 0;  // outcome or report
  std::string trace{};
  std::optional<outcome<grant>> ending{};
  std::optional<std::chrono::milliseconds> valid{};  // granted: remaining lease, from ended
  std::optional<std::uint64_t> reconnects{};         // so far, if the client counts them
  std::optional<call_stamps> at{};
  bool confirmed = true;       // granted: the library checked the owner
  bool cancelled = false;      // refused or in doubt
  bool called_library = true;  // refused
};

// The parsed line; or how it violates the protocol: "its \"id\" is \"x\"; expected ...". Never
// throws, and allocates memory only in proportion to the line.
std::expected<answer, config::problem> read_line(std::string_view line);

// Why these cannot be the stamps of a call that was written at `asked` and whose answer was read at
// `read`; empty if they can.
std::string wrong_with(const call_stamps& at, time_point asked, time_point read);

// Every form in which the server's passwords may appear in a client's output.
std::vector<std::string> secrets_in(const std::string& url, const config::target& server);

// A line for an error sentence: its beginning, on one line, with all but plain text escaped.
std::string quoted_line(std::string_view line);

// A feature's bit by its name, such as "fencing token"; none if there is no such feature.
features feature_named(std::string_view name);

}  // namespace lockmark::exec
