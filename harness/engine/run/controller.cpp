#include "harness/engine/run/controller.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/analysis/diagnosis/unserved_findings.hpp"
#include "harness/api/external_session.hpp"
#include "harness/base/stats/stationarity.hpp"
#include "harness/engine/housekeeping/survey.hpp"
#include "harness/engine/load/batching.hpp"
#include "harness/engine/run/demand.hpp"
#include "harness/job/faults/injector.hpp"
#include "harness/job/operations.hpp"
#include "harness/job/trace/key_census.hpp"
#include "harness/measure/logged_errors.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

constexpr duration tick_length = 10ms;
constexpr duration punctual = 500us;
constexpr duration checking_after_interrupt = 1s;
constexpr int ticks_per_collection = 4;
constexpr int ticks_per_progress = 20;
constexpr int ticks_per_warmup_sample = 10;
// Warm-up that does not settle is cut off here, as a multiple of the requested length.
constexpr int longest_warmup = 3;
// The throughput must be level for as long as the requested warm-up, up to this time.
constexpr duration longest_level_time = 15s;

std::vector<std::uint32_t> hottest_keys(const trace::summary& replayed, const config::job& job) {
  std::vector<std::uint32_t> keys;
  keys.reserve(replayed.hottest.size());
  for (const trace::hot_key& key : replayed.hottest) {
    keys.push_back(trace::fold_key(key.number, job.keys.keys));
  }
  return keys;
}

// The time of a takeover depends on when the holder last renewed. So that runs with different seeds
// cover the whole renewal period, the seed moves a standby job's faults earlier by a part of it.
std::vector<faults::fault_plan> timed_faults(const config::job& job) {
  std::vector<faults::fault_plan> plans = faults::read_faults(job.faults);
  if (!job.is_standby() || plans.empty()) return plans;
  // Multiples of the square root of 2, modulo 1, are evenly spread. The default seed gives 0.
  const double part = std::ldexp(static_cast<double>((job.seed - 1) * 0x6A09E667F3BCC909U), -64);
  const duration first = std::ranges::min(plans, {}, &faults::fault_plan::at).at;
  const duration period = std::min(job.lease / 3, first * 3 / 4);
  for (auto& plan : plans) plan.at -= std::chrono::duration_cast<duration>(part * period);
  return plans;
}

// Ends a burst whose last attempts will never be reported, as after the death of a participant.
class burst_watch {
 public:
  burst_watch(const config::job& job, time_point start) : progress_at_(start) {
    if (job.burst == 0) return;
    const demand load = demand_of(job);
    const auto between_arrivals = std::chrono::duration_cast<duration>(
        std::chrono::duration<double>(job.rate ? 20 / job.rate->per_second() : 0));
    patience_ = 2 * (load.wait + load.longest_hold + job.command_timeout) + job.give_up_after +
                between_arrivals;
    patience_when_idle_ = job.faults.empty() ? patience_ : 2s + between_arrivals;
  }

  bool has_stalled(time_point now, const collector& seen) {
    const std::int64_t finished = seen.sum(&gauges::counted);
    if (std::exchange(finished_, finished) != finished) progress_at_ = now;
    const bool is_idle = finished > 0 && seen.sum(&gauges::in_flight) == 0;
    return now - progress_at_ > (is_idle ? patience_when_idle_ : patience_);
  }

 private:
  duration patience_ = duration::max();
  duration patience_when_idle_ = duration::max();
  time_point progress_at_;
  std::int64_t finished_ = 0;
};

std::optional<cpu_meter> cpu_meter_for(const setup& s, const worker_pool& workers) {
  if (!s.servers) return std::nullopt;
  const bool has_agents = workers.cores() > 0;
  auto roots = find_run_roots("/proc", getpid(), *s.servers, has_agents);
  if (!roots) return std::nullopt;
  return cpu_meter("/proc", std::move(*roots), allowed_cores(), s.server_cpu.processes);
}

}  // namespace

run_controller::run_controller(const setup& s, loop& l, worker_pool& workers, window& w,
                               stuck_handler on_stuck, block_hooks blocks)
    : setup_(s),
      job_(s.job),
      loop_(l),
      pool_(workers),
      window_(w),
      on_stuck_(std::move(on_stuck)),
      blocks_(std::move(blocks)),
      calls_(l, std::string(s.lock.name), s.stuck_after),
      faults_(l, timed_faults(s.job), s.injector),
      stages_(config::stages_of(s.job).stages, s.job.shortest_wait()),
      cpu_meter_(cpu_meter_for(s, workers)) {
  add_targets();
  start_collecting();
}

