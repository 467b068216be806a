// What the drivers of all locks on PostgreSQL share: the run's table, the first contact, provenance
// and counters. A lock adds its sessions.
#pragma once

#include <string>
#include <vector>

#include "drivers/postgres/inspection/preflight.hpp"
#include "drivers/postgres/locks/lock_session.hpp"
#include "drivers/sql/driver.hpp"
#include "drivers/sql/options.hpp"
#include "harness/base/words.hpp"

namespace lockmark::postgres {

// For lock_kind::topologies.
inline constexpr std::string_view every_topology =
    "postgres postgres-replicated postgres-pgbouncer";
inline constexpr std::string_view unpooled_topologies = "postgres postgres-replicated";

// For locks that write: what a commit waits for.
inline constexpr lock_option commit_option{
    .name = "synchronous_commit",
    .values = "server, on, local, off",
    .preset = "server",
    .help =
        "PostgreSQL's synchronous_commit setting for the lock's sessions. 'server' keeps the "
        "server's setting. A commit waits for the disk and synchronous standbys with 'on', for the "
        "local disk with 'local', and for neither with 'off'",
    .accepts = [](std::string_view v) { return is_one_of(v, "server on local off"); }};

// The settings of sessions that write; see commit_option.
setting_values writing_settings(const option_values& options);

class lock_driver final : public sql::basic_driver<lock_session> {
 public:
  // `make` makes the sessions. Throws usage_error for an impossible target.
  lock_driver(const driver_setup& setup, table rows, concerns about, greeting hello, maker make);

  task<description> prepare(loop& l, time_point deadline) override;
  task<description> identify(loop& l, time_point deadline) override;
  task<void> load_rows(loop& l, std::uint32_t from, std::uint32_t until,
                       time_point deadline) override;
  task<std::vector<finding>> preflight(loop& l, demand load, time_point deadline) override;
  std::vector<std::string> permissions() const override;
  task<void> wipe(loop& l, time_point deadline) override;
  task<server_counters> counters(loop& l, time_point deadline) override;
  task<server_counters> sample_waits(loop& l, sample_pause pause) override;
  task<stock_totals> count_stock(loop& l, time_point deadline) override;

 private:
  // What this object's prepare() has created. `unknown`: it has not run since the last wipe().
  enum class creation : std::uint8_t { unknown, nothing, in_doubt, done };

  connector connector_for(const instance&) override { return {way_, hello_}; }
  task<void> create(control_connection& c, time_point deadline);
  static task<void> connect_patiently(loop& l, control_connection& c, time_point deadline);
  task<void> unlock_all_leaked(loop& l, control_connection& c, time_point deadline);
  task<void> remove_table(loop& l, control_connection& c, time_point deadline);

  route way_;  // shared by all sessions
  std::string run_;
  concerns concerns_;
  greeting hello_;
  greeting control_hello_;  // without the lock's statements
  // Used only by prepare() and wipe(), which never overlap.
  creation created_ = creation::unknown;
  std::string created_on_;  // the server's identity
};

}  // namespace lockmark::postgres
