#include "program/commands/help/help_page.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>

#include "program/commands/help/command_line.hpp"
#include "runner/console/terminal.hpp"
#include "runner/console/wrap.hpp"

namespace lockmark::cli {
namespace {

constexpr std::size_t command_name_width = 10;
constexpr std::size_t option_name_width = 22;

// A name that is too long for its column gets a separate line.
std::string help_entry(const std::string& name, const std::string& help, std::size_t name_width) {
  if (name.size() <= name_width) return fmt::format("  {:<{}}  {}\n", name, name_width, help);
  return fmt::format("  {}\n  {:<{}}  {}\n", name, "", name_width, help);
}

// "TARGET", or the choices. CLI11 writes a type and its check as "TEXT:{text,json}".
std::string placeholder_for(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  if (type.ends_with('}')) return type.substr(type.find('{'));
  if (!option.get_positional()) return value_name(type);
  std::string name = option.get_name(true);
  for (char& c : name) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return name;
}

std::string option_entry(const CLI::Option& option) {
  std::string name = option.get_name(false, true);
  std::string help = option.get_description();
  if (option.get_expected_max() > 0) {
    const std::string value = placeholder_for(option);
    name = option.get_positional() ? value : fmt::format("{} {}", name, value);
    if (!option.get_default_str().empty()) {
      help += fmt::format(" (default: {})", option.get_default_str());
    }
  }
  if (!option.get_envname().empty()) help += fmt::format(" (default: ${})", option.get_envname());
  return help_entry(name, help, option_name_width);
}

std::string usage_line(const CLI::App& app) {
  const CLI::App* const parent = app.get_parent();
  if (parent == nullptr) return fmt::format("Usage: {} COMMAND [OPTIONS]", app.get_name());
  std::string line = fmt::format("Usage: {} {}", parent->get_name(), app.get_name());
  for (const CLI::Option* option : app.get_options()) {
    if (!option->get_positional()) continue;
    std::string value = placeholder_for(*option);
    if (option->get_items_expected_max() > 1) value += "...";
    line += option->get_required() ? fmt::format(" {}", value) : fmt::format(" [{}]", value);
  }
  return line + " [OPTIONS]";
}

std::string command_sections(const CLI::App& app) {
  std::string text;
  std::string group;
  for (const CLI::App* command : app.get_subcommands(nullptr)) {
    if (command->get_group() != group) {
      group = command->get_group();
      text += fmt::format("\n{}:\n", group);
    }
    text += help_entry(command->get_name(), command->get_description(), command_name_width);
  }
  return text;
}

std::string option_sections(const CLI::App& app) {
  std::string arguments;
  std::string options;
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty()) continue;  // hidden
    (option->get_positional() ? arguments : options) += option_entry(*option);
  }
  return fmt::format("{}{}\nOptions:\n{}", arguments.empty() ? "" : "\nArguments:\n", arguments,
                     options);
}

}  // namespace

std::string help_page(const CLI::App& app, std::size_t width) {
  std::string text = fmt::format("{}\n\n{}\n{}{}", app.get_description(), usage_line(app),
                                 command_sections(app), option_sections(app));
  text.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(text.front())));
  if (!app.get_footer().empty()) text += fmt::format("\n{}", app.get_footer());
  if (!text.ends_with('\n')) text += '\n';
  return wrap_columns(text, width);
}

std::size_t help_width() {
  constexpr std::size_t in_a_pipe = 80;
  constexpr std::size_t widest = 100;
  return isatty(STDOUT_FILENO) == 1 ? std::min(width_of(stdout), widest) : in_a_pipe;
}

}  // namespace lockmark::cli
