// Takes one run from the first contact with the server to the final clean-up: inspect -> prepare
// -> probe -> open -> warm up -> measure -> cool down -> drain -> count -> close -> wipe.
//
// Decides when phases begin and end. If a phase throws or never returns, the later phases still
// follow: the load ends, the sessions close, the server is wiped, and the measurements count.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "harness/base/stats/random.hpp"
#include "harness/engine/housekeeping/housekeeper.hpp"
#include "harness/engine/housekeeping/limits.hpp"
#include "harness/engine/load/driver_calls.hpp"
#include "harness/engine/load/worker_pool.hpp"
#include "harness/engine/run/collector.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/engine/run/watch.hpp"
#include "harness/job/faults/schedule.hpp"
#include "harness/measure/check/guard_replay.hpp"
#include "harness/measure/host/cpu_meter.hpp"

namespace lockmark::run {

class run_controller {
 public:
  // Called with all measurements when a driver call has not ended but everything else has. Returns
  // only if the call will end after all.
  using stuck_handler = std::function<void(result&, const std::string& sentence)>;

  run_controller(const setup& s, loop& l, worker_pool& workers, window& w, stuck_handler on_stuck,
                 block_hooks blocks = {});

  // Throws the error that kept the window from beginning. A later error is in the result, as `how`
  // and `why`; so are all measurements up to it.
  task<void> conduct(result& r);

 private:
  // A driver that keeps data of the run on a target, and the housekeeper of that target.
  struct run_target {
    run_target(loop& l, driver& its_data, std::string its_url, std::unique_ptr<server_admin> admin)
        : data(its_data), url(std::move(its_url)), keeper(l, std::move(admin)) {}

    // Names the servers instead of their proxies, and adds the job key to a sentence about the
    // second target. An empty sentence stays empty.
    std::string named(const std::string& sentence) const;
    // Why its proxies can no longer be used; empty if they work, or if it has none.
    std::string proxy_trouble() const;
    // Only the lock's server can end a run as lost.
    bool is_lost(const result& r) const { return r.how == ending::server_lost && !is_second; }

    driver& data;
    std::string url;                   // redacted
    housekeeping::housekeeper keeper;  // does nothing for rows on the lock's target
    demand load;
    housekeeping::stand_in_maker stand_in;
    const faults::injector* network = nullptr;
    bool is_external = false;
    bool is_temporary = false;
    bool is_second = false;  // a resource.target that is not the lock's target
    bool began_preparing = false;
    bool may_have_created = false;
  };

  // An adapter may compile a project or start a framework. Its driver has shorter limits for that,
  // and names the cause when they pass.
  static duration time_to_start(bool is_external) {
    return is_external ? std::chrono::minutes{4} : duration{};
  }

  void add_targets();
  housekeeping::housekeeper& lock_keeper() { return targets_.front().keeper; }
  task<description> prepare(run_target& t, result& r);
  void accept_findings(const std::vector<finding>& found, result& r) const;
  task<void> load_rows(run_target& t);
  // Why the run must stop to protect one of its targets; empty if it can continue.
  std::string stop_reason() const;
  task<void> check_clusters(result& r);
  task<void> check_removal(result& r);
  task<bool> blame_split(result& r);
  task<void> clean_up(run_target& t, result& r);
  void report_leftovers(result& r, const std::string& warning);

