// completion and man: the command line described for shells and for people.
#include <fmt/core.h>

#include <memory>

#include "program/commands/help/completion.hpp"
#include "program/options/commands.hpp"

namespace lockmark::cli {

command_action completion_command(CLI::App& app, const context& c) {
  const auto shell = std::make_shared<std::string>();
  app.add_option("shell", *shell, "shell to print the script for")
      ->check(CLI::IsMember({"bash", "zsh", "fish"}))
      ->required();
  app.footer("Example:\n  source <(lockmark completion bash)");
  return [&app, &known = c.known, shell] {
    fmt::print("{}", completion_script(*shell, describe(*app.get_parent(), known)));
    return 0;
  };
}

command_action man_command(CLI::App& app, const context& c) {
  app.footer("Example:\n  lockmark man | man -l -");
  return [&app, &known = c.known] {
    fmt::print("{}", man_page(describe(*app.get_parent(), known)));
    return 0;
  };
}

}  // namespace lockmark::cli
