// A job: what to run, as typed values. Reads YAML and --set, checks, prints.
//
// Does not know which locks, workloads or lock options exist: their owners check those names.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/connection_mode.hpp"
#include "harness/base/time/clock.hpp"
#include "harness/job/option.hpp"
#include "harness/job/stages.hpp"
#include "harness/job/values/distribution.hpp"
#include "harness/job/values/key_choice.hpp"
#include "harness/job/values/quantity.hpp"
#include "harness/job/values/retry_policy.hpp"

namespace lockmark::config {

// When the next attempt begins. closed: when the client's last one ended. open: at a constant rate;
// poisson: at random with a mean rate; partly_open: sessions begin at random with a mean rate and
// make load.cycles attempts each.
enum class loop_kind { closed, open, poisson, partly_open };

inline constexpr std::array<std::string_view, 4> loop_names{"closed", "open", "poisson",
                                                            "partly_open"};
template <>
struct text_form<loop_kind> : text_names<loop_kind, loop_names> {
  static constexpr std::string_view what = "closed, open, poisson or partly_open";
};

// The resource that holders of a key read and write, outside the lock's servers.
enum class guard_kind { none, shared_register };

inline constexpr std::array<std::string_view, 2> guard_names{"none", "register"};
template <>
struct text_form<guard_kind> : text_names<guard_kind, guard_names> {
  static constexpr std::string_view what = "none or register";
};

// What a holder goes by. careless: by its work alone, whatever has become of the lock meanwhile.
// careful: it leaves the resource alone once the lease may have ended or the session is known to be
// lost.
enum class holder_kind { careless, careful };

inline constexpr std::array<std::string_view, 2> holder_names{"careless", "careful"};
template <>
struct text_form<holder_kind> : text_names<holder_kind, holder_names> {
  static constexpr std::string_view what = "careless or careful";
};

// The order in which an attempt takes its keys.
enum class key_ordering : std::uint8_t { sorted, random };

inline constexpr std::array<std::string_view, 2> key_ordering_names{"sorted", "random"};
template <>
struct text_form<key_ordering> : text_names<key_ordering, key_ordering_names> {
  static constexpr std::string_view what = "sorted or random";
};

inline constexpr std::array<std::string_view, 3> work_pool_names{"none", "same_pool", "other_pool"};
template <>
struct text_form<work_pool> : text_names<work_pool, work_pool_names> {
  static constexpr std::string_view what = "none, same_pool or other_pool";
};

// Whether holders update a database row, and how. See harness/api/resource.hpp.
enum class write_mode : std::uint8_t { none, locked, early_release, fenced };

inline constexpr std::array<std::string_view, 4> write_mode_names{"none", "locked", "early_release",
                                                                  "fenced"};

template <>
struct text_form<write_mode> : text_names<write_mode, write_mode_names> {
  static constexpr std::string_view what = "none, locked, early_release or fenced";
};

enum class isolation_level : std::uint8_t { server, read_committed, repeatable_read, serializable };

inline constexpr std::array<std::string_view, 4> isolation_level_names{
    "server", "read_committed", "repeatable_read", "serializable"};

template <>
struct text_form<isolation_level> : text_names<isolation_level, isolation_level_names> {
  static constexpr std::string_view what =
      "server, read_committed, repeatable_read or serializable";
};

// Meanings, units, defaults and bounds of the members are in job_keys.cpp. A job{} is all zeros and
// not valid, so begin with default_job().
struct job {
  std::string lock;  // "backend/algorithm"; empty: not chosen yet
  std::string workload;
  std::map<std::string, std::string> options;  // of the lock, keys without "options."

  loop_kind loop{};
  std::uint64_t instances{};
  std::uint64_t clients{};  // of each instance
  bool sizes_clients{};     // not a job key: an open loop may raise `clients` to deliver its rate
  std::uint64_t threads{};  // 0: one per core
  std::optional<config::rate> rate;
  std::uint64_t burst{};   // 0: none
  std::uint64_t cycles{};  // 0: not given
  distribution think;
  std::uint64_t backlog{};
  std::map<std::string, std::string> stages;  // "1.duration", "1.target", ...; see stages_of()
  connection_mode connections;

  std::string trace_file;     // empty: no trace
  std::string trace_columns;  // how to read the file; empty: by the names of its columns
  double trace_speed{};
  duration trace_from{};
  duration trace_to{};      // 0: the end of the trace
  std::string trace_spool;  // not a job key: the path of the converted trace, once it has been read

  std::uint64_t participants{};  // processes that the instances live in; 0: this one

