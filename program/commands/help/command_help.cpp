// lockmark help: of a command (see main.cpp, as --help), or of a concept.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/App.hpp>
#include <algorithm>
#include <memory>

#include "harness/base/errors.hpp"
#include "harness/job/option.hpp"
#include "program/commands/help/topics.hpp"
#include "program/options/commands.hpp"
#include "runner/console/terminal.hpp"

namespace lockmark::cli {

command_action help_command(CLI::App& app, const context&) {
  const auto words = std::make_shared<std::vector<std::string>>();
  app.add_option("topic", *words, "name of a command, verdict, metric or concept")
      ->type_name("TOPIC");
  std::string footer = "Concepts:\n";
  for (const topic& t : topics()) footer += fmt::format("  {:<11}  {}\n", t.name, t.title);
  app.footer(footer +
             "\n"
             "Exit status:\n"
             "  0  success\n"
             "  2  unknown topic\n\n"
             "Examples:\n"
             "  lockmark help gate\n"
             "  lockmark help verdicts\n"
             "  lockmark help INVALID");
  return [words, &app] {
    const std::string name = fmt::format("{}", fmt::join(*words, " "));
    if (const std::string text = help_on(name); !text.empty()) {
      print_result(wrap_columns(text, std::min<std::size_t>(width_of(stdout), 80)));
      return 0;
    }
    std::vector<std::string> known = topic_names();
    for (const CLI::App* sub : app.get_parent()->get_subcommands(nullptr)) {
      known.push_back(sub->get_name());
    }
    throw usage_error("unknown command or topic '{}'; did you mean {}? See lockmark help --help",
                      name, config::nearest_name(name, known));
  };
}

}  // namespace lockmark::cli
