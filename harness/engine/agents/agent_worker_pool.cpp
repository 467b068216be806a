#include "harness/engine/agents/agent_worker_pool.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/analysis/result.hpp"
#include "harness/base/files.hpp"
#include "harness/base/messages/catalog_validity.hpp"
#include "harness/base/strings.hpp"
#include "harness/engine/agents/assignment_writer.hpp"
#include "harness/engine/participants/deaths.hpp"

namespace lockmark::agents {
namespace {

using namespace std::chrono_literals;
using state = wire::ParticipantReport;

constexpr duration look_again_after = 5ms;
// Several times what a message takes to another continent.
constexpr duration ahead = 500ms;
constexpr duration reply_check_every = 200us;

std::vector<agent_link*> occupied(std::vector<agent_link*> links, std::size_t participants) {
  links.resize(std::min(links.size(), participants));
  return links;
}

wire::Signal::Action action_of(faults::participant_signal what) {
  if (what == faults::participant_signal::kill) return wire::Signal::KILL;
  return what == faults::participant_signal::pause ? wire::Signal::PAUSE : wire::Signal::RESUME;
}

}  // namespace

agent_worker_pool::agent_worker_pool(const real_clock& clock, std::vector<agent_link*> links,
                                     const run::process_pool_setup& who, const run_inputs& inputs,
                                     std::uint32_t run, teller tell)
    : clock_(clock),
      links_(occupied(std::move(links), who.job.participants)),
      client_log_(who.client_log),
      tell_(std::move(tell)) {
  for (const agent_link* l : links_) {
    if (l->lost()) throw no_server(fmt::format("{} is lost", l->facts().label()));
  }
  shape_ = {static_cast<std::uint32_t>(who.job.participants),
            static_cast<std::uint32_t>(who.job.instances),
            static_cast<std::uint32_t>(who.job.clients),
            who.job.key_count(),
            who.lock.has.has(feature::optimistic),
            true};
  members_.resize(shape_.participants);
  std::vector<agent_link*> of_participant(members_.size());
  assignment_writer writer(who, inputs, run);
  for (std::size_t i = 0; i < links_.size(); ++i) {
    std::vector<std::uint32_t> numbers;
    for (std::size_t p = i; p < members_.size(); p += links_.size()) {
      numbers.push_back(static_cast<std::uint32_t>(p));
    }
    auto [a, access] = writer.write(links_[i]->facts(), numbers);
    for (far_member* m : links_[i]->assign(std::move(a), shape_, std::move(access))) {
      members_[m->number()] = m;
      of_participant[m->number()] = links_[i];
    }
  }
  clocks_.emplace(std::move(of_participant), shape_.clients);
}

// A run that ended early may have left its participants.
agent_worker_pool::~agent_worker_pool() {
  if (!started_) return;
  orders_.set_stop(true);
  orders_.set_hurry(true);
  orders_.set_close(true);
  orders_.set_kill(true);
  order();
}

void agent_worker_pool::start() {
  started_ = true;
  for (agent_link* l : links_) l->begin();
}

void agent_worker_pool::order() {
  const auto known = [](std::int64_t ns) { return ns == run::window::never ? 0 : ns; };
  orders_.set_window_start_ns(known(window_.start_ns.load()));
  orders_.set_window_end_ns(known(window_.end_ns.load()));
  const double speed = window_.speed.load();
  orders_.set_paced(speed >= 0);
  orders_.set_speed(std::max(0.0, speed));
  const std::uint64_t key_limit = window_.sample.limit.load();
  orders_.set_samples(key_limit != check::no_key_limit);
  orders_.set_key_limit(orders_.samples() ? key_limit : 0);
  const auto hottest = window_.sample.listed_keys();
  orders_.mutable_hottest_keys()->Assign(hottest.begin(), hottest.end());
  for (agent_link* l : links_) l->order(orders_);
}

duration agent_worker_pool::notice() const {
  return ahead;
}

void agent_worker_pool::announce() {
  order();
}

void agent_worker_pool::go(time_point start) {
  orders_.set_go_ns(to_ns(start));
  order();
}

void agent_worker_pool::stop() {
  orders_.set_stop(true);
  order();
}

void agent_worker_pool::hurry() {
  orders_.set_hurry(true);
  order();
}

void agent_worker_pool::close() {
  orders_.set_close(true);
  order();
}

bool agent_worker_pool::kill_the_stuck() {
  orders_.set_kill(true);
  order();
  return true;
}

// Each under the lock of its agent.
template <class F>
bool agent_worker_pool::each_member(F is_so) const {
  return std::ranges::all_of(links_, [&](const agent_link* l) {
    return l->with_members([&](const auto& all) {
      return std::ranges::all_of(all, [&](const auto& m) { return is_so(*m); });
    });
  });
}

std::exception_ptr agent_worker_pool::failure() {
  std::exception_ptr why;
  each_member([&](const far_member& m) {
    if (!why) why = m.failure();
    return true;
  });
  if (why || orders_.go_ns() != 0) return why;
  for (const agent_link* l : links_) {
    if (!l->lost()) continue;
    return std::make_exception_ptr(
        no_server(fmt::format("{} was lost before the load began", l->facts().label())));
  }
  return nullptr;
}

bool agent_worker_pool::all_ready() {
  fetch();
  return each_member([](const far_member& m) { return m.state() >= state::READY; });
}

bool agent_worker_pool::is_preparing() const {
  return std::ranges::any_of(links_, &agent_link::is_preparing);
}

bool agent_worker_pool::all_quiet() {
  fetch();
  if (!started_) return true;
  return each_member([](const far_member& m) { return m.over() || m.state() >= state::QUIET; });
}

task<bool> agent_worker_pool::join(loop& controller, duration patience) {
  const time_point since = controller.now();
  const auto over = [&] {
    fetch();
    return std::ranges::all_of(links_, [](const agent_link* l) { return l->run_is_over(); });
  };
  while (started_ && !over()) {
    if (controller.now() - since > patience && !orders_.kill()) kill_the_stuck();
    co_await controller.sleep_for(look_again_after);
  }
  fetch();
  co_return true;
}

std::vector<run::pool_member*> agent_worker_pool::members() {
  return {members_.begin(), members_.end()};
}

void agent_worker_pool::fetch() {
  const time_point now = clock_.now();
  for (agent_link* l : links_) {
    if (!holds_back_) l->have_read();
    if (const auto news = l->look(now)) tell_(*news);
    save_client_log(*l);
  }
}

// The log is optional, so a write error does not end the run.
void agent_worker_pool::save_client_log(agent_link& link) const {
  const std::string lines = link.take_client_log();
  if (lines.empty() || client_log_.empty()) return;
  std::string text;
  for (const std::string_view line : split(lines, '\n')) {
    text += fmt::format("[{}] {}\n", link.facts().label(), line);
  }
  try {
    append_to_file(client_log_, text);
  } catch (const file_error&) {
    return;
  }
}

bool agent_worker_pool::lives(std::uint32_t which) const {
  return !members_.at(which)->gone();
}

std::int64_t agent_worker_pool::holding(std::uint32_t which) const {
  return members_.at(which)->gauges().holding.load(std::memory_order_relaxed);
}

// Nothing if the agent is lost or has ended the run.
task<std::optional<std::int64_t>> agent_worker_pool::result_of(loop& l, agent_link& link,
                                                               std::uint64_t signal) {
  while (true) {
    const bool is_over = link.run_is_over();
    const std::optional<std::int64_t> result = link.take_signal_result(signal);
    if (result || is_over) co_return result;
    co_await l.sleep_for(reply_check_every);
    link.have_read();
    if (const auto news = link.look(clock_.now())) tell_(*news);
  }
}

task<void> agent_worker_pool::refresh(loop& l) {
  std::vector<std::uint64_t> requests(links_.size());
  for (std::size_t i = 0; i < links_.size(); ++i) {
    if (!links_[i]->run_is_over()) requests[i] = links_[i]->send_signal({});
  }
  for (std::size_t i = 0; i < links_.size(); ++i) co_await result_of(l, *links_[i], requests[i]);
}

task<std::optional<time_point>> agent_worker_pool::send(loop& l, std::uint32_t which,
                                                        faults::participant_signal what,
                                                        bool only_if_holding) {
  wire::Signal request;
  request.set_action(action_of(what));
  request.set_participant(which);
  request.set_only_if_holding(only_if_holding);
  agent_link& link = *links_[which % links_.size()];
  const std::uint64_t id = link.send_signal(request);
  const std::optional<std::int64_t> at_ns = co_await result_of(l, link, id);
  if (!at_ns && what != faults::participant_signal::resume) {
    throw no_server(fmt::format("{} has left the run", link.facts().label()));
  }
  std::optional<time_point> sent;
  if (at_ns && *at_ns != 0) sent = from_ns(*at_ns);
  co_return sent;
}

std::int64_t agent_worker_pool::cpu_elsewhere_ns() const {
  std::int64_t sum = 0;
  for (const agent_link* l : links_) sum += l->cpu_ns();
  return sum;
}

std::vector<run::local_findings> agent_worker_pool::checked_locally() const {
  std::vector<run::local_findings> all;
  for (const agent_link* l : links_) {
    if (auto found = l->findings()) all.push_back(std::move(*found));
  }
  return all;
}

double agent_worker_pool::cores() const {
  double sum = 0;
  for (const agent_link* l : links_) sum += l->facts().cores;
  return sum;
}

std::string agent_worker_pool::trouble() const {
  for (const agent_link* l : links_) {
    if (std::string why = l->trouble(); !why.empty()) {
      return fmt::format("{}: {}", l->facts().label(), why);
    }
  }
  const auto lost = [](const agent_link* l) { return l->lost(); };
  if (std::ranges::all_of(links_, lost)) return "all agents were lost";
  const bool all_dead = each_member([](const far_member& m) { return m.lost() || m.death(); });
  return all_dead ? "every participant has died" : "";
}

std::int64_t link_clocks::between(std::uint32_t client, std::uint32_t other,
                                  std::int64_t at_ns) const {
  const auto agent_of = [&](std::uint32_t c) {
    return of_participant_[c / clients_ % of_participant_.size()];
  };
  const agent_link *const a = agent_of(client), *const b = agent_of(other);
  if (a == b || a == nullptr || b == nullptr) return 0;
  return a->error_ns(at_ns) + b->error_ns(at_ns);
}

run::load_host host_of(const agent_link& link, std::vector<std::uint32_t> participants) {
  const clock_record clock = link.record();
  return {link.facts().name, link.facts().host, link.facts().cores, std::move(participants),
          clock.offset_ns,   clock.exchanges,   clock.breaks,       clock.error,
          link.late_ns(),    link.lost(),       link.is_relayed()};
}

void agent_worker_pool::tell_of_relays(run::result& r) const {
  const auto relayed = std::ranges::count_if(links_, &agent_link::is_relayed);
  if (relayed == 0) return;
  r.preflight.push_back(fmt::format(
      "the traffic of {} of {} agent{} was relayed through the coordinator, because the servers or "
      "lockmark's proxies are local to its machine; latency and throughput include this detour",
      relayed, links_.size(), links_.size() == 1 ? "" : "s"));
}

void agent_worker_pool::tell(run::result& r) const {
  std::vector<run::death> missing, deaths;
  for (std::size_t i = 0; i < links_.size(); ++i) {
    const agent_link& l = *links_[i];
    const host_facts& facts = l.facts();
    run::load_host host = host_of(l, {});
    std::int64_t known_until_ns = 0;
    for (std::size_t p = i; p < members_.size(); p += links_.size()) {
      const far_member* const m = members_[p];
      host.participants.push_back(m->number());
      if (m->death()) deaths.push_back(*m->death());
      if (!m->lost()) continue;
      known_until_ns = std::max(known_until_ns, m->known_until_ns());
      missing.push_back({m->number(), 0, m->known_until_ns(), m->measured_until_ns()});
    }
    if (l.lost()) {
      run::mark lost;
      lost.at_s = static_cast<double>(known_until_ns - r.window_start_ns) / 1e9;
      lost.kind = "host_lost";
      lost.is_of_job = false;
      lost.text = fmt::format(
          "agent {} was lost with {} of {} participants; the run continued, but has no further "
          "data from those participants",
          facts.name, host.participants.size(), members_.size());
      r.shortfalls.push_back(msg<"agent_lost">(facts.name, facts.host,
                                               arg::seconds(std::max(0.0, lost.at_s)),
                                               host.participants.size(), members_.size()));
      r.marks.push_back(std::move(lost));
    }
    if (host.late_ns > 0) {
      r.self.late_hosts = msg<"late_host">(facts.name, arg::ns(host.late_ns));
    }
    r.hosts.push_back(std::move(host));
  }
  tell_of_relays(r);
  run::mark_deaths(r, deaths, members_.size());
  missing.insert(missing.end(), deaths.begin(), deaths.end());
  run::count_absent(r, missing, members_.size());
  if (const std::string why = trouble(); !why.empty()) r.end_as(run::ending::failed, why);
}

}  // namespace lockmark::agents
