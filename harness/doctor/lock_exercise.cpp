#include "harness/doctor/lock_exercise.hpp"

#include <fmt/format.h>

#include <array>
#include <memory>
#include <optional>
#include <stdexcept>
#include <utility>

#include "harness/async/scope.hpp"

namespace lockmark::doctor {
namespace {

using namespace std::chrono_literals;

constexpr duration step_timeout = 8s;
constexpr duration reply_grace = 4s;
constexpr duration contended_wait = 400ms;
constexpr duration retry_interval = 20ms;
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
      : loop_(l), driver_(lock), plan_(plan), places_(std::max(plan.holders, 1U)) {}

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
    for (const auto& opened : sessions_) {
      try {
        if (opened) co_await opened->close();
      } catch (const std::exception& e) {
        if (!stopped) checks.push_back({"disconnect", check_status::failed, e.what()});
      }
    }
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
    last_error_.clear();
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
    for (std::uint32_t number = 0; number < sessions_.size(); ++number) {
      instance who{.id = fmt::format("{}i{}", plan_.run_id, number),
                   .number = number,
                   .clients = number == 0 ? places_ : 1,
                   .session_timeout = plan_.session_timeout};
      who.lease = exercise_lease;
      who.on_error = [this](std::string_view text) { last_error_ = text; };
      sessions_[number] = co_await driver_.open(loop_, std::move(who), loop_.now() + step_timeout);
    }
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
    if (!reply.refused(refusal::busy) && !reply.refused(refusal::deadline)) {
      require("acquire", reply);
    }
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
    for (const auto& reader : sessions_) co_await must_acquire(*reader, reading);
    for (const auto& reader : sessions_) co_await must_release(*reader, reading);
    co_return "A and B held the read lock together";
  }

  // Polls if the lock does not wait on the server.
  task<void> must_acquire(session& client, request r) {
    outcome<grant> reply = co_await client.acquire(r);
    while (reply.refused(refusal::busy) && loop_.now() + 2 * retry_interval < r.deadline) {
      co_await loop_.sleep_for(retry_interval);
      reply = co_await client.acquire(r);
    }
    require("acquire", reply);
  }

  task<void> must_release(session& client, request r) {
    const auto reply = co_await client.release(r);
    require("release", reply);
  }

  template <class T>
  void require(std::string_view call, const outcome<T>& reply) const {
    if (reply.done()) return;
    const std::string_view ending =
        reply.refused() ? name_of(reply.why_refused()) : name_of(reply.why_in_doubt());
    throw std::runtime_error(fmt::format(
        "{} failed ({}); check the user's permissions, the server's log and any proxy in between",
        call, last_error_.empty() ? ending : std::string_view(last_error_)));
  }

  request request_of(std::uint32_t client) const {
    return {.client = client,
            .lease = exercise_lease,
            .deadline = loop_.now() + step_timeout,
            .grace = reply_grace};
  }

  session& a() const { return *sessions_[0]; }
  session& b() const { return *sessions_[1]; }

  loop& loop_;
  driver& driver_;
  const exercise_plan& plan_;
  const std::uint32_t places_;  // A takes all of them, so that B has to wait
  std::string last_error_;
  std::array<std::unique_ptr<session>, 2> sessions_;
  bool releasing_ = false;
};

}  // namespace

task<checklist> exercise_lock(loop& l, driver& lock, const exercise_plan& plan) {
  exercise steps(l, lock, plan);
  co_return co_await steps.run();
}

}  // namespace lockmark::doctor
