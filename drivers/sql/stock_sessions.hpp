// The sessions on a run's stock table: the rows that another lock guards, and the strategies that
// need no lock.
//
// `Session` is a backend's session with a pool_ and with this function, which returns the value
// that was read or the number of changed rows. The request's deadline ends an update's wait for its
// row, but never a commit or a rollback.
//
//   task<outcome<std::uint64_t>> execute(connection&, request, stock_step)
#pragma once

#include <utility>
#include <vector>

#include "drivers/sql/options.hpp"
#include "drivers/sql/stock.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::sql {

inline outcome<nothing> changed_a_row(const outcome<std::uint64_t>& rows) {
  if (!rows.done()) return rows.without_value<nothing>();
  if (rows.value() == 0) return refusal::conflict;
  return nothing{};
}

// A client keeps its connection from its first statement until its transaction ends.
template <class Session>
class guarded_rows final : public Session, public row_session {
 public:
  explicit guarded_rows(const auto& opening) : Session(opening), open_(opening.who.clients) {}

  task<outcome<grant>> acquire(request) override {
    throw std::logic_error("guarded rows are not a lock");
  }
  task<outcome<nothing>> release(request) override { co_return refusal::not_owner; }
  row_session* rows() override { return this; }

  task<outcome<std::uint64_t>> read(const request& r) override {
    return run(r, {stock_statement::read});
  }
  task<outcome<nothing>> write(const request& r, std::uint64_t sold, std::uint64_t token) override {
    return change(
        r, {token == 0 ? stock_statement::write : stock_statement::write_if_claimed, sold, token});
  }
  task<outcome<nothing>> claim(const request& r, std::uint64_t token) override {
    return change(r, {stock_statement::claim, token});
  }
  task<outcome<nothing>> commit(const request& r) override {
    return change(r, {stock_statement::commit});
  }

 private:
  task<outcome<nothing>> change(request r, stock_step step) {
    const outcome<std::uint64_t> end = co_await run(r, step);
    if (!end.done()) co_return end.without_value<nothing>();
    co_return nothing{};
  }

  task<outcome<std::uint64_t>> run(request r, stock_step step) {
    auto& link = open_[r.client];
    step.in_transaction = true;
    step.begins = link == nullptr;
    if (step.begins) {
      const auto lent = co_await this->pool_.borrow(r.client, r);
      if (!lent.done()) co_return lent.template without_value<std::uint64_t>();
      link = lent.value();
    }
    outcome<std::uint64_t> end = co_await this->execute(*link, r, step);
    if (step.is_update() && end.done() && end.value() == 0) end = refusal::conflict;
    if (!end.done() && link->connected()) {
      const stock_step undo{stock_statement::rollback};
      const auto undone = co_await this->execute(*link, r, undo);
      if (!undone.done()) link->drop();
    }
    if (!end.done() || step.what == stock_statement::commit)
      this->pool_.give_back(r.client, *std::exchange(link, nullptr));
    co_return end;
  }

  std::vector<typename Session::connection_type*> open_;  // by client
};

// To the harness, these are optimistic locks. Each statement commits by itself.
//
//   statement            acquire      release
//   write                SELECT       UPDATE
//   write_if_unchanged   SELECT       UPDATE, unless the row has changed
//   sell                 UPDATE       nothing
template <class Session>
class lockless_rows final : public Session, public row_session {
 public:
  lockless_rows(const auto& opening, stock_statement update, std::uint64_t stock)
      : Session(opening), update_(update), items_(items_in(stock)), pending_(opening.who.clients) {}

  task<outcome<grant>> acquire(request r) override {
    const bool sells = update_ == stock_statement::sell;
    const stock_step first{sells ? update_ : stock_statement::read, items_};
    const outcome<std::uint64_t> end = co_await run(r, first);
    if (end.in_doubt() && !sells) co_return refusal::unavailable;
    if (!end.done()) co_return end.without_value<grant>();
    if (sells && end.value() == 0 && items_ == items_in(0)) co_return refusal::conflict;
    // The atomic update reveals only whether an item was left.
    const std::uint64_t sold = !sells ? end.value() : end.value() == 0 ? items_ : 0;
    pending_[r.client] = {.what = update_, .condition = sold};
    co_return grant{};
  }

  task<outcome<nothing>> release(request r) override {
    if (update_ == stock_statement::sell) co_return nothing{};
    const outcome<std::uint64_t> end = co_await run(r, pending_[r.client]);
    co_return changed_a_row(end);
  }

  row_session* rows() override { return this; }
  task<outcome<std::uint64_t>> read(const request& r) override {
    co_return pending_[r.client].condition;
  }
  task<outcome<nothing>> write(const request& r, std::uint64_t sold, std::uint64_t) override {
    pending_[r.client].value = sold;
    co_return nothing{};
  }

 private:
  task<outcome<std::uint64_t>> run(request r, stock_step step) {
    const auto lent = co_await this->pool_.borrow(r.client, r);
    if (!lent.done()) co_return lent.template without_value<std::uint64_t>();
    const outcome<std::uint64_t> end = co_await this->execute(*lent.value(), r, step);
    this->pool_.give_back(r.client, *lent.value());
    co_return end;
  }

  const stock_statement update_;
  const std::uint64_t items_;
  std::vector<stock_step> pending_;  // by client
};

// The entry in `lockmark list` for lockless_rows with this statement.
inline lock_kind lockless_kind(std::string_view name, std::string_view topologies,
                               stock_statement update,
                               std::unique_ptr<driver> (*make)(const driver_setup&,
                                                               stock_statement)) {
  lock_kind kind{.name = name,
                 .summary =
                     "an UPDATE that succeeds only if the row's counter has not changed since it "
                     "was read. Needs resource.write",
                 .has = feature::optimistic,
                 .promises = safety::transaction,
                 .topologies = topologies,
                 .algorithm = "compare-and-set of a version column (JPA @Version)",
                 .cost = {2, 2},
                 .options = {},
                 .make =
                     [=](const driver_setup& setup) {
                       if (!setup.stock)
                         throw usage_error("{} needs a job with resource.write, such as stock",
                                           name);
                       return make(setup, update);
                     },
                 .needs_rows = [](const option_values&) { return true; },
                 .connections = connection_modes,
                 .rows = row_place::only_rows};
  if (update == stock_statement::sell) {
    kind.summary = "a baseline without a lock: one conditional UPDATE. Needs resource.write";
    kind.algorithm = "UPDATE ... SET sold=sold+1 WHERE sold<stock";
    kind.cost = {1, 1};
  } else if (update == stock_statement::write) {
    kind.summary = "a control without any protection, which loses updates. Needs resource.write";
    kind.algorithm = "SELECT, then an unconditional UPDATE";
    kind.promises = safety::none;
    kind.is_control = true;
  }
  return kind;
}

}  // namespace lockmark::sql
