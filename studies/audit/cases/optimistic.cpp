// Optimistic locks, whose acquire reads a version and whose release commits.
#include "studies/audit/cases/cases.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

task<std::uint64_t> stored_commits(stage& s, std::uint32_t key = 0) {
  const auto all = co_await s.run().direct(s.about().kind).commits(s.l(), s.in(patience));
  co_return all.at(s.key(key));
}

}  // namespace

task<void> conflict_is_detected(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join();
  const grant by_a = co_await a.take();
  const grant by_b = co_await b.take();
  stage::expect(by_a.token == by_b.token, "two reads without a commit see different versions");
  co_await b.give_up();
  const call_ptr late = co_await a.release();
  stage::expect(late->was_refused(refusal::conflict), "a commit overwrites a concurrent commit");
  const grant again = co_await a.take();
  stage::expect(again.token > by_a.token, "a commit does not increase the version");
  co_await a.give_up();
  const std::uint64_t on_key = co_await stored_commits(s);
  const std::uint64_t on_other_key = co_await stored_commits(s, 1);
  stage::expect(on_key == 2 && on_other_key == 0, "the server has the wrong number of commits");
}

task<void> commit_without_read(stage& s) {
  const party a = co_await s.join();
  const call_ptr commit = co_await a.release();
  const std::uint64_t stored = co_await stored_commits(s);
  stage::expect(commit->was_refused() && stored == 0, "a client can commit without reading");
}

task<void> one_commit_per_read(stage& s) {
  const party a = co_await s.join();
  co_await a.take();
  co_await a.give_up();
  const call_ptr again = co_await a.release();
  const std::uint64_t stored = co_await stored_commits(s);
  stage::expect(again->was_refused() && stored == 1, "one read allows two commits");
}

task<void> lost_reply_to_commit(stage& s) {
  const party a = co_await s.join({.is_victim = true});
  const std::uint64_t before = co_await stored_commits(s);
  co_await a.take();
  lose_replies(a);
  const call_ptr commit = co_await a.make_call(operation::release, soon, no_grace);
  stage::expect(commit->is_in_doubt(), "a commit without a reply is not in doubt");
  const std::uint64_t stored = co_await stored_commits(s);
  stage::expect(stored <= before + 1, "a commit is stored twice");
}

}  // namespace lockmark::audit::cases
