#include "harness/engine/agents/agent_run.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "harness/base/files.hpp"
#include "harness/engine/agents/wire/event_codec.hpp"
#include "harness/engine/agents/wire/findings_codec.hpp"
#include "harness/engine/participants/interval_codec.hpp"

namespace lockmark::agents {
namespace {

using namespace std::chrono_literals;
using state = wire::ParticipantReport;

constexpr duration report_every = 100ms;
// A rate search waits only briefly for the last attempts of each step.
constexpr duration paced_report_every = 20ms;
constexpr duration closing_within = 15s;
// Longer than the exec driver allows for a build, so that its own error is the one reported.
constexpr duration adapter_build_within = 4min;
constexpr std::size_t max_sent_log_bytes = std::size_t{16} << 20U;
constexpr const char* log_name = "adapter.log";

void set_gauges(const run::gauges& from, wire::Gauges& to) {
  const auto of = [](const std::atomic<std::int64_t>& gauge) {
    return gauge.load(std::memory_order_relaxed);
  };
  to.set_in_flight(of(from.in_flight));
  to.set_holding(of(from.holding));
  to.set_finished(of(from.finished));
  to.set_counted(of(from.counted));
  to.set_granted(of(from.granted));
  to.set_reached_ns(of(from.reached_ns));
  to.set_failed_ns(of(from.failed_ns));
  to.set_busy_ns(of(from.busy_ns));
  to.set_connected(of(from.connected));
  to.set_decided_ns(of(from.decided_ns));
}

wire::Failure as_failure(const std::exception_ptr& why) {
  wire::Failure f;
  try {
    std::rethrow_exception(why);
  } catch (const other_code_error& e) {
    f.set_kind(wire::Failure::OTHER_CODE);
    f.set_sentence(e.what());
  } catch (const usage_error& e) {
    f.set_kind(wire::Failure::USAGE);
    f.set_sentence(e.what());
  } catch (const no_server& e) {
    f.set_kind(wire::Failure::NO_SERVER);
    f.set_sentence(e.what());
  } catch (const std::exception& e) {
    f.set_sentence(e.what());
  }
  return f;
}

state::State state_of(run::standing s) {
  switch (s) {
    case run::standing::starting: return state::STARTING;
    case run::standing::ready: return state::READY;
    default: return state::QUIET;
  }
}

}  // namespace

agent_run::agent_run(loop& l, const real_clock& clock, const agent_setup& s, coordinator_line& line,
                     file_store& files, const wire::Hello& agent, const wire::Assignment& a)
    : loop_(l),
      clock_(clock),
      setup_(s),
      line_(line),
      assignment_(a),
      numbers_(a.numbers().begin(), a.numbers().end()),
      cpu_before_ns_(process_cpu_ns()),
      ending_(l) {
  open_part(a, agent);
  try {
    log_folder_ = files.new_folder();
  } catch (const std::runtime_error&) {
    log_folder_.clear();  // only external clients write a log, and a run works without it
  }
  try {
    inputs_ = std::make_unique<agent_inputs>(line, files, a);
  } catch (const std::exception&) {
    failure_ = as_failure(std::current_exception());
  }
}

agent_run::~agent_run() {
  std::error_code ignored;
  if (!log_folder_.empty()) std::filesystem::remove_all(log_folder_, ignored);
}

// A machine without a place for it carries its load all the same.
void agent_run::open_part(const wire::Assignment& a, const wire::Hello& agent) {
  const auto folder =
      std::filesystem::path(setup_.keep) / fmt::format("part-{}-{}", a.run_id(), setup_.name);
  try {
    part_ = std::make_unique<part_writer>(folder, agent, a, to_ns(clock_.now()), wall_time_ns());
  } catch (const file_error& e) {
    setup_.tell(fmt::format("cannot save partial results for this run: {}", e.what()));
  }
  note_exchanges();
}

void agent_run::note_exchanges() {
  for (const exchange& e : line_.take_exchanges()) {
    if (part_) part_->add(e, to_ns(clock_.now()));
  }
}

std::string agent_run::keep_part() {
  if (part_ == nullptr) return "this agent's partial results could not be saved";
  note_exchanges();
  const bool whole = part_->keep();
  return fmt::format("this agent's partial results are saved in {}{}", part_->folder().string(),
                     whole ? "" : " (incomplete, because the disk was full)");
}

void agent_run::start_when_ready() {
  if (pool_ != nullptr || failure_ || ended_) return;
  try {
    if (const local_inputs* const inputs = inputs_->result()) start(*inputs);
  } catch (const std::exception&) {
    failure_ = as_failure(std::current_exception());
    local_.reset();
    pool_.reset();
  }
}

void agent_run::start(const local_inputs& inputs) {
  const wire::Assignment& a = assignment_;
  config::job job = config::parse_job(a.job(), "the coordinator's job");
  job.trace_spool = inputs.trace_spool;
  const run::process_pool_setup who{
      .job = job,
      .lock = setup_.lock(job),
      .workload = setup_.workload(a.workload()),
      .options = {inputs.options.begin(), inputs.options.end()},
      .holders = a.holders(),
      .run_id = a.run_id(),
      .target_of = [&inputs](std::uint32_t number) { return inputs.targets.at(number); },
      .notes_answers = a.notes_answers(),
      .numbers = numbers_,
      .client_log = log_folder_.empty() ? "" : (log_folder_ / log_name).string(),
      .folder = inputs.adapter_folder,
      .prepares_client = inputs.has_new_adapter};
  pool_ = std::make_unique<run::process_worker_pool>(clock_, who);
  if (a.checks_locally()) local_.emplace(who, pool_->measured(), clock_);
  keys_ = job.key_count();
  if (inputs.has_new_adapter) build_deadline_ = clock_.now() + adapter_build_within;
  pool_->start();
}

bool agent_run::is_preparing() const {
  if (pool_ == nullptr) return !failure_ && !ended_;
  for (std::size_t i = 0; i < numbers_.size() && clock_.now() < build_deadline_; ++i) {
    if (pool_->state(i) == run::standing::starting) return true;
  }
  return false;
}

void agent_run::send_signals(const wire::Orders& o) {
  using faults::participant_signal;
  for (const wire::Signal& s : o.signals()) {
    if (s.id() <= last_signal_) continue;
    last_signal_ = s.id();
    wire::SignalResult& result = signal_results_.emplace_back();
    result.set_id(s.id());
    const auto member = std::ranges::find(numbers_, s.participant());
    if (pool_ == nullptr || s.action() == wire::Signal::NONE || member == numbers_.end()) continue;
    participant_signal what = participant_signal::resume;
    if (s.action() == wire::Signal::KILL) what = participant_signal::kill;
    if (s.action() == wire::Signal::PAUSE) what = participant_signal::pause;
    const auto position = static_cast<std::uint32_t>(member - numbers_.begin());
    if (const auto at = pool_->send_now(position, what, s.only_if_holding())) {
      result.set_at_ns(to_ns(*at));
    }
  }
}

// The next complete lines.
std::string agent_run::read_client_log() {
  if (log_folder_.empty() || log_read_ >= max_sent_log_bytes) return {};
  std::ifstream file(log_folder_ / log_name, std::ios::binary | std::ios::ate);
  if (!file || static_cast<std::size_t>(file.tellg()) <= log_read_) return {};
  const auto size = std::min(static_cast<std::size_t>(file.tellg()), max_sent_log_bytes);
  std::string text(size - log_read_, '\0');
  file.seekg(static_cast<std::streamoff>(log_read_));
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (size < max_sent_log_bytes) text.resize(text.rfind('\n') + 1);
  log_read_ += text.size();
  return text;
}

void agent_run::obey(const wire::Orders& o) {
  if (part_ && o.SerializeAsString() != done_.SerializeAsString()) {
    part_->add(o, to_ns(clock_.now()));
  }
  send_signals(o);
  if (pool_ == nullptr) {
    ended_ = ended_ || o.stop() || o.close();
    done_ = o;
    return;
  }
  const std::int64_t now_ns = to_ns(clock_.now());
  const auto told = [&](std::int64_t at_ns) { late_ns_ = std::max(late_ns_, now_ns - at_ns); };
  if (o.paced()) pool_->measured().speed.store(o.speed());
  if (o.samples()) pool_->measured().sample.lower(o.key_limit());
  if (o.go_ns() != 0 && done_.go_ns() == 0) {
    pool_->measured().sample.list(hottest_keys_in(o));
    told(o.go_ns());
    pool_->go(from_ns(o.go_ns()));
  }
  if (o.window_start_ns() != 0 && done_.window_start_ns() == 0) {
    told(o.window_start_ns());
    pool_->measured().start_ns.store(o.window_start_ns());
  }
  if (o.window_end_ns() != 0 && done_.window_end_ns() == 0) {
    told(o.window_end_ns());
    pool_->measured().end_ns.store(o.window_end_ns());
  }
  if (o.stop() && !done_.stop()) {
    // A participant that is building an adapter does not read orders.
    if (is_preparing()) pool_->kill_the_stuck();
    pool_->stop();
  }
  if (o.hurry() && !done_.hurry()) pool_->hurry();
  if (o.kill() && !done_.kill()) pool_->kill_the_stuck();
  if (o.close()) close();
  done_ = o;
}

void agent_run::close() {
  if (closing_) return;
  closing_ = true;
  pool_->close();
  ending_.spawn(end());
}

// The load ends only if the buffer overflows although no key is checked any more.
void agent_run::limit_buffer() {
  const double fill =
      static_cast<double>(line_.kept_bytes()) / static_cast<double>(setup_.buffer_bytes);
  if (!local_) pool_->measured().sample.lower(check::limit_for_buffer(fill, keys_));
  if (fill > 1) end_load();
}

// Rather than this machine's memory. The coordinator learns why with the reports that wait for it.
void agent_run::end_load() {
  is_full_ = true;
  setup_.tell(
      fmt::format("stopping the load, because {:.2f} MiB of results are waiting for the "
                  "coordinator, which exceeds --buffer",
                  static_cast<double>(line_.kept_bytes()) / (1 << 20)));
  pool_->stop();
  pool_->hurry();
  close();
}

task<void> agent_run::end() {
  co_await pool_->join(loop_, closing_within);
  ended_ = true;
}

void agent_run::step() {
  if (over_) return;
  start_when_ready();
  if (pool_ != nullptr) {
    pool_->fetch();  // the buffers of participants are small
    if (!is_full_) limit_buffer();
  }
  if (ended_) {
    report(true);
    over_ = true;
  } else if (!signal_results_.empty() ||
             clock_.now() - last_report_ >= (done_.paced() ? paced_report_every : report_every)) {
    report(false);
  }
}

void agent_run::report(bool last) {
  last_report_ = clock_.now();
  wire::Report& out = report_;
  out.Clear();
  out.set_run(assignment_.run());
  out.set_over(last);
  out.set_late_ns(late_ns_);
  std::int64_t cpu_ns = process_cpu_ns() - cpu_before_ns_;
  std::vector<run::standing> standings(numbers_.size());
  if (pool_ != nullptr) {
    // These are read first, so that a quiet participant is reported with its last interval.
    for (std::size_t i = 0; i < standings.size(); ++i) standings[i] = pool_->state(i);
    pool_->fetch();
    cpu_ns += pool_->cpu_elsewhere_ns();
    const std::string of_relay = inputs_->trouble();
    out.set_trouble(of_relay.empty() ? pool_->trouble() : of_relay);
  }
  out.set_preparing(is_preparing());
  out.set_client_log(read_client_log());
  for (const wire::SignalResult& result : signal_results_) *out.add_signals() = result;
  signal_results_.clear();
  if (is_full_) {
    out.set_trouble(
        fmt::format("the coordinator did not read results fast enough, and the agent's buffer of "
                    "{:.2f} MiB filled up; increase --buffer",
                    static_cast<double>(setup_.buffer_bytes) / (1 << 20)));
  }
  out.set_cpu_ns(cpu_ns);
  for (std::size_t i = 0; i < numbers_.size(); ++i) {
    wire::ParticipantReport& one = *out.add_participants();
    one.set_number(numbers_[i]);
    if (pool_ != nullptr) {
      report_on(i, standings[i], one);
    } else if (failure_ || last) {
      one.set_state(state::READY);
      if (failure_) *one.mutable_failure() = *failure_;
      one.set_complete_until_ns(run::window::never);
    }
    if (last) one.set_state(state::OVER);
  }
  if (local_) report_findings(out);
  note_exchanges();
  std::string bytes = out.SerializeAsString();
  if (part_) part_->add_report(bytes, to_ns(clock_.now()));
  line_.send(std::move(bytes));
}

// The coordinator draws its conclusions once all participants are quiet, so that state is reported
// only together with the complete findings.
void agent_run::report_findings(wire::Report& out) {
  const bool has_ended =
      out.over() || std::ranges::all_of(out.participants(), [](const auto& p) {
        return p.state() >= state::QUIET && p.complete_until_ns() == run::window::never;
      });
  if (const auto found = local_->step(has_ended, out.over()))
    write_findings(*found, *out.mutable_findings());
  if (local_->is_finished()) return;
  for (auto& p : *out.mutable_participants()) {
    // If the load has ended, this includes the participants that have died.
    if (p.state() == state::QUIET || has_ended) p.set_state(state::READY);
  }
}

void agent_run::report_on(std::size_t member, run::standing standing, wire::ParticipantReport& to) {
  run::pool_member& m = *pool_->members()[member];
  to.set_state(m.gone() ? state::OVER : state_of(standing));
  events_.clear();
  to.set_complete_until_ns(m.journal().collect(events_));
  if (local_) {
    local_->add(member, events_, to.complete_until_ns());
  } else {
    append(events_, *to.mutable_events());
  }
  for (auto& whole : m.recorder().take()) {
    if (local_) local_->add(std::exchange(whole->unchecked, {}));
    inputs_->name_servers(*whole);
    to.add_intervals(run::encode(*whole));
    m.recorder().give_back(std::move(whole));
  }
  set_gauges(m.gauges(), *to.mutable_gauges());
  if (const auto why = pool_->failure_of(member)) *to.mutable_failure() = as_failure(why);
  for (const run::death& d : pool_->deaths()) {
    if (d.participant != numbers_[member]) continue;
    to.mutable_death()->set_wait_status(d.wait_status);
    to.mutable_death()->set_at_ns(d.at_ns);
    to.mutable_death()->set_measured_until_ns(d.measured_until_ns);
    to.mutable_death()->set_expected(d.expected);
  }
}

}  // namespace lockmark::agents
