#include "studies/audit/stage/contention.hpp"

#include <algorithm>
#include <atomic>
#include <exception>
#include <mutex>
#include <random>
#include <thread>

#include "harness/base/process/interrupts.hpp"
#include "studies/audit/stage/party.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// Shared by all threads.
struct arena {
  arena(const std::vector<contender>& all, const contention& shape)
      : contenders(all), how(shape), cycles_done(all.size()) {}

  // The time of a new event, which is later than that of every other.
  time_point stamp(const loop& l) {
    const std::lock_guard guard(mutex);
    return made.now = std::max(l.now(), made.now + duration{1});
  }

  const std::vector<contender>& contenders;
  const contention& how;
  std::vector<std::atomic<std::uint64_t>> cycles_done;  // by contender
  std::mutex mutex;
  history made;
  std::exception_ptr failure;
};

struct contending_client {
  arena& all;
  loop& l;
  session& through;
  std::uint32_t process;
  std::uint32_t number;  // within the process
  std::vector<call_record>& calls;

  const contender& side() const { return all.contenders[process % all.contenders.size()]; }
};

// With grace, because a deadline that passes while a reply is on its way would cause doubt.
task<outcome<grant>> make_recorded_call(contending_client me, operation what, std::uint32_t key) {
  const contention& how = me.all.how;
  call_record c{.client = me.process * how.clients + me.number,
                .process = me.process,
                .key = key,
                .what = what,
                .is_shared = me.side().is_shared,
                .lease = how.lease,
                .wait = what == operation::acquire ? how.wait : 2s,
                .began = me.all.stamp(me.l)};
  const request asked{how.first_key + key, me.number, c.lease,
                      me.l.now() + c.wait, how.grace, me.side().is_reader};
  const auto ending = co_await call_session(me.through, what, asked);
  c.ended = me.all.stamp(me.l);
  c.got = reply_of(ending);
  // A server may abort one of several contending transactions, which then has no effect.
  if (c.got == reply::unavailable)
    c.got = what == operation::acquire ? reply::busy : reply::conflict;
  if (ending.done()) c.token = ending.value().token;
  if (const auto* adapter = dynamic_cast<external_session*>(&me.through); adapter != nullptr) {
    // After a timeout, the last reply belongs to an earlier call.
    const bool has_replied = c.failed() && c.ended < external_reply_limit(asked);
    if (has_replied) c.error = adapter->last_reply(me.number).error;
  }
  me.calls.push_back(c);
  co_return ending;
}

task<void> run_cycles(contending_client me) {
  const contention& how = me.all.how;
  std::minstd_rand random(me.process * how.clients + me.number + 1);
  auto& done = me.all.cycles_done[me.process % me.all.contenders.size()];
  const time_point end = me.l.now() + how.limit;
  while (done < how.cycles && me.l.now() < end && interrupts_so_far() == 0) {
    const auto key = static_cast<std::uint32_t>(random() % how.keys);
    auto ending = co_await make_recorded_call(me, operation::acquire, key);
    if (ending.done()) {
      co_await me.l.yield();
      co_await me.l.yield();
      ending = co_await make_recorded_call(me, operation::release, key);
      while (ending.refused(refusal::unavailable) && me.l.now() < end) {
        co_await me.l.sleep_for(1ms);
        ending = co_await make_recorded_call(me, operation::release, key);
      }
    }
    if (ending.done()) {
      ++done;
    } else {
      co_await me.l.sleep_for(std::chrono::microseconds{100 + random() % 900});
    }
  }
}

task<void> join_sessions(scope& tasks) {
  try {
    co_await tasks.join();
  } catch (const no_server& e) {
    throw failed_session(e.what());
  }
}

task<void> run_sessions(arena& all, loop& l, std::uint32_t thread,
                        std::vector<call_record>& calls) {
  const contention& how = all.how;
  std::vector<std::unique_ptr<session>> sessions;
  std::exception_ptr failure;
  try {
    for (std::uint32_t n = 0; n < how.sessions; ++n) {
      if (interrupts_so_far() > 0) throw no_server("the audit was stopped");
      const std::uint32_t process = thread * how.sessions + n;
      instance who{"contender" + std::to_string(process), process, how.clients, 10s};
      who.connections = how.connections;
      who.lease = how.lease;
      driver& locks = *all.contenders[process % all.contenders.size()].locks;
      auto opened = co_await locks.open(l, std::move(who), l.now() + long_lease);
      sessions.push_back(std::move(opened));
    }
    scope working{l};
    for (std::uint32_t n = 0; n < how.sessions * how.clients; ++n) {
      const std::uint32_t in = n / how.clients;
      working.spawn(
          run_cycles({all, l, *sessions[in], thread * how.sessions + in, n % how.clients, calls}));
    }
    co_await join_sessions(working);
  } catch (...) {
    failure = std::current_exception();
  }
  // A failed session throws here. The others must still close, or their tasks would never end.
  scope closing{l};
  for (const auto& s : sessions) closing.spawn(s->close());
  co_await join_sessions(closing);
  if (failure) std::rethrow_exception(failure);
}

void run_contending_thread(arena& all, std::uint32_t thread) {
  const real_clock clock;
  loop l{clock};
  std::vector<call_record> calls;
  std::exception_ptr failure;
  try {
    run_to_end(l, run_sessions(all, l, thread, calls));
  } catch (...) {
    failure = std::current_exception();
  }
  const std::lock_guard guard(all.mutex);
  all.made.calls.insert(all.made.calls.end(), calls.begin(), calls.end());
  if (failure) all.failure = failure;
}

}  // namespace

history contend(const std::vector<contender>& contenders, const contention& how) {
  arena all(contenders, how);
  std::vector<std::thread> threads;
  threads.reserve(how.threads);
  for (std::uint32_t t = 0; t < how.threads; ++t) {
    threads.emplace_back([&all, t] { run_contending_thread(all, t); });
  }
  for (std::thread& t : threads) t.join();
  if (all.failure) std::rethrow_exception(all.failure);
  std::ranges::sort(all.made.calls, {}, &call_record::began);
  return std::move(all.made);
}

std::uint64_t completed_cycles(const history& h) {
  return static_cast<std::uint64_t>(std::ranges::count_if(
      h.calls, [](const call_record& c) { return c.what == operation::release && c.succeeded(); }));
}

}  // namespace lockmark::audit
