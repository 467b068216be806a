#include "harness/engine/doctor/lock_exercise.hpp"

#include <fmt/format.h>

#include <stdexcept>
#include <utility>

#include "harness/base/async/scope.hpp"
#include "harness/engine/doctor/client_pair.hpp"

namespace lockmark::doctor {
namespace {

using namespace std::chrono_literals;

constexpr duration step_timeout = 8s;
constexpr duration reply_grace = 4s;
constexpr duration contended_wait = 400ms;
// Longer than the exercise, so that an expiry cannot pass for a hand-off.
constexpr duration exercise_lease = 60s;

struct exclusion_failure : std::runtime_error {
  explicit exclusion_failure(const std::string& observed)
      : runtime_error(observed +
                      "; choose another lock, or check that the address leads to one server and "
                      "that no pooler shares sessions between clients") {}
};

class exercise {
 public:
  exercise(loop& l, driver& lock, const exercise_plan& plan)
      : loop_(l),
        plan_(plan),
        places_(std::max(plan.holders, 1U)),
        clients_(l, lock,
                 {.id = plan.run_id,
                  .clients = places_,
                  .session_timeout = plan.session_timeout,
                  .lease = exercise_lease}) {}

  task<checklist> run() {
    checklist checks;
    const std::vector<step> all = steps();
    bool stopped = false;
    for (const step& next : all) {
      check_result result{next.name, check_status::unchecked, "an earlier step did not pass"};
      if (!stopped) co_await perform(next, result);
      stopped = result.status != check_status::ok;
      checks.push_back(std::move(result));
    }
    const std::string error = co_await clients_.close();
    if (!stopped && !error.empty()) checks.push_back({"disconnect", check_status::failed, error});
    co_return checks;
  }

 private:
  // A step returns what it observed, or throws.
  struct step {
    const char* name;
    task<std::string> (exercise::*action)();
  };

  std::vector<step> steps() const {
    std::vector<step> all{{"sessions", &exercise::connect}, {"acquire", &exercise::acquire}};
    const bool optimistic = plan_.has.has(feature::optimistic);
    const bool excludes = !optimistic && plan_.holders > 0;
    if (excludes) all.push_back({"wait", &exercise::wait});
    if (plan_.has.has(feature::renewable)) all.push_back({"renew", &exercise::renew});
    if (excludes) {
      all.push_back({"hand-off", &exercise::hand_off});
    } else {
      all.push_back(optimistic ? step{"conflict", &exercise::conflict}
                               : step{"share", &exercise::share});
    }
    all.push_back({"release", &exercise::release});
    if (plan_.with_readers) all.push_back({"read lock", &exercise::read_lock});
    return all;
  }

  task<void> perform(step next, check_result& result) {
    clients_.forget_error();
    result.status = check_status::failed;
    try {
      result.detail = co_await (this->*next.action)();
      result.status = check_status::ok;
    } catch (const exclusion_failure& e) {
      const bool by_design = plan_.promises == safety::none && plan_.has.has(feature::optimistic);
      if (by_design) result.status = check_status::warning;
      result.detail = e.what();
    } catch (const std::exception& e) {
      result.detail = e.what();
    }
  }

  task<std::string> connect() {
    co_await clients_.open(0, loop_.now() + step_timeout);
    co_await clients_.open(1, loop_.now() + step_timeout);
    co_return "clients A and B connected";
  }

  task<std::string> acquire() {
    for (std::uint32_t client = 0; client < places_; ++client) {
      co_await must_acquire(a(), request_of(client));
    }
    if (places_ > 1) co_return fmt::format("A acquired all {} permits", places_);
    co_return "A acquired the lock";
  }

  task<std::string> wait() {
    request brief = request_of(0);
    brief.deadline = loop_.now() + contended_wait;
    const auto reply = co_await b().acquire(brief);
    if (reply.done()) throw exclusion_failure("B was granted the lock while A held it");
    if (!is_taken(reply)) require("acquire", reply);
    co_return "B was not granted the lock while A held it";
  }

  task<std::string> renew() {
    const auto reply = co_await a().renew(request_of(0));
    require("renew", reply);
    co_return "A extended its lease";
  }

  task<std::string> hand_off() {
    scope both(loop_);
    both.spawn(wait_for_hand_off());
    both.spawn(release_to_waiter());
    co_await both.join();
    co_return "B waited and was granted the lock after A released it";
  }

  task<void> wait_for_hand_off() {
    const request waiting = request_of(0);
    co_await must_acquire(b(), waiting);
    if (!releasing_) throw exclusion_failure("B was granted the lock before A released it");
    if (loop_.now() >= waiting.deadline) {
      throw std::runtime_error(
          "B was not woken when A released the lock; check that notifications reach clients");
    }
  }

  task<void> release_to_waiter() {
    co_await loop_.sleep_for(contended_wait);
    releasing_ = true;
    co_await must_release(a(), request_of(0));
  }

  task<std::string> share() {
    co_await must_acquire(b(), request_of(0));
    co_await must_release(a(), request_of(0));
    co_return "B was granted the shared lock while A held it";
  }

  task<std::string> conflict() {
    co_await must_acquire(b(), request_of(0));
    co_await must_release(a(), request_of(0));
    const auto reply = co_await b().release(request_of(0));
    if (reply.done()) throw exclusion_failure("A and B both committed the same version");
    if (!reply.refused(refusal::conflict)) require("commit", reply);
    co_await must_acquire(b(), request_of(0));
    co_return "B's commit was rejected after A committed first";
  }

  task<std::string> release() {
    co_await must_release(b(), request_of(0));
    co_await must_acquire(a(), request_of(0));
    for (std::uint32_t client = 0; client < places_; ++client) {
      co_await must_release(a(), request_of(client));
    }
    co_return "B released the lock, and A acquired it again";
  }

  task<std::string> read_lock() {
    request reading = request_of(0);
    reading.shared = true;
    co_await must_acquire(a(), reading);
    co_await must_acquire(b(), reading);
    co_await must_release(a(), reading);
    co_await must_release(b(), reading);
    co_return "A and B held the read lock together";
  }

  task<void> must_acquire(session& client, request r) {
    const auto reply = co_await clients_.acquire(client, r);
    require("acquire", reply);
  }

  task<void> must_release(session& client, request r) {
    const auto reply = co_await client.release(r);
    require("release", reply);
  }

  template <class T>
  void require(std::string_view call, const outcome<T>& reply) const {
    if (reply.done()) return;
    throw std::runtime_error(
        clients_.failure_of(call, reply) +
        "; check the user's permissions, the server's log and any proxy in between");
  }

  request request_of(std::uint32_t client) const {
    return {.client = client,
            .lease = exercise_lease,
            .deadline = loop_.now() + step_timeout,
            .grace = reply_grace};
  }

  session& a() const { return clients_.a(); }
  session& b() const { return clients_.b(); }

  loop& loop_;
  const exercise_plan& plan_;
  const std::uint32_t places_;  // A takes all of them, so that B has to wait
  client_pair clients_;
  bool releasing_ = false;
};

}  // namespace

task<checklist> exercise_lock(loop& l, driver& lock, const exercise_plan& plan) {
  exercise steps(l, lock, plan);
  co_return co_await steps.run();
}

}  // namespace lockmark::doctor
