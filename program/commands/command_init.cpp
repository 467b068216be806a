// lockmark init: writes an example adapter.
#include <CLI/CLI.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "drivers/exec/sources/adapter_files.hpp"
#include "harness/base/process/child_process.hpp"
#include "program/options/commands.hpp"
#include "runner/next_step.hpp"

namespace lockmark::cli {
namespace {

struct init_options {
  std::string language;
  std::string folder = ".";
  std::optional<std::string> backend;
};

// The script validates the backend and prints its own errors.
int write_example(const context& c, const init_options& g) {
  std::vector<std::string> arguments{g.language, g.folder, own_name(c)};
  if (g.backend) arguments.push_back(*g.backend);
  child_process script({.program = exec::adapter_sources() / "init",
                        .arguments = std::move(arguments),
                        .inherit_descriptors = true,
                        .own_group = false,
                        .parent_death_signal = 0});
  return script.wait() == 0 ? 0 : 2;
}

}  // namespace

command_action init_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<init_options>();
  app.add_option("language", g->language, "language of the adapter")
      ->check(CLI::IsMember({"python", "java", "go", "node", "typescript"}))
      ->required();
  app.add_option("folder", g->folder, "folder for the files (default: the current folder)")
      ->type_name("DIR");
  app.add_option("--backend", g->backend,
                 "server that the lock uses: redis (default), postgres, mysql or zookeeper")
      ->type_name("BACKEND");
  app.footer(
      "In an empty folder, the example is a working lock. In an existing project, it is an "
      "adapter that can call the project's code. Existing files are never overwritten.\n\n"
      "Exit status:\n"
      "  0  the files were written\n"
      "  2  usage error, or a file already exists\n\n"
      "Example:\n"
      "  lockmark init python --backend postgres");
  return [c, g] { return write_example(c, *g); };
}

}  // namespace lockmark::cli
