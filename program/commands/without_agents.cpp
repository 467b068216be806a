// The commands agent, invitation and merge in a build without LOCKMARK_AGENTS.
#include <CLI/CLI.hpp>

#include "harness/base/errors.hpp"
#include "program/options/commands.hpp"

namespace lockmark::cli {
namespace {

command_action absent(CLI::App& app) {
  app.allow_extras();
  return []() -> int {
    throw usage_error(
        "this build of lockmark does not support agents; rebuild it with -DLOCKMARK_AGENTS=ON");
  };
}

}  // namespace

command_action agent_command(CLI::App& app, const context&) {
  return absent(app);
}

command_action invitation_command(CLI::App& app, const context&) {
  return absent(app);
}

command_action merge_command(CLI::App& app, const context&) {
  return absent(app);
}

}  // namespace lockmark::cli