void run_controller::start_collecting() {
  window_.sample.limit.store(check::no_key_limit);
  if (setup_.trace) window_.sample.list(hottest_keys(*setup_.trace, job_));
  collector::event_sink events;
  if (job_.guard != config::guard_kind::none && pool_.guard() == nullptr) {
    guard_replay_.emplace(job_.clients_in_all(), setup_.lock.has.has(feature::fencing_token),
                          pool_.clocks(), config::most_keys_per_attempt(job_));
  }
  if (setup_.on_event || guard_replay_) {
    events = [this](const check::event& e) {
      if (guard_replay_) guard_replay_->see(e);
      if (setup_.on_event) pass_on([&] { setup_.on_event(e); });
    };
  }
  collector_ = std::make_unique<collector>(
      pool_, checked_shape(), window_,
      [this](const interval& i, std::int64_t at_ns) { see_interval(i, at_ns); }, std::move(events),
      reading_limits{.now = [this] { return loop_.now(); },
                     .backlog_events = setup_.backlog_events});
  watch_ = std::make_unique<watch>(setup_, loop_, *collector_, faults_, calls_);
}

task<void> run_controller::conduct(result& r) {
  std::exception_ptr failure = co_await run_block(r);
  while (!failure && !probe_failed_ && blocks_.finish) {
    const bool again = co_await wait_for_next_block(r);
    if (!again) break;
    failure = co_await run_block(r);
  }
  co_await close(r);
  co_await end_the_stuck(r);
  if (data_was_removed_ && r.how == ending::failed && own_trouble().empty()) {
    // The clients failed because their table was gone, for which the run is already invalid.
    if (!r.leftovers.empty()) r.preflight.push_back(leftovers_);
    r.how = ending::complete;
    r.why.clear();
    r.leftovers.clear();
  }
  if (failure && window_.start_ns.load() == window::never) {
    housekeeping::rethrow_with(failure, leftovers_);
  }
}

task<std::exception_ptr> run_controller::run_block(result& r) {
  std::exception_ptr failure;
  bool is_other_code = false;
  try {
    if (is_first_block_) {
      co_await begin(r);
      if (probe_failed_) co_return nullptr;
    } else {
      co_await rewind(r);
    }
    co_await warm_up(r);
    co_await measure(r);
  } catch (const std::exception& e) {
    failure = std::current_exception();
    is_other_code = dynamic_cast<const other_code_error*>(&e) != nullptr;
    r.how = ending::failed;
    r.why = e.what();
  }
  if (load_began_) co_await drain(r);
  if (r.how == ending::failed) {
    const bool is_split = co_await blame_split(r);
    if (is_split && failure) {
      failure = is_other_code ? std::make_exception_ptr(other_code_error(r.why))
                              : std::make_exception_ptr(usage_error(r.why));
    }
  }
  if (window_.start_ns.load() != window::never) {
    co_await count_on_server(r);
    if (setup_.server_cpu.idle != nullptr) r.server_cpu = find_server_cpu(r);
    if (job_.writes()) co_await count_stock(r);
    draw_conclusions(r);
    co_await check_removal(r);
    co_await check_clusters(r);
    co_await check_progress(r);
    const features expiry = setup_.external.value_or(external_client{}).assumed_expiry;
    judge_unserved(r, progress_rules(r, setup_.lock, expiry));
  }
  co_return failure;
}

// Writing results can fail (a full disk); measuring goes on.
template <class Call>
void run_controller::pass_on(Call call) {
  if (!not_passed_on_.empty()) return;
  try {
    call();
  } catch (const std::exception& e) {
    not_passed_on_ = e.what();
  }
}

history_checker::shape run_controller::checked_shape() {
  history_checker::shape shape = shape_of({setup_.lock, job_, setup_.holders, pool_.clocks()});
  shape.hides_retries = setup_.external.has_value();
  if (setup_.keys.is_large()) shape.dirty = &setup_.keys.dirty();
  if (job_.stages.empty() && setup_.pacer == nullptr) return shape;
  shape.on_attempt = [this](const finished_attempt& attempt) {
    const bool awaits_write = attempt.granted && job_.writes() && setup_.pacer == nullptr;
    if (!awaits_write) stages_.see(attempt);
    if (setup_.pacer != nullptr) setup_.pacer->see(attempt);
  };
  return shape;
}

