#include "studies/audit/stage/grant_check.hpp"

#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

constexpr const char* without_request =
    "acquire reports success without sending a request to the server (is an await missing?)";
constexpr const char* without_reply =
    "acquire reports success before the server has replied (is an await missing?)";

task<void> acquire_unanswered(stage& s) {
  const party only = co_await s.join({.clients = 2});
  // A library may discover other addresses in its first call.
  const bool works = co_await only.tries_for(s.about().tolerance, 1s);
  if (!works) co_return;
  const call_record first = only.last_call().record;
  co_await only.release();
  only.network().set(proxy_mode::hold);
  const std::uint64_t bytes_before = only.network().bytes_from_client();
  const call_ptr held = only.start(operation::acquire, patience, s.about().tolerance, 1);
  co_await only.finish(held, std::min<duration>(200ms + 2 * (first.ended - first.began), 600ms));
  if (!held->succeeded()) {
    only.network().set(proxy_mode::pass);
    co_await only.finish(held, patience);
    co_return;
  }
  co_await s.l().sleep_for(100ms);  // for a request that the call did not wait for
  const bool has_sent = only.network().bytes_from_client() > bytes_before;
  const party rival = co_await s.join_rival();
  co_await rival.tries_for(0s, 300ms, 1);
  subject& lock = s.run().calibrated();
  if (rival.last_call().succeeded()) {
    lock.false_grant = has_sent ? without_reply : without_request;
    lock.bypasses_proxy = false;
  } else {
    lock.bypasses_proxy = true;
  }
}

task<void> check_and_clean_up(bench& on) {
  co_await on.prepare();
  co_await check_grants(on);
  co_await on.close_sessions();
  co_await on.wipe();
}

}  // namespace

task<void> check_grants(bench& on) {
  const subject& lock = on.about();
  if (!lock.is_external || lock.in_process || !has_rival(lock)) co_return;
  stage s(on);
  const stage::script play = acquire_unanswered;
  co_await s.play(play);
}

bool bypasses_proxy(const subject& s) {
  constexpr std::uint32_t keys = 4;
  const real_clock clock;
  loop l{clock};
  bench own(l, s, keys, 1);
  run_to_end(l, check_and_clean_up(own));
  return own.about().bypasses_proxy;
}

}  // namespace lockmark::audit
