// What the drivers of all locks on MySQL share: the run's table, the first contact, provenance and
// counters. A lock adds its sessions.
#pragma once

#include <string>

#include "drivers/mysql/inspection/table_lifecycle.hpp"
#include "drivers/mysql/locks/table_session.hpp"
#include "drivers/sql/driver.hpp"

namespace lockmark::mysql {

// For lock_kind::topologies.
inline constexpr std::string_view every_topology = "mysql mysql-replicated mysql-galera";

// The findings of a preflight that concern a lock.
struct concerns {
  bool row_locks = false;            // its exclusion rests on InnoDB's locks of rows
  bool one_server = false;           // it excludes only clients of one and the same server
  bool user_locks = false;           // it calls GET_LOCK in a plain SELECT
  bool control_connections = false;  // one more per instance, which ends waits
  bool waits_in_write = false;       // its acquire commits, so its wait counts whole seconds
  bool limits_row_waits = false;     // it sets innodb_lock_wait_timeout for each wait
  bool limits_selects = false;       // each waiting SELECT has a time limit
};

class table_driver : public sql::basic_driver<table_session> {
 public:
  // `make` makes the sessions. Throws usage_error for impossible targets or names.
  table_driver(const driver_setup& setup, layout how, concerns about, maker make);

  task<description> prepare(loop& l, time_point deadline) override;
  task<description> identify(loop& l, time_point deadline) override {
    return describe(l, deadline, /*must_connect=*/true);
  }
  task<void> load_rows(loop& l, std::uint32_t from, std::uint32_t until,
                       time_point deadline) override;
  task<std::vector<finding>> preflight(loop& l, demand load, time_point deadline) override;
  std::vector<std::string> permissions() const override;
  task<void> wipe(loop& l, time_point deadline) override;
  task<server_counters> counters(loop& l, time_point deadline) override;
  task<server_counters> sample_waits(loop& l, sample_pause pause) override;
  task<std::vector<std::uint64_t>> commits(loop& l, time_point deadline) override;
  task<stock_totals> count_stock(loop& l, time_point deadline) override;

 private:
  connector connector_for(const instance& who) override {
    return {way_, who.number, settings_for(table_)};
  }
  task<description> describe(loop& l, time_point deadline, bool must_connect = false);

  route way_;  // shared by all sessions
  table_lifecycle lifecycle_;
  std::uint64_t sampling_queries_ = 0;  // the server counts them, but they are not the load
  concerns concerns_;
};

// Adds the columns of the stock if the job writes (stock.cpp).
layout with_stock(const driver_setup& setup, layout how);

struct preflight_result {
  std::vector<finding> findings;
  bool balanced = false;  // one address leads to several servers
};

// Problems that would spoil a run, found in the server's own reports (preflight.cpp).
task<preflight_result> inspect(loop& l, route& way, const table& rows, concerns about, demand load,
                               time_point deadline);

}  // namespace lockmark::mysql
