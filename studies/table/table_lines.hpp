// The rows of a comparison table, and how each is measured: by the options of the command.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "runner/jobs/catalogue.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/jobs/limits.hpp"
#include "runner/jobs/options.hpp"
#include "studies/table/comparison/comparison.hpp"
#include "studies/table/table_sweep.hpp"

namespace lockmark::cli {

struct table_options : command_options {
  bool quick = false;
  bool full = false;
  std::string preset;  // "topologies" or empty
  std::string sweep_text;
  table_sweep sweep;  // read from `sweep_text`
  limit_texts limits;
  std::uint64_t repeats = 0;                  // 0: as the depth has it
  std::vector<std::string> topologies;        // empty: those of the chosen depth
  std::vector<std::string> scenarios;         // empty: those of the chosen depth
  std::vector<std::string> jobs;              // the arguments, which are added to `scenarios`
  std::vector<chosen_client> chosen_clients;  // read from `clients`
  std::string targets_file;
  std::string
      database;  // the target for the rows of locks that cannot store them; see choose_database()
  std::string language = "en";
  std::string order;
  bool again = false;  // with `resume`: also the runs that the hypervisor disturbed
  bool wide = false;

  report::layout layout() const;
  std::uint64_t runs_a_row() const;
  // Reads the scenario's job when it is first needed. Throws usage_error and config_error.
  const job_template& job(const std::string& scenario) const;

 private:
  mutable std::map<std::string, job_template> jobs_;
};

struct named_target {
  std::string name;  // the topology shown in the table
  std::string target;

  bool is_local() const { return target.starts_with("local:"); }
};

struct table_line {
  const lock_kind* lock = nullptr;
  std::string scenario;
  std::string option;  // "indexed=false", if it differs from its preset; or empty
  // Of what the lock did in this scenario, a closed loop: random arrivals ask for as much. 0: the
  // scenario as it is.
  double load = 0;
  const sweep_point* point = nullptr;     // null without --sweep
  const chosen_client* client = nullptr;  // null for a lock that --client did not select
  std::string write{};  // resource.write of a variant that the table adds; or empty

  // "uncontended_60"; "holder_killed" of faults/holder_killed
  std::string title() const;
  // "redis/lua watchdog=true", or the client as the user wrote it.
  std::string lock_name() const;
};

// Throws usage_error if there are none, or a target cannot be read.
std::vector<named_target> read_targets(const table_options& g);
// The targets that the user has chosen, without any warning. Empty for the default ones.
std::vector<std::string> chosen_targets(const table_options& g);
// The job's resource.target, or else the first target that can store rows, or else a local one if
// all targets are local. Empty if no scenario writes.
std::string choose_database(const table_options& g);

std::vector<std::string> scenarios_of(const table_options& g);

// A scenario with the user's options, but without those of a row.
config::job user_job(const table_options& g, const std::string& scenario);

// Those of locks that run on targets of this form. A row that needs another row's figures is
// behind it.
std::vector<table_line> lines_on(const catalogue& known, const table_options& g,
                                 std::string_view form);

// Those of one of `targets`. How long a dead client keeps the others waiting is asked on the first
// topology of this machine that a lock runs on: more servers change nothing about it.
std::vector<table_line> lines_of(const catalogue& known, const table_options& g,
                                 std::span<const named_target> targets, const named_target& target,
                                 std::string_view form);

// What the table sets in a row's job beside the lock, unless the user's options say otherwise.
// `per_s`: what the lock did in the row's scenario; only for a row with a load.
std::vector<std::string> defaults_of(const table_options& g, const table_line& l,
                                     std::string_view form, double per_s);
// The job of one run of a row. `more_defaults` override those above. Throws usage_error and
// config_error.
config::job job_of(const table_options& g, const table_line& l, std::string_view form, double per_s,
                   std::uint64_t repetition = 0,
                   const std::vector<std::string>& more_defaults = {});

}  // namespace lockmark::cli