void run_controller::see_interval(const interval& whole, std::int64_t at_ns) {
  stages_.count_dropped(duration{at_ns + (whole.end_ns - whole.start_ns) / 2},
                        whole.counts[counter::dropped]);
  for (const finished_write& w : whole.writes.finished) stages_.see(w.whole, w.is_commit);
  watch_->note_writes(whole.writes.endings);
  if (setup_.pacer != nullptr) setup_.pacer->see(whole, at_ns);
  if (setup_.on_interval) pass_on([&] { setup_.on_interval(whole, at_ns); });
}

void run_controller::run_tick(phase now, time_point since) {
  ++ticks_;
  if (ticks_ % ticks_per_collection == 0 || collector_->is_behind()) {
    collector_->collect();
  } else {
    pool_.fetch();  // the buffers of participants are small
  }
  if (ticks_ % ticks_per_progress != 0) return;
  const double elapsed_s = to_seconds(loop_.now() - since);
  watch_->look(now, elapsed_s, now == phase::measuring ? done_fraction(elapsed_s) : 0);
}

// Ticks come at random intervals: otherwise arrivals at a constant rate would always be sampled at
// the same phase.
task<void> run_controller::next_tick() {
  const duration random{static_cast<std::int64_t>(jitter_.below(tick_length.count()))};
  tick_at_ = std::max(tick_at_ + tick_length / 2 + random, loop_.now());
  co_await loop_.sleep_until(tick_at_);
}

bool run_controller::must_stop_warming_up() const {
  return interrupts() > 0 || server_is_lost() || !load_failure().empty() || !stop_reason().empty();
}

// At least as long as requested, and then until the throughput has settled. Stages, traces, bursts
// and standby jobs have a fixed timeline, so their window is announced before the load starts. The
// same goes for a job without a warm-up, whose first attempts would otherwise precede its window.
task<void> run_controller::warm_up(result& r) {
  load_began_ = true;
  went_ = loop_.now() + pool_.notice();
  resources_.load_begins(server_before_);
  logged_before_ = size_of_log(setup_.client_log);
  watch_->begin(went_, server_before_, resources_);
  lock_keeper().restart_round_count();
  if (setup_.pacer != nullptr) set_rate(setup_.pacer->warmup_rate());
  const bool starts_at_once = job_.warmup == duration{} && setup_.pacer == nullptr;
  const bool is_fixed =
      (job_.has_timeline() || job_.is_standby() || starts_at_once) && setup_.pacer == nullptr;
  if (is_fixed) open_window(r, went_ + job_.warmup, !starts_at_once);
  if (starts_at_once) went_ = from_ns(window_.start_ns.load());
  pool_.go(went_);
  const auto window = std::max(stats::shortest_warmup_window,
                               static_cast<std::size_t>(std::min(job_.warmup, longest_level_time) /
                                                        (ticks_per_warmup_sample * tick_length)));
  const bool waits_to_settle = !is_fixed && setup_.pacer == nullptr && !blocks_.finish;
  bool settled = !waits_to_settle;
  std::vector<double> rates;
  std::int64_t before = 0;
  time_point sampled_at = went_;
  while (!must_stop_warming_up()) {
    const duration elapsed = loop_.now() - went_;
    if (elapsed >= job_.warmup && (settled || elapsed >= longest_warmup * job_.warmup)) break;
    co_await next_tick();
    run_tick(phase::warming_up, went_);
    const time_point now = loop_.now();
    if (!waits_to_settle || ticks_ % ticks_per_warmup_sample != 0 || now <= sampled_at) continue;
    const std::int64_t granted = collector_->sum(&gauges::granted);
    rates.push_back(static_cast<double>(granted - before) / to_seconds(now - sampled_at));
    before = granted;
    sampled_at = now;
    settled = stats::warmup_ended(rates, window);
  }
  r.warmup_s = std::max(0.0, to_seconds(loop_.now() - went_));
}

// A moment that was announced to members elsewhere.
task<void> run_controller::wait_until(time_point when, phase now, time_point since) {
  while (loop_.now() < when) {
    co_await next_tick();
    run_tick(now, since);
  }
}

void run_controller::set_rate(double per_s) {
  window_.speed.store(per_s / offered_per_s(job_));
  pool_.announce();
}

