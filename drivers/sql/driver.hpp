// The base of all drivers on a SQL server. A backend adds the preparation, checks and cleanup of
// its servers, and a lock is a table and a function that makes its sessions.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "drivers/sql/stock.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::sql {

// `Session` is a backend's basic_session.
template <class Session>
class basic_driver : public driver {
 public:
  using maker = std::function<std::unique_ptr<Session>(const typename Session::opening_type&)>;

  task<std::unique_ptr<session>> open(loop& l, instance who, time_point deadline) final {
    std::unique_ptr<Session> opened = make_({l, connector_for(who), table_, who});
    co_await opened->connect(deadline);
    co_return opened;
  }

  std::uint64_t connections(const demand& load) const final {
    return std::uint64_t{load.instances} * load.client_connections();
  }

 protected:
  basic_driver(const driver_setup& setup, Session::table_type rows, maker make)
      : table_(std::move(rows)), make_(std::move(make)), stock_(setup.stock.value_or(0)) {}

  virtual Session::connector_type connector_for(const instance& who) = 0;

  std::string stock_query() const { return stock_totals_query(table_.name(), stock_); }

  // `sums` is the answer to stock_query(). `primary` is the current value of first_primary_.
  stock_totals totals_in(const Session::answer_type& sums, std::string_view primary) const {
    const auto row = sums.at(0, 3);
    const bool is_known = !first_primary_.empty() && !primary.empty();
    return {row.number(0), row.number(1), row.number(2), is_known && primary != first_primary_};
  }

  const Session::table_type table_;
  std::string first_primary_;  // any value that a failover changes; empty if unknown

 private:
  maker make_;
  std::uint64_t stock_;
};

}  // namespace lockmark::sql
