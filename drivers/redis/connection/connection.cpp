#include "drivers/redis/connection/connection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "drivers/redis/connection/connection_pool.hpp"
#include "drivers/redis/connection/multiplexer.hpp"
#include "drivers/redis/protocol/replies.hpp"
#include "drivers/redis/protocol/slot.hpp"

namespace lockmark::redis {
namespace {

constexpr int wait_ms = 1000;  // Redisson's slavesSyncTimeout

// The errors of twemproxy and Envoy for a command that they could not forward.
bool was_not_forwarded(const reply& r) {
  return r.text == "ERR Connection refused" || r.text == "no upstream host";
}

// Their errors for a command that the server may have executed.
bool was_lost_by_proxy(const reply& r) {
  return r.text == "ERR Connection timed out" || r.text == "ERR Connection reset by peer" ||
         r.text == "ERR Broken pipe" || r.text == "upstream failure";
}

// An error's text without the parts that vary by key or script.
std::string cause_in(const reply& r) {
  const bool is_redirection = r.is_error("MOVED") || r.is_error("ASK");
  return excerpt(r.text.substr(0, r.text.find(is_redirection ? " " : " script: ")));
}

// Redirections and a missing script are part of normal operation.
bool is_node_error(const reply& r) {
  return r.is(reply::kind::error) && !r.is_error("MOVED") && !r.is_error("ASK") &&
         !r.is_error("TRYAGAIN") && !r.is_error("NOSCRIPT") && !is_denied(r);
}

}  // namespace

bool is_no_master(const reply& r) {
  // Redis 6 puts a script's name before the word.
  return r.is_error("LOADING") || r.is_error("MASTERDOWN") || r.is_error("READONLY") ||
         (r.is(reply::kind::error) && r.text.find("-READONLY ") != r.text.npos);
}

verdict judge(const reply& r, target::form how) {
  using form = target::form;
  constexpr auto is_one_of = [](const reply& e, auto... words) {
    return (e.is_error(words) || ...);
  };
  if (!r.is(reply::kind::error)) return verdict::answer;
  const bool not_now =
      is_one_of(r, "BUSY", "NOREPLICAS", "NOAUTH") || is_no_master(r) || was_not_forwarded(r) ||
      (how == form::cluster && is_one_of(r, "CLUSTERDOWN", "TRYAGAIN", "MOVED", "ASK"));
  return not_now ? verdict::not_now : verdict::unexpected;
}

connection::connection(loop& l, topology_cache& at, traffic& count)
    : connection(l, at.where(), count, nullptr) {
  at_ = &at;
}

connection::connection(loop& l, const target& where, traffic& count)
    : connection(l, where, count,
                 where.how == target::form::single
                     ? nullptr
                     : std::make_unique<topology_cache>(l, where, count)) {}

connection::connection(loop& l, const target& where, traffic& count,
                       std::unique_ptr<topology_cache> own)
    : loop_(l),
      own_(std::move(own)),
      at_(own_.get()),
      count_(count),
      how_(where.how),
      link_(l, where, count),
      last_(&link_) {}

void connection::share(multiplexers& shared) {
  shared_ = &shared;
  link_.share(shared);
}

task<void> connection::open(time_point deadline) {
  if (how_ == target::form::cluster) {
    if (at_->knows_the_cluster()) co_return;
    const bool known = co_await at_->look(deadline);
    if (!known) throw no_server(at_->reason());
    co_return;
  }
  const std::error_code error = co_await reach(link_, deadline);
  if (!error) co_return;
  if (error == asio::error::eof && link_.where().db != 0) {
    throw no_server(fmt::format("{}; if it is a proxy without SELECT, remove /{} from the URL",
                                sentence(link_.where(), error), link_.where().db));
  }
  const bool no_master = how_ == target::form::sentinel && !at_->reason().empty();
  throw no_server(no_master ? at_->reason() : sentence(link_.where(), error));
}

// The path of every command of a run: one coroutine, and one more while it waits for bytes
// on a connection of its own.
task<outcome<reply>> connection::exchange_on(link& on, time_limit until, const script* fallback,
                                             errors treatment) {
  std::error_code error;
  time_point now = loop_.now();
  if ((!leads_to_master(on) || on.is_idle(now)) && !until.is_exhausted(now)) {
    if (!on.is_open() || on.is_idle(now)) co_await on.close_if_stale();
    if (!leads_to_master(on)) {
      error = co_await reach(on, until.connect_by(now));
      // Without a known primary, the link still points at a sentinel.
      if (error && (how_ != target::form::sentinel || on.at() == at_->master()))
        note_request(on, now, true);
      now = loop_.now();
      if (!error && until.has_timed_out(now) && !until.is_exhausted(now)) {
        co_return refusal::deadline;
      }
    }
  }
  if (error && is_no_redis(error)) throw no_server(sentence(on.where(), error));
  while (true) {
    // Not refusal::deadline: without a reply, nobody knows whether the server is there.
    if (error || until.is_exhausted(now)) co_return unavailable(error, treatment);
    if (is_withdrawn()) co_return refusal::unavailable;
    const time_point reply_by = until.reply_by(now);
    const std::size_t written = on.begin_write(out_, 1 + followers_, error);
    if (!error && written < out_.size()) {
      error = co_await on.finish_write(std::string_view{out_}.substr(written), reply_by);
    }
    // A command that was not sent completely is not executed.
    if (error) {
      on.close();
      note_request(on, now, true);
      co_return unavailable(error, treatment);
    }
    ++count_.round_trips;
    reply r;
    lane* const shared = on.shared();
    if (++on.owed() == 1 && shared != nullptr && shared->is_open()) {
      co_await shared->arrival(reply_by);
      if (shared->take(r)) --on.owed();
    }
    for (; on.owed() > 0; --on.owed()) {
      while (!on.parse(r, error) && !error) {
        const received got = co_await on.receive(reply_by);
        on.feed(got, reply_by, error);
      }
      if (error) break;
    }
    note_request(on, now, error || is_node_error(r));
    if (error) co_return lost(on, error, treatment);
    if (!r.is(reply::kind::error)) {
      if (treatment == errors::throw_them) demand_shape(on, r);
      co_return std::move(r);
    }
    on.owed() += followers_;  // they are executed even if the first failed
    if (treatment == errors::are_answers) co_return std::move(r);
    if (fallback == nullptr || !r.is_error("NOSCRIPT")) {
      const outcome<reply> failed = judged(on, r);
      if (!until.waits_for_master || !is_no_master(r) || on.where().one_of_several)
        co_return failed;
      co_return co_await resend_to_master(until, fallback);
    }
    out_ = as_eval(out_, *std::exchange(fallback, nullptr));
    now = loop_.now();
  }
}

task<outcome<reply>> connection::resend_to_master(time_limit until, const script* fallback) {
  constexpr duration interval = std::chrono::milliseconds{10};
  until.waits_for_master = false;
  const time_point retry_until = until.queue_until(loop_.now());
  while (loop_.now() + 2 * interval < retry_until) {
    co_await loop_.sleep_for(interval);
    if (name_of_command(out_) != "EVALSHA") fallback = nullptr;
    outcome<reply> said = co_await exchange_on(link_, until, fallback, errors::throw_them);
    if (!said.refused()) co_return said;
  }
  co_return refusal::unavailable;
}

// Closes the connection to a server that is not the master; the next command looks for the master.
outcome<reply> connection::judged(link& on, const reply& r) {
  if (judge(r, how_) == verdict::not_now) {
    note_failure(cause_in(r));
    if (is_no_master(r) || r.is_error("NOAUTH")) {
      on.close();
      on.back_off();
      if (how_ == target::form::single && at_ != nullptr) at_->note_demotion();
    }
    return refusal::unavailable;
  }
  if (was_lost_by_proxy(r)) {
    note_failure(cause_in(r));
    return doubt::connection_lost;
  }
  throw no_server(answered_with_error(on.where().name(), name_of_command(out_), r));
}

void connection::note_request(const link& on, time_point sent, bool failed) const {
  if (at_ == nullptr) return;
  const time_point read =
      on.shared() != nullptr ? on.shared()->last_received() : on.last_received();
  at_->report_request(on, sent, failed ? loop_.now() : read, failed);
}

void connection::note_failure(std::string cause, errors treatment) {
  failure_ = std::move(cause);
  if (treatment == errors::throw_them && at_ != nullptr) at_->report_error(failure_);
}

// Without an error, the call ran out of time.
refusal connection::unavailable(std::error_code error, errors treatment) {
  if (error && how_ == target::form::sentinel && !at_->login_refusal().empty()) {
    note_failure(at_->login_refusal(), treatment);
    return refusal::unavailable;
  }
  note_failure(error ? sentence(link_.where(), error)
                     : fmt::format("no time was left to send a command to {}", name()),
               treatment);
  return refusal::unavailable;
}

doubt connection::lost(link& on, std::error_code error, errors treatment) {
  on.close();
  if (is_no_redis(error)) throw no_server(sentence(on.where(), error));
  note_failure(sentence(on.where(), error), treatment);
  return error == std::errc::timed_out ? doubt::deadline : doubt::connection_lost;
}

void connection::demand_shape(const link& on, const reply& r) const {
  if (is_answer_to(out_, r)) return;
  throw no_server(answered_wrongly(on.where().name(), name_of_command(out_), r));
}

// --- replicas ---

// Waits for replicas: for a given number, or for all as Redisson's client does unless the server is
// single. Source: CommandAsyncService.syncedEval of Redisson 3.52 to 4.7.
//
// The master's number of replicas is asked once and trusted until their confirmations contradict
// it. A master without replicas is not waited for.

// Of the master that the command in out_ goes to. None if it cannot be asked: the command will fail
// the same way. A refusal: the call timed out during the login.
task<outcome<replication>> connection::ask_replication(time_limit until, bool to_disk) {
  const time_point deadline = until.connect_by(loop_.now());
  const bool is_cluster = how_ == target::form::cluster;
  link* on = &link_;
  if (is_cluster) on = co_await still_serving(slot_of(routing_key(out_)), deadline);
  if (on == nullptr) co_return replication{};
  if (!leads_to_master(*on)) {
    const std::error_code error = co_await reach(*on, deadline);
    if (until.has_timed_out(loop_.now())) {
      co_return error ? unavailable(error, errors::throw_them) : refusal::deadline;
    }
    if (error) co_return replication{};
  }
  std::optional<replication>& kept = at_->replication_of(on->at());
  if (kept) co_return *kept;
  std::string command = std::exchange(out_, {});
  append_command(out_, "INFO", to_disk ? "ALL" : "replication");
  const outcome<reply> said = co_await exchange_on(*on, deadline, nullptr, errors::are_answers);
  out_ = std::move(command);
  if (!said.done()) co_return replication{};
  const std::string& info = said.value().text;
  kept = replication{
      .replicas = static_cast<std::int64_t>(number_in(info_field(info, "connected_slaves"))),
      .to_disk = to_disk && info_field(info, "aof_enabled") == "1" && has_waitaof(info)};
  co_return *kept;
}

task<outcome<replicated_reply>> connection::exchange_replicated(time_limit until, bool to_disk,
                                                                const script& fallback) {
  if (pool_ != nullptr) {
    const connection_pool::loan lent = co_await pool_->borrow(this, until);
    if (!lent) co_return not_lent(until);
    co_return co_await lent->exchange_replicated(until, to_disk, fallback);
  }
  replication of_master;
  if (at_ != nullptr) {
    const outcome<replication> asked = co_await ask_replication(until, to_disk);
    if (asked.refused()) co_return asked.why_refused();
    of_master = asked.value();
  }
  outcome<replicated_reply> ending = co_await exchange_confirmed(until, of_master, &fallback);
  if (ending.done() && ending.value().wait_denied && at_ != nullptr) {
    // The preflight check has warned that replicas are not waited for.
    at_->replication_of(last_->at()) = replication{};
    replicated_reply unconfirmed;
    unconfirmed.said = ending.value().said;
    co_return unconfirmed;
  }
  const bool other = ending.done() && ending.value().confirmed != of_master.replicas;
  if (other && at_ != nullptr) at_->replication_of(last_->at()).reset();
  co_return ending;
}

task<outcome<replicated_reply>> connection::exchange_confirmed(time_limit until,
                                                               replication of_master,
                                                               const script* fallback) {
  if (pool_ != nullptr) {
    const connection_pool::loan lent = co_await pool_->borrow(this, until);
    if (!lent) co_return not_lent(until);
    co_return co_await lent->exchange_confirmed(until, of_master, fallback);
  }
  replicated_reply result;
  result.replicas = of_master.replicas;
  if (result.replicas > 0) {
    if (of_master.to_disk) {
      append_command(out_, "WAITAOF", 1, result.replicas, wait_ms);
    } else {
      append_command(out_, "WAIT", result.replicas, wait_ms);
    }
    followers_ = 1;
  }
  const outcome<reply> said = co_await exchange(until, fallback, errors::throw_them);
  followers_ = 0;
  if (!said.done()) co_return said.without_value<replicated_reply>();
  result.said = said.value();
  if (result.replicas == 0) co_return result;
  reply confirmed;
  const std::error_code error = co_await last_->read(confirmed, until.reply_by(loop_.now()));
  if (error) co_return lost(*last_, error, errors::throw_them);
  // WAITAOF counts the master itself, and then the replicas.
  if (of_master.to_disk && is_pair_of_numbers(confirmed)) {
    result.confirmed = confirmed.parts[1].number;
    co_return result;
  }
  // An error confirms nothing.
  const bool counts = !of_master.to_disk && confirmed.is(reply::kind::integer);
  if (!counts && !confirmed.is(reply::kind::error)) {
    const char* const command = of_master.to_disk ? "WAITAOF" : "WAIT";
    throw no_server(answered_wrongly(last_->where().name(), command, confirmed));
  }
  result.confirmed = confirmed.number;
  result.wait_denied = is_denied(confirmed);
  co_return result;
}

// --- outside of locks ---

task<reply> connection::demand_sent(time_point deadline) {
  if (pool_ == nullptr && how_ != target::form::cluster && !link_.is_open())
    co_await open(deadline);
  const outcome<reply> said = co_await exchange(deadline, nullptr, errors::are_answers);
  if (said.done()) co_return said.value();
  throw no_server(failure_);
}

task<reply> connection::probe_sent(time_point deadline, duration patience) {
  if (pool_ != nullptr) {
    const connection_pool::loan lent = co_await pool_->borrow(this, deadline);
    if (!lent) throw no_server(sentence(link_.where(), std::make_error_code(std::errc::timed_out)));
    co_return co_await lent->probe_sent(deadline, patience);
  }
  if (!link_.is_open()) co_await open(deadline);
  co_await replace_if_stale(deadline);
  const time_point sent = loop_.now();
  const time_point limit = std::min(deadline, sent + patience);
  const outcome<reply> said = co_await exchange(limit, nullptr, errors::are_answers);
  if (said.done()) co_return said.value();
  if (said.refused()) throw no_server(failure_);
  const bool timed_out = said.why_in_doubt() == doubt::deadline;
  const bool is_partial = timed_out && link_.last_received() > sent;
  if (is_partial) throw no_server(failure_);
  const std::error_code error = co_await reach(*last_, deadline);
  if (error) throw no_server(sentence(link_.where(), error));
  reply denied;
  denied.what = reply::kind::error;
  denied.text =
      timed_out ? "unsupported command (no reply)" : "unsupported command (connection closed)";
  co_return denied;
}

task<bool> connection::replace_if_stale(time_point deadline) {
  if (pool_ != nullptr) co_return false;
  if (!last_->is_open()) co_return true;
  if (last_->is_idle(loop_.now())) co_await last_->close_if_stale();
  if (last_->is_open()) co_return false;
  co_await reach(*last_, deadline);
  co_return true;
}

task<std::vector<target>> connection::masters(time_point deadline) {
  std::vector<target> each{link_.where()};
  if (how_ != target::form::cluster) co_return each;
  const bool known = co_await at_->look(deadline);
  if (!known) throw no_server(at_->reason());
  target one = each.front();
  one.how = target::form::single;
  one.nat.clear();  // these addresses are translated already
  each.clear();
  for (const host_port& at : at_->masters()) {
    one.hosts = {at};
    each.push_back(one);
  }
  co_return each;
}

// --- without waiting ---

void connection::post_sent() {
  if (pool_ != nullptr) return pool_->post(*this);
  link* const on = how_ == target::form::cluster ? serving(slot_of(routing_key(out_))) : &link_;
  if (on == nullptr || !on->is_open()) return;
  if (on->write_now(out_, 1)) return on->close();
  ++on->owed();
}

bool connection::owed() const {
  if (pool_ != nullptr) return pool_->owed();
  const auto owes = [](const auto& l) { return l->owed() > 0; };
  return link_.owed() > 0 || std::ranges::any_of(nodes_, owes);
}

task<bool> connection::settle(time_point deadline) {
  if (pool_ != nullptr) co_return co_await pool_->settle(deadline);
  std::vector<link*> all{&link_};
  for (const auto& l : nodes_) all.push_back(l.get());
  bool all_came = true;
  for (link* const l : all) {
    for (reply r; l->owed() > 0;) {
      const std::error_code error = co_await l->read(r, deadline);
      if (error) {
        l->close();  // no replies are due any more
        all_came = false;
      } else {
        --l->owed();
      }
    }
  }
  co_return all_came;
}

void connection::close() {
  link_.close();
  for (const auto& l : nodes_) l->close();
}

}  // namespace lockmark::redis
