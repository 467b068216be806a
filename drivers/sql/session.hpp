// The base of all sessions on a SQL server: their connection pools, and statements that are each a
// transaction of their own.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/sql/pool.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::sql {

// The arguments of a new session. `l` and `rows` outlive it.
template <class Connector, class Table>
struct basic_opening {
  loop& l;
  Connector connector;
  const Table& rows;
  const instance& who;
};

template <backend_connector Connector, class Table>
class basic_session : public session {
 public:
  using connector_type = Connector;
  using table_type = Table;
  using opening_type = basic_opening<Connector, Table>;
  using connection_type = Connector::connection_type;
  using statement_type = Connector::statement_type;
  using answer_type = Connector::answer_type;

  explicit basic_session(const opening_type& o)
      : loop_(o.l), rows_(o.rows), pool_(o.l, o.connector, o.who) {
    for (std::uint32_t client = 0; client < o.who.clients; ++client) {
      owners_.push_back(o.who.id + '/' + std::to_string(client));
    }
    if (o.who.work != work_pool::other) return;
    instance for_work = o.who;
    for_work.on_login = nullptr;
    work_pool_.emplace(o.l, o.connector.for_other_statements(), for_work);
  }

  // Opens the connections. Called once, first. Throws no_server.
  virtual task<void> connect(time_point deadline) {
    co_await pool_.fill(deadline);
    if (work_pool_) co_await work_pool_->fill(deadline);
  }

  task<outcome<grant>> renew(request) override { co_return refusal::not_owner; }

  task<outcome<nothing>> work(request r) override {
    pool<Connector>& from = work_pool_ ? *work_pool_ : pool_;
    task<outcome<answer_type>> query =
        ask(from, r, Connector::select_one(), "run a query inside the lock");
    const outcome<answer_type> end = co_await std::move(query);
    if (!end.done()) co_return end.template without_value<nothing>();
    co_return nothing{};
  }

  bool alive() const override { return true; }  // rows outlive connections

  task<void> close() override {
    pool_.quit();
    if (work_pool_) work_pool_->quit();
    co_return;
  }

  traffic sent() const override {
    traffic all = pool_.sent();
    if (work_pool_) all += work_pool_->sent();
    return all;
  }

  std::string server() const override {
    const auto& at = pool_.connector().current_server();
    return to_string(host_port{at.host, at.port});
  }

 protected:
  // Runs one statement for the request's client. If it is refused, it had no effect, and `busy`
  // means that it lost to another transaction. `doing` completes "cannot ..." in error messages.
  task<outcome<answer_type>> ask(request r, statement_type statement, std::string_view doing) {
    return ask(pool_, r, std::move(statement), doing);
  }

  // Reports why a statement of ask() failed, and returns its outcome. That is done if the caller
  // handles the error itself. Throws no_server if retrying cannot help.
  virtual outcome<nothing> judge_error(const connection_type& c, const answer_type& failed,
                                       std::string_view doing) const = 0;

  // The time limit of a statement that is sent now.
  time_point reply_by(const request& r) const { return call_limits{r}.reply_by(loop_.now()); }

  // As stored in rows: "<instance>/<client>".
  const std::string& owner(const request& r) const { return owners_[r.client]; }

  loop& loop_;
  const Table& rows_;
  pool<Connector> pool_;

 private:
  task<outcome<answer_type>> ask(pool<Connector>& from, request r, statement_type statement,
                                 std::string_view doing) {
    connection_type* c = from.at_hand(r.client);
    if (c == nullptr) {
      const outcome<connection_type*> lent = co_await from.borrow(r.client, r);
      if (!lent.done()) co_return lent.template without_value<answer_type>();
      c = lent.value();
    }
    answer_type reply = co_await Connector::execute(*c, std::move(statement), reply_by(r));
    if (Connector::needs_reconnect(reply)) c->drop();
    from.give_back(r.client, *c);
    if (!reply.done()) {
      const outcome<nothing> end = judge_error(*c, reply, doing);
      if (!end.done()) co_return end.without_value<answer_type>();
    }
    co_return outcome<answer_type>{std::move(reply)};
  }

  std::optional<pool<Connector>> work_pool_;
  std::vector<std::string> owners_;  // by client
};

}  // namespace lockmark::sql