// Returns false once the pacer has ended the measurement. Batches are planned ahead and recorded
// late, so the pacer then decides for a later time, and a pause begins only once it is recorded.
bool run_controller::follow_pacer(const result& r) {
  if (setup_.pacer == nullptr) return true;
  const duration lead = runs_in_batches(job_, r.server_is) ? planning_lead : duration{};
  const duration now = loop_.now() + lead - from_ns(window_.start_ns.load());
  if (paced_per_s_ > 0 && lead > duration{}) planned_until_ = loop_.now() + lead;
  const bool busy = collector_->sum(&gauges::in_flight) != 0 ||
                    collector_->reported_until_ns() < to_ns(planned_until_);
  if (busy || paced_per_s_ > 0) busy_at_ = loop_.now();
  setup_.pacer->see_decided(collector_->decided_ns() - window_.start_ns.load());
  const auto per_s =
      setup_.pacer->rate(now.count(), !busy && collector_->is_up_to_date(to_ns(busy_at_)));
  if (per_s && *per_s != paced_per_s_) {
    paced_per_s_ = *per_s;
    stages_.change_rate(now, *per_s);
    set_rate(*per_s);
  }
  return per_s.has_value();
}

void run_controller::open_window(result& r, time_point start, bool load_is_waiting) {
  r.started_wall_ns = wall_time_ns() + (start - loop_.now()).count();
  // Throws where the disk is full: nothing may be recorded as part of a window before this.
  if (setup_.on_window) setup_.on_window(r);
  // Saving takes time, and workers count an attempt only once they know of the window.
  if (!load_is_waiting) start = std::max(start, loop_.now() + pool_.notice());
  window_.start_ns.store(to_ns(start));
  pool_.announce();
}

task<void> run_controller::measure(result& r) {
  if (cpu_meter_) cpu_meter_->start(loop_.now());
  const std::int64_t grants = collector_->sum(&gauges::granted);
  time_point start = loop_.now() + pool_.notice();
  if (window_.start_ns.load() == window::never) {
    open_window(r, start, false);
    start = from_ns(window_.start_ns.load());
  } else {
    start =
        std::min(start, from_ns(window_.start_ns.load()));  // earlier if the warm-up was cut off
    window_.start_ns.store(to_ns(start));
  }
  co_await wait_until(start, phase::warming_up, went_);
  window_began_ = {collector_->latest(&gauges::busy_ns),
                   pool_.cpu_elsewhere_ns(),
                   proxies_cpu_ns(),
                   sample_host(),
                   loop_.now(),
                   grants};
  watch_->begin_window(r);
  r.window_start_ns = to_ns(start);
  r.how = ending::complete;
  faults_.begin(start, start + job_.stop_at_most);
  burst_watch burst(job_, start);
  while (!must_end(r) && !enough(loop_.now() + pool_.notice()) && follow_pacer(r) &&
         !burst.has_stalled(loop_.now(), *collector_)) {
    co_await next_tick();
    // A late sample was taken just after some thread gave up its core: not at random.
    if (loop_.now() - tick_at_ < punctual) collector_->sample_in_flight();
    mark_faults(r);
    run_tick(phase::measuring, start);
  }
  co_await end_window(r);
}

// Each target's proxies are one thread.
std::vector<std::int64_t> run_controller::proxies_cpu_ns() const {
  std::vector<std::int64_t> used;
  used.reserve(targets_.size());
  for (const run_target& t : targets_)
    used.push_back(t.network == nullptr ? 0 : t.network->proxies_cpu_ns());
  return used;
}

