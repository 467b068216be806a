// One run on the servers: its keys, its drivers, and the sessions that the cases borrow.
//
// A built-in lock gets a new session for every party. External clients are slow to start, so their
// processes are reused. A party that suffers faults has a process to itself, and the other parties
// of several cases share one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/async/scope.hpp"
#include "harness/base/async/wait_queue.hpp"
#include "studies/audit/stage/key_hashes.hpp"
#include "studies/audit/stage/message_proxy.hpp"
#include "studies/audit/stage/subject.hpp"

namespace lockmark::audit {

inline constexpr std::uint32_t clients_per_session = 4;
inline constexpr std::uint32_t clients_per_large_session = 8;
// The time allowed for a few round trips on a busy machine.
inline constexpr duration patience = std::chrono::seconds{15};

struct session_profile {
  const lock_kind* kind = nullptr;
  duration lease{};
  duration session_timeout{};
  bool is_shared = false;  // between cases
  bool is_victim = false;
  bool is_large = false;

  bool operator==(const session_profile&) const = default;
};

// An open session behind a proxy of its own.
struct actor {
  session_profile profile;
  std::unique_ptr<message_proxy> proxy;  // null for a lock in this process
  std::unique_ptr<driver> through_proxy;
  std::unique_ptr<session> open;
  external_session* external = nullptr;
  std::vector<bool> taken;  // by client, for a shared actor; otherwise only the first is used
  std::uint32_t calls_in_progress = 0;
  std::uint32_t renewals_in_progress = 0;
  std::multiset<std::uint32_t> acquiring{};  // the run's keys of the acquires among them
  std::uint32_t loans = 0;
  bool is_spoiled = false;    // it must not be used again
  bool is_disturbed = false;  // it has been the victim in a case
  bool had_fault = false;     // such a case has injected a fault
  // By client, as in `taken`.
  std::map<std::uint32_t, std::function<void(std::uint64_t, const wire_message&)>> observers;
  // The same for losses. They get no client if the whole session was lost.
  std::map<std::uint32_t, std::function<void(std::optional<std::uint32_t>, std::uint32_t key)>>
      loss_observers;
  std::string last_case{};
};

struct borrowed_client {
  std::shared_ptr<actor> in;
  std::uint32_t client = 0;
};

class bench {
 public:
  // `lanes` is the number of cases that run at the same time.
  bench(loop& l, subject s, std::uint32_t keys, std::uint32_t lanes);

  // Throws no_server and usage_error, as the driver does.
  task<void> prepare();
  // Returns the data that is left on the server, if the subject can list it.
  task<std::vector<std::string>> wipe();
  // Ends every session and call. Must be awaited before the bench is destroyed.
  task<void> close_sessions();

  loop& l() const { return loop_; }
  const subject& about() const { return about_; }
  const names& run_names() const { return names_; }
  const description& server() const { return server_; }
  scope& background() { return background_; }

  // For calibration, before the cases start.
  subject& calibrated() { return about_; }
  key_hashes& hashes() { return hashes_; }
  void set_lanes(std::uint32_t lanes) { lanes_ = lanes; }
  // On a shared server, recordings and replays also wait for a free lane. Every call of
  // enter_lane() must be followed by one of leave_lane().
  void enforce_lanes() { enforces_lanes_ = true; }
  task<void> enter_lane();
  void leave_lane();
  // The shortest time that a session took to open.
  duration fastest_start() const { return fastest_start_; }

  // A watchdog that outlives its hold piles up in a process until the machine stalls. After this
  // call, each process is replaced after a few cases.
  void limit_reuse() { limits_reuse_ = true; }
  bool limits_reuse() const { return limits_reuse_; }

  // For a process that has ended without any fault. If the client has never worked, that is an
  // error in the adapter, and ends the audit.
  void note_crash(const std::string& error);
  // Ends the audit with this error, because the adapter is unusable. The first counts.
  void abort(const std::string& error) {
    if (error_.empty()) error_ = error;
  }
  const std::string& error() const { return error_; }

  // Remarks for the report. Each is kept once.
  void remark(const std::string& text);
  const std::vector<std::string>& remarks() const { return remarks_; }
  // Returns how many client processes have stopped working after a case, including this one.
  std::uint32_t count_replacement() { return ++replacements_; }

  // Findings by cause, for conclusive errors in calls that belong to no case, such as a warm-up.
  std::map<std::string, std::string> stray_errors;

  // Keys are handed out in turn, so that no two attempts meet.
  std::uint32_t next_keys(std::uint32_t count);

  // A prepared driver without a proxy.
  driver& direct(const lock_kind& kind);
  std::unique_ptr<driver> make_driver(const lock_kind& kind, const std::string& url) const;
  std::unique_ptr<message_proxy> make_proxy() const;
  std::string url_through(const message_proxy& proxy) const;

  // `avoid` lists the actors of the case's other parties.
  task<borrowed_client> borrow(session_profile profile, std::uint32_t clients,
                               std::vector<const actor*> avoid);
  task<void> give_back(borrowed_client used, bool is_reusable);
  task<void> close(std::shared_ptr<actor> which);

  // Whether the audit was interrupted. Running cases then end without a verdict.
  std::function<bool()> is_stopping = [] { return false; };

 private:
  borrowed_client find_idle(const session_profile& profile, const std::vector<const actor*>& avoid);
  task<std::shared_ptr<actor>> open(session_profile profile, std::uint32_t clients);
  bool is_worn(const actor& which) const;
  void retire(std::shared_ptr<actor> which);

  loop& loop_;
  subject about_;
  std::uint32_t keys_;
  std::uint32_t lanes_;
  names names_;
  description server_;
  key_hashes hashes_;
  std::unique_ptr<driver> direct_;
  std::unique_ptr<driver> other_half_;
  std::vector<std::shared_ptr<actor>> pool_;
  scope background_;
  std::vector<std::string> remarks_;
  std::uint32_t replacements_ = 0;
  std::string error_;
  duration fastest_start_ = duration::max();
  std::uint32_t next_key_ = 0;
  std::uint32_t opened_ = 0;
  std::uint32_t opening_ = 0;
  bool is_opening_shared_ = false;
  bool limits_reuse_ = false;
  bool enforces_lanes_ = false;
  std::uint32_t busy_lanes_ = 0;
  wait_queue may_open_;
  wait_queue has_free_lane_;
};

}  // namespace lockmark::audit
