#include "drivers/exec/session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

namespace lockmark::exec {
namespace {

// A helper ends the run instead of replying if an exception looks like a mistake in the adapter. It
// may put the operation before the exception.
reply_details details_of_failure(operation op, std::string_view failure) {
  const std::string start = fmt::format("{}: ", name_of(op));
  if (failure.starts_with(start)) failure.remove_prefix(start.size());
  return {.error = quoted_line(failure.substr(0, failure.find('\n'))),
          .trace = std::string(failure)};
}

// Exchanges planned cycles and their events with the adapter.
class exec_cycles final : public cycle_session {
 public:
  // `last_id` numbers all requests to `adapter`. The references must outlive this.
  exec_cycles(loop& l, link& adapter, call_failures& failures, std::uint64_t& last_id,
              std::uint32_t clients, key_namer name_of)
      : loop_(l),
        link_(adapter),
        failures_(failures),
        last_id_(last_id),
        clients_(clients),
        format_{.name_of = std::move(name_of)},
        rules_(clients, false) {}

  task<void> start(cycle_plan plan, time_point limit) override {
    format_.is_open = plan.is_open;
    format_.epoch = std::chrono::floor<std::chrono::milliseconds>(loop_.now());
    rules_ = cycle_rules(clients_, plan.is_open);
    std::string line = plan_line(++last_id_, plan, format_.epoch);
    co_await request_report(std::move(line), limit);
  }

  task<cycle_report> exchange(std::span<const planned_cycle> cycles, cycle_order order,
                              time_point limit) override {
    const time_point now = loop_.now();
    for (const planned_cycle& cycle : cycles) rules_.sent(cycle, now);
    return request_report(cycles_line(++last_id_, cycles, order, format_), limit);
  }

 private:
  task<cycle_report> request_report(std::string line, time_point limit) {
    const time_point asked = loop_.now();
    answer said = co_await link_.ask_for_report(last_id_, std::move(line), limit);
    const time_point read = loop_.now();
    cycle_report report{.until = format_.epoch + said.until};
    refuse_if(cycle_rules::problem_with_until(report.until, asked, read));
    report.until = std::min(report.until, read);
    report.events.reserve(said.events.size());
    for (const reported_event& e : said.events) report.events.push_back(checked(e, read));
    failures_.check(read);
    co_return report;
  }

  cycle_event checked(const reported_event& reported, time_point read) {
    using type = cycle_event::type;
    cycle_event e{.what = reported.what,
                  .client = reported.client,
                  .at = format_.epoch + reported.since_epoch,
                  .value = reported.value,
                  .ending = reported.ending};
    refuse_if(rules_.problem_with(e, read));
    const bool is_release = e.what == type::releasing || e.what == type::released;
    const operation op = is_release ? operation::release : operation::acquire;
    if (e.what == type::start || e.what == type::releasing) {
      failures_.started(op, e.client);
    } else if (e.what != type::gave_up && e.what != type::skipped) {
      e.error = failures_.ended(op, e.client, e.ending, reported.thrown, read);
    }
    return e;
  }

  void refuse_if(const std::string& problem) {
    if (problem.empty()) return;
    link_.fail(fmt::format("sent an invalid report of its cycles: {}", problem));
    throw no_server(link_.sentence());
  }