// Also called if no window ever began: ends the load too.
task<void> run_controller::end_window(result& r) {
  const time_point end = loop_.now() + pool_.notice();
  window_.end_ns.store(to_ns(end));
  pool_.announce();
  co_await wait_until(end, phase::measuring, from_ns(r.window_start_ns));
  faults_.stop();
  r.window_ns = to_ns(end) - r.window_start_ns;
  const host_sample host_after = sample_host();
  // The samples can be further apart than the window is long.
  const auto length = static_cast<double>(
      std::max(r.window_ns, to_ns(loop_.now()) - to_ns(window_began_.sampled_at)));
  const std::int64_t cpu_ns = host_after.process_cpu_ns - window_began_.host.process_cpu_ns +
                              pool_.cpu_elsewhere_ns() - window_began_.elsewhere_ns;
  r.harness_cpu = static_cast<double>(cpu_ns) / length;
  const std::int64_t busy_ns = collector_->latest(&gauges::busy_ns) - window_began_.busy_ns;
  r.busiest_worker = static_cast<double>(busy_ns) / length;
  const std::vector<std::int64_t> proxies_ns = proxies_cpu_ns();
  for (std::size_t i = 0; i < window_began_.proxies_ns.size(); ++i) {
    const auto used_ns = static_cast<double>(proxies_ns[i] - window_began_.proxies_ns[i]);
    r.self.busy_proxies = std::max(r.self.busy_proxies, used_ns / length);
  }
  r.self.steal = steal_share(window_began_.host, host_after);
  r.self.cpu_waiting = waiting_share(window_began_.host, host_after, r.window_ns);
  r.self.times_throttled =
      host_after.times_throttled.value_or(0) - window_began_.host.times_throttled.value_or(0);
  if (cpu_meter_) {
    server_processes_ = {
        cpu_meter_->stop(loop_.now(), r.self),
        static_cast<std::uint64_t>(collector_->sum(&gauges::granted) - window_began_.grants)};
  }
  co_await cool_down(r);
}

// A second connection has a wait of its own.
duration run_controller::longest_attempt() const {
  return (job_.work == work_pool::none ? 1 : 2) * job_.longest_wait() + job_.command_timeout;
}

// The load continues until every attempt of the window has its outcome. Without new competitors,
// the last waiters would all get their turn, and the run would overstate its success rate. A
// backlog that outlasts the longest attempt is cut off, and counts as unfinished.
task<void> run_controller::cool_down(result& r) {
  const time_point since = loop_.now();
  const duration longest =
      longest_attempt() + (setup_.external ? last_chance_to_reply : duration{});
  // A pacer cools down each of its steps. The waiters of a standby job are meant to go on waiting.
  const bool has_cooldown = setup_.pacer == nullptr && !job_.is_standby();
  awake_time cooling(since);
  bool is_cut_off = false;
  while (has_cooldown && r.how == ending::complete && !is_cut_off &&
         collector_->decided_ns() < window_.end_ns.load() && !must_end(r)) {
    co_await next_tick();
    run_tick(phase::draining, since);
    is_cut_off = cooling.passed(loop_.now()) > longest;
  }
  pool_.stop();
  if (is_cut_off) pool_.hurry();
}

// Whether something ends the measurement early; the result says what.
bool run_controller::must_end(result& r) const {
  if (interrupts() > 0) {
    r.end_as(ending::interrupted, "interrupted before the measurement was complete");
  }
  for (const std::string& why : {load_failure(), own_trouble(), faults_.failure(), stop_reason()}) {
    if (!why.empty()) r.end_as(ending::failed, why);
  }
  const auto silence_of = [this](const run_target& t) {
    return t.named(fmt::format("no server at {} replied for {}", t.url,
                               config::print_duration(job_.give_up_after)));
  };
  if (server_is_lost()) r.end_as(ending::server_lost, silence_of(targets_.front()));
  if (watch_->resource_is_lost() && !fault_excuses_silence())
    r.end_as(ending::failed, silence_of(targets_.back()));
  return r.how != ending::complete;
}

std::string run_controller::ways_lost() const {
  for (const run_target& t : targets_) {
    if (std::string why = t.proxy_trouble(); !why.empty()) return why;
  }
  return "";
}

// Trouble of lockmark itself.
std::string run_controller::own_trouble() const {
  return not_passed_on_.empty() ? ways_lost() : not_passed_on_;
}

// Why the load cannot go on: a member's exception, or the fate of all members.
std::string run_controller::load_failure() const {
  const auto why = pool_.failure();
  if (!why) return pool_.trouble();
  try {
    std::rethrow_exception(why);
  } catch (const std::exception& e) {
    return with_server_addresses(e.what());
  }
}

std::string run_controller::with_server_addresses(std::string text) const {
  for (const run_target& t : targets_) {
    if (t.network != nullptr) text = t.network->with_server_addresses(std::move(text));
  }
  return text;
}

// A silence caused by the job itself is intended, and so is the time that the clients then need to
// recover.
bool run_controller::fault_excuses_silence() const {
  const time_point disturbed = faults_.last_active();
  return disturbed != time_point::min() && loop_.now() - disturbed <= job_.give_up_after;
}

