// The groups of options that commands share. Each option is declared here once, so that it means
// the same in every command.
#pragma once

#include <cstdint>
#include <string>

#include "program/options/commands.hpp"
#include "runner/jobs/limits.hpp"
#include "runner/jobs/options.hpp"

namespace lockmark::cli {

enum class how_many : std::uint8_t { one, several };

// In each of these, `to` must outlive the parsing. An option that the command has already declared
// is skipped, so that a command can accept a wider form, such as a list.

// --on and --prefix.
void declare_targets(CLI::App& app, command_options& to, how_many count);
// The same for a command whose target can also be its argument.
void declare_target_argument(CLI::App& app, command_options& to);
// --lock or --locks, and --client.
void declare_locks(CLI::App& app, command_options& to, how_many count);
// --clients, --keys, --hold and the other options that describe the load.
void declare_load(CLI::App& app, command_options& to);
// The argument that names a job, which --trace makes optional.
void declare_job(CLI::App& app, std::string& job);
void declare_set(CLI::App& app, command_options& to);
// --format, --out, --junit and --quiet. The defaults are the values in `to`.
void declare_output(CLI::App& app, command_options& to, const std::string& out_help);
void declare_verbose(CLI::App& app, bool& verbose);
// --lang and --wide.
void declare_table_view(CLI::App& app, std::string& language, bool& wide);
// --prometheus, --push and --metrics-linger.
void declare_metrics(CLI::App& app, watching& to);
// --fail and --require.
void declare_limits(CLI::App& app, limit_texts& to);

// Every group that a command which generates load has: target, lock, load, --set, output,
// --resume, live metrics and agents.
void declare_load_command(CLI::App& app, command_options& to, how_many count,
                          const std::string& out_help);

// Call this after the last declaration. It hides the options that the command always refuses. The
// returned action refuses impossible combinations, fills `to.saved`, and then calls `action`.
command_action checked_action(CLI::App& app, command_options& to, command_action action);

}  // namespace lockmark::cli
