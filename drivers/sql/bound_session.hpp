// A session whose locks belong to connections. A connection stays with its client while it holds a
// key, and a broken connection has lost all its keys.
//
// This class tracks the holds and chooses the connections. A lock supplies its statements and the
// meaning of their answers, with the five functions below. Only recover() is a coroutine, so a
// grant and its release take one frame each.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "harness/api/driver.hpp"

namespace lockmark::sql {

enum class hold_scope : std::uint8_t {
  // The server counts repeated acquires, and each key is released separately.
  session,
  // Repeated acquires are counted here. The last release or a failed acquire ends the transaction,
  // and with it all of its keys.
  transaction,
};

// One acquire on one connection.
template <class Connection>
struct basic_lock_call {
  Connection& link;
  const request& r;
  bool is_held = false;    // the client has this key already
  bool is_try = false;     // the deadline had passed when the call began
  std::uint64_t sold = 0;  // the lock sets this if its statement also reads the stock
};

// `Session` is a backend's basic_session.
template <class Session>
class basic_bound_session : public Session {
 public:
  using connection_type = Session::connection_type;
  using answer_type = Session::answer_type;
  using pending_type = Session::connector_type::pending_type;
  using lock_call = basic_lock_call<connection_type>;

  basic_bound_session(const Session::opening_type& o, hold_scope kind)
      : Session(o), in_transaction_(kind == hold_scope::transaction), clients_(o.who.clients) {}

  task<outcome<grant>> acquire(request r) final {
    const bool is_try = r.deadline <= this->loop_.now();
    client_holds& client = clients_[r.client];
    hold* const held = find(r);
    if (held != nullptr && in_transaction_) {
      ++held->depth;
      co_return grant{};
    }
    if (r.joins && (client.holds.empty() || !is_intact(r, *client.holds.back().link))) {
      co_return refusal::unavailable;
    }
    connection_type* c = held != nullptr ? held->link
                         : r.joins       ? client.holds.back().link
                                         : this->pool_.at_hand(r.client);
    if (c == nullptr) {
      const outcome<connection_type*> lent = co_await this->pool_.borrow(r.client, r);
      if (!lent.done()) co_return lent.template without_value<grant>();
      c = lent.value();
    }
    lock_call call{.link = *c, .r = r, .is_held = held != nullptr, .is_try = is_try};
    answer_type reply = co_await send_lock(call);
    if (!reply.done() || !is_grant(call, reply)) {
      const outcome<grant> end = co_await recover(call, reply);
      if (!end.done()) co_return abandon(r, *c, end);
    }
    if (held != nullptr) {
      ++held->depth;
    } else {
      client.holds.push_back({.key = r.key, .link = c, .sold = call.sold});
      client.has_lost = false;
    }
    co_return grant{};
  }

  task<outcome<nothing>> release(request r) final {
    hold* const held = find(r);
    if (held == nullptr) co_return refusal::not_owner;
    client_holds& client = clients_[r.client];
    connection_type& c = *held->link;
    if (--held->depth == 0) client.holds.erase(client.holds.begin() + (held - client.holds.data()));
    const bool is_last = !holds_any_on(r, c);
    if (!is_last && in_transaction_) co_return nothing{};
    const answer_type reply = co_await send_unlock(c, r);
    const outcome<nothing> end = judge_unlock(c, reply);
    if (is_last) this->pool_.give_back(r.client, c);
    if (!end.done()) client.has_lost = true;
    co_return end;
  }

  // False from the loss of a key until its client's next grant.
  bool alive() const final {
    return std::ranges::none_of(clients_, [](const client_holds& client) {
      return client.has_lost ||
             std::ranges::any_of(client.holds, [](const hold& h) { return h.link->broken(); });
    });
  }

 protected:
  // Sends the statement that takes the key.
  virtual pending_type send_lock(const lock_call& call) = 0;
  // REQUIRES: reply.done().
  virtual bool is_grant(lock_call& call, const answer_type& reply) = 0;
  // Handles any other answer. It may still get the key. Otherwise it undoes the statement, and for
  // hold_scope::transaction the whole transaction.
  virtual task<outcome<grant>> recover(lock_call& call, answer_type& reply) = 0;
  // Releases one level of the key, or commits the transaction.
  virtual pending_type send_unlock(connection_type& c, const request& r) = 0;
  // Any outcome but done means that the key was lost.
  virtual outcome<nothing> judge_unlock(connection_type& c, const answer_type& reply) = 0;

  struct hold {
    std::uint32_t key = 0;
    connection_type* link = nullptr;
    unsigned depth = 1;  // how often its owner has acquired it
    std::uint64_t sold = 0;
  };

  // The hold of the request's client on its key. Null if there is none, or if it was lost.
  hold* find(const request& r) {
    std::vector<hold>& holds = clients_[r.client].holds;
    const auto held = std::ranges::find(holds, r.key, &hold::key);
    return held != holds.end() && is_intact(r, *held->link) ? &*held : nullptr;
  }

  // Implements row_session::read() for a lock that sets lock_call::sold.
  task<outcome<std::uint64_t>> read_sold(const request& r) {
    const hold* const held = find(r);
    if (held == nullptr) co_return refusal::unavailable;
    co_return held->sold;
  }

  const bool in_transaction_;

 private:
  struct client_holds {
    std::vector<hold> holds;
    bool has_lost = false;
  };

  // A rollback also frees the attempt's earlier keys, so its refusal must not invite a retry.
  outcome<grant> abandon(const request& r, connection_type& c, outcome<grant> end) {
    if (in_transaction_ || !holds_any_on(r, c)) drop_holds_on(r, c);
    if (r.joins && in_transaction_ && end.refused(refusal::busy)) return refusal::deadline;
    return end;
  }

  // If the connection is broken, reports that, forgets its holds and returns it to the pool.
  bool is_intact(const request& r, connection_type& c) {
    if (!c.broken()) return true;
    clients_[r.client].has_lost = true;
    this->pool_.report(Session::connector_type::explain_lost_hold(c));
    drop_holds_on(r, c);
    return false;
  }

  bool holds_any_on(const request& r, const connection_type& c) const {
    return std::ranges::contains(clients_[r.client].holds, &c, &hold::link);
  }

  void drop_holds_on(const request& r, connection_type& c) {
    std::erase_if(clients_[r.client].holds, [&c](const hold& h) { return h.link == &c; });
    this->pool_.give_back(r.client, c);
  }

  std::vector<client_holds> clients_;
};

}  // namespace lockmark::sql
