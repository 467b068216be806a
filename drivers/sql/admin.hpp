// The part of housekeeping that is the same on every SQL server.
#pragma once

#include <string>

#include "harness/api/server_admin.hpp"

namespace lockmark::sql {

// Listing and removing runs may take minutes, but connecting does not.
inline constexpr duration admin_connect_timeout = std::chrono::seconds{5};

template <class Connection, class Route>
class basic_admin : public server_admin {
 public:
  basic_admin(loop& l, names run, auto servers)
      : loop_(l), run_(std::move(run)), way_(std::move(servers)) {}

  task<void> note_data(time_point deadline) final { had_tables_ = co_await has_tables(deadline); }

  task<removal> check_removal(time_point deadline) final {
    if (!had_tables_) co_return removal::none;
    co_await note_data(deadline);
    co_return had_tables_ ? removal::none : removal::certain;
  }

  task<bool> negotiates_encryption(time_point deadline) final {
    std::string why;
    for (const auto& where : way_.hosts()) {
      traffic uncounted;
      Connection c{loop_, uncounted};
      const auto failure = co_await c.connect(where, deadline);
      if (!failure.failed()) {
        const bool is_encrypted = c.encrypted();
        c.quit();
        co_return is_encrypted;
      }
      why = sentence(where, failure);
      if (lacks_required_tls(where, failure)) throw usage_error(why);
    }
    throw no_server(why);
  }

 protected:
  // Whether the server has a table of this run.
  virtual task<bool> has_tables(time_point deadline) = 0;

  loop& loop_;
  const names run_;
  Route way_;

 private:
  bool had_tables_ = false;
};

}  // namespace lockmark::sql