  template <class Call>
  void pass_on(Call call);
  void start_collecting();
  task<std::exception_ptr> run_block(result& r);
  task<bool> wait_for_next_block(const result& r);
  task<void> rewind(result& r);
  task<void> begin(result& r);
  task<void> prepare_resource(result& r);
  task<void> probe(result& r);
  task<void> measure_floor(result& r);
  task<void> open();
  task<server_counters> read_counters(duration within);
  [[noreturn]] void throw_with_count(const std::exception_ptr& why, duration elapsed) const;
  task<void> warm_up(result& r);
  task<void> measure(result& r);
  void open_window(result& r, time_point start, bool load_is_waiting);
  bool must_stop_warming_up() const;
  bool follow_pacer(const result& r);
  void set_rate(double per_s);
  history_checker::shape checked_shape();
  void see_interval(const interval& whole, std::int64_t at_ns);
  task<void> wait_until(time_point when, phase now, time_point since);
  task<void> end_window(result& r);
  task<void> cool_down(result& r);
  duration longest_attempt() const;
  task<void> drain(result& r);
  void hurry_checker(time_point since);
  task<void> finish_checking();
  void warn_of_unknown_keys(result& r);
  bool give_up_on_clients(result& r);
  task<void> count_on_server(result& r);
  task<cpu_period> watch_idle_servers(duration length);
  task<void> measure_idle_cpu(server_counters at_rest);
  server_cpu find_server_cpu(const result& r) const;
  task<void> ask_lost_server(result& r);
  task<void> ask_server(result& r, time_point deadline);
  task<void> discount_housekeeping(result& r, std::uint64_t rounds);
  task<void> count_stock(result& r);
  task<void> check_progress(result& r);
  task<void> close(result& r);
  task<bool> wait_for_disconnects();
  task<void> complete_counts(result& r);
  task<void> end_workers(result& r);
  task<void> end_the_stuck(result& r);
  task<void> next_tick();
  void run_tick(phase now, time_point since);
  bool enough(time_point now) const;
  bool fault_excuses_silence() const;
  bool server_is_lost() const;
  std::string ways_lost() const;
  std::vector<std::int64_t> proxies_cpu_ns() const;
  std::string own_trouble() const;
  std::string load_failure() const;
  std::string with_server_addresses(std::string text) const;
  bool must_end(result& r) const;
  void mark_faults(result& r) const;
  int interrupts() const { return setup_.interrupts ? setup_.interrupts->load() : 0; }
  double done_fraction(double elapsed_s) const;
  void draw_conclusions(result& r);

  const setup& setup_;
  const config::job& job_;
  loop& loop_;
  worker_pool& pool_;
  window& window_;
  const stuck_handler on_stuck_;
  const block_hooks blocks_;
  driver_calls calls_;
  faults::schedule faults_;
  std::deque<run_target> targets_;  // the lock, and then the rows if they have a driver
  stage_meter stages_;
  std::optional<cpu_meter> cpu_meter_;               // unset if this machine cannot be judged
  std::optional<check::guard_replay> guard_replay_;  // if the pool has no register for the job
  std::unique_ptr<collector> collector_;
  std::unique_ptr<watch> watch_;
  stats::random_source jitter_{0x6a09e667};
  std::string leftovers_;      // the warning, if wiping the run's data failed
  stock_totals stock_before_;  // of earlier blocks
  bool probe_failed_ = false;
  bool data_was_removed_ = false;
  bool pool_started_ = false;
  bool load_began_ = false;
  bool pool_ended_ = true;
  bool is_first_block_ = true;
  int ticks_ = 0;
  time_point tick_at_;
  time_point went_;
  time_point busy_at_;        // of a paced run: when an attempt was last in progress
  time_point planned_until_;  // of a paced run with batches: its last arrival before a pause
  double paced_per_s_ = -1;
  std::string not_passed_on_;  // the reason; empty: everything was
  server_counters server_before_;
  std::uint64_t connections_before_load_ = 0;
  std::uint64_t connections_after_load_ = 0;
  resource_meter resources_;
  idle_cores idle_cores_;
  cpu_evidence server_processes_;     // in the window
  std::uintmax_t logged_before_ = 0;  // bytes in the client's log when the load began
  std::optional<housekeeping::counter_overhead> overhead_;
  std::vector<std::uint64_t>
      commits_before_;  // of an optimistic lock, in the probe and earlier blocks
  struct at_start {
    std::int64_t busy_ns = 0;
    std::int64_t elsewhere_ns = 0;
    std::vector<std::int64_t> proxies_ns{};
    host_sample host{};
    time_point sampled_at{};
    std::int64_t grants = 0;
  } window_began_;
};

// Limit for the server's counts after the load, and for wiping it.
inline constexpr duration cleaning_within = std::chrono::seconds{10};

}  // namespace lockmark::run