bool run_controller::server_is_lost() const {
  return watch_->server_is_silent_for(job_.give_up_after) && !fault_excuses_silence();
}

// Deliberate disturbances of the run. The mark of an active one extends a little into the future,
// so that the next look still finds it active.
void run_controller::mark_faults(result& r) const {
  r.marks.clear();
  for (const faults::infliction& f : faults_.all()) {
    const duration lasted = f.over ? f.lasted : loop_.now() - f.began + 2s;
    r.marks.push_back(
        {to_seconds(f.began - from_ns(r.window_start_ns)), to_seconds(lasted), f.kind, f.text});
  }
  std::ranges::sort(r.marks, {}, &mark::at_s);
}

bool run_controller::enough(time_point now) const {
  if (setup_.seen_enough != nullptr && setup_.seen_enough->load()) return true;
  const duration elapsed = now - from_ns(window_.start_ns.load());
  if (elapsed >= job_.stop_at_most) return true;
  const auto counted = static_cast<std::uint64_t>(collector_->sum(&gauges::counted));
  return elapsed >= job_.stop_duration && counted >= job_.stop_samples &&
         collector_->owner_changes() >= job_.stop_owner_changes;
}

// Lets attempts in flight end by themselves, then cuts holds short. Every driver call has a
// deadline, so this ends, even if a driver misses it.
task<void> run_controller::drain(result& r) {
  if (window_.end_ns.load() == window::never) co_await end_window(r);
  const time_point since = loop_.now();
  const duration patience = longest_attempt();
  // An attempt that is hurried still has to finish its acquire and its releases, and its reads and
  // writes.
  const duration last_calls = (job_.writes() ? 8 : 2) *
                              (patience + pool_allowance_of(job_.connections, job_.longest_wait()));
  awake_time draining(since);
  bool hurried = false;
  while (!pool_.all_quiet() || !faults_.over()) {
    co_await next_tick();
    mark_faults(r);
    run_tick(phase::draining, since);
    // The last reports of agents wait behind the backlog.
    if (collector_->is_full()) hurry_checker(since);
    const duration waited = draining.passed(loop_.now());
    // The attempts that remain of a paced run are of no interest, and a standby job's hold never
    // ends by itself.
    const bool is_pointless =
        setup_.pacer != nullptr || (job_.is_standby() && collector_->sum(&gauges::holding) > 0);
    if (!hurried && (waited > patience || interrupts() > 1 || is_pointless || pool_.failure())) {
      pool_.hurry();
      hurried = true;
    }
    const bool is_stuck = !pool_.all_quiet() && waited > patience + last_calls + calls_.patience();
    if (is_stuck && !give_up_on_clients(r)) break;
  }
  co_await watch_->end();
  co_await finish_checking();
  for (const local_findings& agent : pool_.checked_locally()) {
    for (const std::uint32_t key : agent.dirty_keys) setup_.keys.dirty().add(key);
  }
}

// A checker that is behind gets a few more seconds, and leaves out what it cannot check by then.
void run_controller::hurry_checker(time_point since) {
  const duration allowed = interrupts() > 0 ? checking_after_interrupt : checking_after_load;
  collector_->hurry(since + allowed - loop_.now());
}

task<void> run_controller::finish_checking() {
  const time_point end = loop_.now();
  collector_->collect();
  while (collector_->is_behind()) {
    co_await loop_.yield();
    hurry_checker(end);
    collector_->collect();
  }
  collector_->finish(to_ns(end));
}

// False: nothing can end them, and the run goes on without them.
bool run_controller::give_up_on_clients(result& r) {
  r.end_as(ending::failed, calls_.sentence("lock operation"));
  return pool_.kill_the_stuck();
}

double run_controller::done_fraction(double elapsed_s) const {
  const auto share = [](double part, double whole) { return whole > 0 ? part / whole : 1.0; };
  const auto counted = static_cast<double>(collector_->sum(&gauges::counted));
  const double by_time = share(elapsed_s, to_seconds(job_.stop_duration));
  const double by_samples = share(counted, static_cast<double>(job_.stop_samples));
  const double by_changes = share(static_cast<double>(collector_->owner_changes()),
                                  static_cast<double>(job_.stop_owner_changes));
  const double by_cap = share(elapsed_s, to_seconds(job_.stop_at_most));
  return std::min(1.0, std::max(by_cap, std::min({by_time, by_samples, by_changes})));
}

}  // namespace lockmark::run