  loop& loop_;
  link& link_;
  call_failures& failures_;
  std::uint64_t& last_id_;
  const std::uint32_t clients_;
  cycle_format format_;
  cycle_rules rules_;
};

}  // namespace

exec_session::exec_session(loop& l, std::unique_ptr<link> talk, bool renews, const instance& who,
                           std::uint64_t key_count, key_namer name_of, bool runs_cycles)
    : loop_(l),
      link_(std::move(talk)),
      renews_(renews),
      key_count_(key_count),
      name_of_(std::move(name_of)),
      failures_(*link_),
      on_error_(who.on_error),
      on_no_reply_(who.on_no_reply) {
  if (runs_cycles) {
    cycles_ = std::make_unique<exec_cycles>(l, *link_, failures_, last_id_, who.clients, name_of_);
  }
  for (std::uint32_t client = 0; client < who.clients; ++client) clients_.emplace_back(l);
  link_->on_late = [this](const answer& late) { finish_overdue(late); };
  link_->on_loss = [this](const answer& said) { return report_loss(said); };
}

task<outcome<grant>> exec_session::acquire(request r) {
  return call(operation::acquire, r);
}

task<outcome<grant>> exec_session::renew(request r) {
  if (!renews_) {
    throw usage_error(
        link_->sentence("the job renews leases, but the adapter's reply to hello does not list "
                        "\"renewable\" in \"features\""));
  }
  return call(operation::renew, r);
}

task<outcome<nothing>> exec_session::release(request r) {
  cancel_automatic_release(r);
  const auto gone = co_await call(operation::release, r);
  // An interrupted release may have reached the server, whatever the adapter says.
  if (gone.refused() && last_reply(r.client).cancelled) co_return doubt::connection_lost;
  if (!gone.done()) co_return gone.without_value<nothing>();
  co_return nothing{};
}

task<outcome<grant>> exec_session::call(operation op, request r) {
  client_state& client = clients_.at(r.client);
  if (op == operation::release && client.late_key == r.key) client.late_key.reset();
  if (op == operation::acquire && (client.overdue > 0 || client.late_key)) {
    const bool caught_up = co_await wait_for_overdue_calls(r);
    if (!caught_up) {
      on_no_reply_();
      co_return doubt::deadline;
    }
  }
  const time_point asked = loop_.now();
  const std::uint64_t id = ++last_id_;
  const bool old_handle = op != operation::acquire && std::exchange(client.old_handle, false);
  std::string line = call_line(op, id, r, r.deadline - asked, r.grace, name(r), old_handle);
  const time_point limit = waits_forever_ ? time_point::max() : external_reply_limit(r);
  failures_.started(op, r.client);
  client.last_id = id;
  client.last_reply = {};
  const auto said = co_await link_->ask(id, std::move(line), limit);
  if (!said) {
    if (link_->dead()) {
      client.last_reply = details_of_failure(op, link_->reported_failure());
      co_return doubt::connection_lost;
    }
    add_overdue(id, {r, asked, op == operation::acquire});
    on_no_reply_();
    co_return doubt::deadline;
  }
  if (said->reconnects) sent_.reconnects = *said->reconnects;
  const duration pipe = pipe_of(loop_.now() - asked, said->at);
  sent_.pipe_ns += static_cast<std::uint64_t>(pipe.count());
  const outcome<nothing> ending =
      said->ending->done() ? nothing{} : said->ending->without_value<nothing>();
  std::string error = failures_.ended(op, r.client, ending, {said->text, said->trace}, loop_.now());
  client.last_reply = {said->confirmed, said->cancelled, std::move(error), said->called_library};
  if (!client.last_reply.error.empty()) {
    client.last_reply.trace = link_->without_secrets(said->trace);
    on_error_(client.last_reply.error);
  }
  failures_.check(loop_.now());
  if (!said->ending->done()) co_return *said->ending;
  grant g = said->ending->value();
  g.pipe = pipe;
  g.pipe_unknown = !said->at;
  if (said->valid) g.valid_until = (said->at ? said->at->ended : asked) + *said->valid;
  co_return g;
}

void exec_session::cancel(std::uint32_t client) {
  link_->notify(cancel_line(clients_.at(client).last_id, client));
}

// A client's next acquire waits here rather than in the child. Otherwise the release of a late
// grant would queue behind that acquire and free the lock while the client holds it.
task<bool> exec_session::wait_for_overdue_calls(request r) {
  client_state& client = clients_.at(r.client);
  client.caught_up.clear();
  if (!link_->dead() && !client.late_key) co_await client.caught_up.wait_until(r.deadline);
  if (link_->dead()) throw no_server(link_->sentence());
  co_return client.overdue == 0 && !client.late_key;
}

std::size_t exec_session::overdue_clients() const {
  if (link_->dead()) return 0;
  const auto is_overdue = [](const client_state& c) { return c.overdue > 0; };
  return static_cast<std::size_t>(std::ranges::count_if(clients_, is_overdue));
}

time_point exec_session::overdue_since() const {
  time_point latest = time_point::min();
  if (link_->dead()) return latest;
  for (const auto& [id, call] : overdue_) {
    latest = std::max({latest, call.asked, external_reply_limit(call.sent)});
  }
  return latest;
}

void exec_session::add_overdue(std::uint64_t id, const overdue_call& late) {
  overdue_.emplace(id, late);
  ++clients_.at(late.sent.client).overdue;
}

// The caller's own release queues behind its overdue acquire, so a second one is not needed.
void exec_session::cancel_automatic_release(const request& r) {
  if (clients_.at(r.client).overdue == 0) return;
  for (auto& [id, late] : overdue_) {
    if (late.sent.client == r.client && late.sent.key == r.key) late.release_if_granted = false;
  }
}

void exec_session::finish_overdue(const answer& late) {
  const auto found = overdue_.extract(late.id);
  if (found.empty()) return;
  const auto& [r, asked, release_if_granted] = found.mapped();
  client_state& client = clients_.at(r.client);
  const bool is_held = release_if_granted && late.ending->done();
  // A nested acquire only adds a level to a hold that the caller already has.
  if (is_held && on_late_grant && !r.is_follow_up) {
    client.late_key = r.key;
    grant g = late.ending->value();
    if (late.valid) g.valid_until = (late.at ? late.at->ended : asked) + *late.valid;
    on_late_grant({r, asked, g});
  } else if (is_held) {
    const std::uint64_t id = ++last_id_;
    add_overdue(id, {r, loop_.now(), false});
    link_->tell(id,
                call_line(operation::release, id, r, std::chrono::seconds{1}, duration{}, name(r)));
  }
  if (--client.overdue == 0) client.caught_up.set();
}

std::string exec_session::report_loss(const answer& said) const {
  if (said.what == answer::kind::alive) {
    if (on_session_lost) on_session_lost();
    return {};
  }
  if (said.client >= clients_.size()) {
    return fmt::format(R"("client" is {}; expected the "client" of an acquire, which is below {})",
                       said.client, clients_.size());
  }
  if (said.key >= key_count_) {
    return fmt::format(R"("lost" is {}; expected the "key" of an acquire, which is below {})",
                       said.key, key_count_);
  }
  if (on_lost) {
    on_lost(static_cast<std::uint32_t>(said.client), static_cast<std::uint32_t>(said.key));
  }
  return {};
}

// A client that died while idle has failed as well.
task<void> exec_session::close() {
  const std::string why = link_->dead() ? link_->sentence() : std::string{};
  co_await link_->end();
  if (!why.empty()) throw no_server(why);
}

}  // namespace lockmark::exec