  std::string prefix;  // placed before every name on the server
  // An operation can override the next four and `wait`, so read them from operations_of().
  key_choice keys;
  std::uint64_t keys_per_attempt{};
  key_ordering key_order{};
  distribution hold;
  std::map<std::string, std::string> operations;  // "checkout.weight", "checkout.hold", ...
  work_pool work{};
  holder_kind holder{};
  duration wait{};
  duration lease{};
  bool renew{};
  retry_policy retry;
  std::optional<std::uint64_t> max_retries;  // for each key; unset: until the wait timeout
  std::uint64_t reentrancy{};
  double read_share{};    // of attempts, 0..1; 0: none
  duration rtt{};         // added to each round trip between clients and servers; 0: none
  duration rtt_jitter{};  // up to so much more, drawn anew for each message; 0: none
  duration session_timeout{};
  guard_kind guard{};
  write_mode write{};
  std::string resource_target;  // may contain a password; empty: the default
  std::uint64_t stock{};        // of each key; 0: unlimited
  bool is_control{};
  isolation_level row_isolation{};

  bool probe{};
  duration warmup{};
  std::uint64_t stop_samples{};        // 0: none
  std::uint64_t stop_owner_changes{};  // 0: none
  duration stop_duration{};            // 0: none
  duration stop_at_most{};
  duration command_timeout{};
  duration give_up_after{};
  duration floor{};  // 0: no floor measurement
  std::uint64_t seed{};

  // Faults inflicted during the run on servers, clients and network: "1.do", "1.at", ... without
  // "faults.". Parse them with faults::read_faults.
  std::map<std::string, std::string> faults;

  std::uint64_t clients_in_all() const { return instances * clients; }
  bool arrives_by_rate() const { return loop != loop_kind::closed; }
  bool writes() const { return write != write_mode::none; }
  bool ramps_clients() const { return !arrives_by_rate() && !stages.empty(); }
  // The mean number of clients that take part. It is below clients_in_all() only in such a ramp.
  double active_clients() const;
  // Whether stages, a trace or a burst determine when the measurement starts and ends.
  bool has_timeline() const { return !stages.empty() || !trace_file.empty() || burst > 0; }
  // Whether every hold outlasts the run, so that the other clients can only stand by.
  bool is_standby() const;

  // Over all operations.
  std::uint64_t key_count() const;
  bool has_private_keys() const;
  duration shortest_wait() const;
  duration longest_wait() const;
  // A correct lock stays with a holder for at least this long, whether by lease or by session.
  duration shortest_expiry() const { return lease < session_timeout ? lease : session_timeout; }
  // Whether an attempt may need several keys or a second connection.
  bool has_steps() const;

  bool operator==(const job&) const = default;
};

stage_list stages_of(const job& staged);

// All options at their defaults. Not yet a job that can run: it has no end (stop.*).
job default_job();

// Reads a job, applies the assignments ("KEY=VALUE", as after --set) in order, then checks that its
// options are consistent. An assigned stop.duration lengthens a stop.at_most that is not assigned.
// Throws config_error.
job parse_job(const std::string& yaml, const std::string& file,
              const std::vector<std::string>& assignments = {});
job load_job(const std::string& path, const std::vector<std::string>& assignments = {});

// As the file has it, without a check of the whole. Throws config_error.
job draft_job(const std::string& yaml, const std::string& file);

// The text of a job's file. Throws config_error.
std::string read_job_file(const std::string& path);

// Applies one assignment, "KEY=VALUE", without checking the whole job. Throws config_error.
void apply_set(job& target, std::string_view assignment);

// Why apply_set would refuse this value for a well-formed key; nothing if it would accept it.
std::optional<problem> value_problem(std::string_view key, const std::string& value);

// Throws config_error ("key: sentence") if options contradict each other, as parse_job does.
void check_job(const job& checked);

// An error about one key of a job whose values are each valid on their own.
struct misfit {
  std::string key;  // "faults.1.at"; may be a missing key
  std::string sentence;
};
using fault_problem = misfit;

// `keys`: "1.do", "1.at", ... Nothing if faults::read_faults accepts them. Defined in
// harness/job/faults/plan_reader.cpp.
std::optional<fault_problem> find_fault_problem(const std::map<std::string, std::string>& keys);

// The whole job as YAML, including defaults: parse_job(print_job(j), ...) == j.
std::string print_job(const job& printed);

// For --help: every option with default, allowed values and meaning.
std::string help_text();

}  // namespace lockmark::config
