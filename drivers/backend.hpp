// The description of one backend, which is all that code outside its folder knows about it. Each
// drivers/NAME/backend.hpp has one, and backends.hpp lists them.
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "harness/api/features.hpp"
#include "harness/job/target/scheme.hpp"

namespace lockmark {

// Only declared, so that this header needs no event loop and no library.
class driver;
class loop;
class server_admin;
struct driver_setup;
struct lock_kind;
namespace connection_string {
struct dialect;
}
namespace framing {
class parser;
}
namespace local {
struct server_kind;
}

// Lists in strings are separated by blanks.
struct backend {
  // Its schemes, topologies and locks start with this name, and those of other backends do not.
  std::string_view name{};
  std::span<const config::scheme> schemes{};

  std::vector<lock_kind> (*locks)() = nullptr;  // in the order of `lockmark list`
  std::unique_ptr<server_admin> (*make_admin)(loop&, const driver_setup&) = nullptr;
  connection_string::dialect (*dialect)() = nullptr;
  std::unique_ptr<framing::parser> (*make_parser)() = nullptr;  // null: the audit sees only bursts
  local::server_kind (*local_servers)() = nullptr;

  std::string_view programs{};          // the names of its server processes
  std::string_view program_argument{};  // a part of their command line, if the name is not enough
  bool keeps_data = true;               // across a restart, by default
  bool shares_connection = false;       // the meaning of `connections: auto`
  bool starts_cold = false;             // a new server needs seconds of load to reach its speed
  std::string_view unlogged_locks{};    // patterns of the locks whose cycles write nothing to disk

  std::string_view default_locks{};     // a job that names no lock gets the first one that suits it
  std::string_view table_locks{};       // in a table for which no locks are named
  std::string_view table_variants{};    // each LOCK:OPTION=VALUE gets its own row in the full table
  std::string_view libraries{};         // that its locks reimplement, separated by commas
  std::string_view fault_topologies{};  // for the fault scenarios that apply to every backend

  // For jobs that write. A backend that can store their rows has both functions.
  std::unique_ptr<driver> (*make_resource)(const driver_setup&) = nullptr;
  std::vector<lock_kind> (*lockless_strategies)() = nullptr;
  std::string_view stock_locks{};  // instead of table_locks; each is LOCK or LOCK:WRITE_MODE

  // For external clients.
  std::string_view stand_in_locks{};     // check the connection limit, and create no table
  std::string_view client_topologies{};  // on which exec/lock runs
  features client_features{};            // that the audit assumes if a client declares none
  features client_expiry = feature::lease | feature::session_timeout;  // that a run assumes
  char key_separator = '\0';    // as in "lockmark:RUN:KEY", or 0 if keys do not contain the run
  bool keys_are_paths = false;  // instead, keys are "/lockmark/RUN/KEY"
};

}  // namespace lockmark
