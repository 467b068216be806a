#include "program/commands/help/help_page.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "harness/base/strings.hpp"
#include "harness/base/words.hpp"
#include "program/commands/help/command_line.hpp"
#include "runner/console/terminal.hpp"

namespace lockmark::cli {
namespace {

constexpr std::size_t command_name_width = 10;
constexpr std::size_t option_name_width = 22;

struct named_options {
  std::string_view name;
  std::string_view options;
};

// The headings of --help. The first has every option that no other lists.
constexpr auto option_headings = std::to_array<named_options>({
    {"Options", ""},
    {"Target", "on targets topologies lock locks client prefix password-command"},
    {"Load",
     "clients keys hold rate stage wait lease duration trace columns speed connections "
     "seed set"},
    {"Output",
     "format out junit junit-label quiet verbose brief lang wide order history otava "
     "benchmark-json bencher-json bmf-version commit"},
    {"Prometheus", "prometheus push metrics-linger"},
    {"Agents",
     "agents hosts launch listen agents-within invitation identity remote-program "
     "send-binary"},
});

// The options that -h shows, for the commands that have too many.
constexpr auto common_options = std::to_array<named_options>({
    {"run", "on lock client clients keys hold rate duration set require out verbose"},
    {"table", "on locks client scenarios sweep repeats clients hold format out verbose"},
    {"capacity", "on locks client slo want hold trace budget require out verbose"},
    {"gate", "baseline candidate against on quick tolerate require junit out verbose"},
    {"audit", "on lock client case list budget fail-fast accept junit verbose"},
    {"faults", "locks client topologies repeat set format out verbose"},
    {"claims", "list full format out verbose"},
    {"doctor", "lock client job prefix format verbose"},
    {"job", "lock clients keys hold rate duration set"},
});

const named_options* common_options_of(const CLI::App& app) {
  const auto* const found = std::ranges::find(common_options, app.get_name(), &named_options::name);
  return found == common_options.end() ? nullptr : found;
}

std::string_view heading_of(const CLI::App& app, const CLI::Option& option) {
  if (option.get_positional()) return "Arguments";
  const auto lists_it = [&option](const named_options& heading) {
    return is_one_of(option.get_lnames().back(), heading.options);
  };
  const auto* const found = std::ranges::find_if(option_headings, lists_it);
  const bool is_grouped = found != option_headings.end() && common_options_of(app) != nullptr;
  return is_grouped ? found->name : option_headings.front().name;
}

// The description without its details, which follow a semicolon or stand in parentheses.
std::string first_clause(const std::string& help) {
  return help.substr(0, std::min({help.find(';'), help.find(" (same as"), help.find(" (default")}));
}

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

std::string option_entry(const CLI::Option& option, std::string help) {
  std::string name = option.get_name(false, true);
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

std::string option_section(const CLI::App& app, std::string_view heading) {
  std::string entries;
  for (const CLI::Option* option : app.get_options()) {
    const bool is_hidden = option->get_group().empty();
    if (is_hidden || heading_of(app, *option) != heading) continue;
    entries += option_entry(*option, option->get_description());
  }
  return entries.empty() ? "" : fmt::format("\n{}:\n{}", heading, entries);
}

std::string all_option_sections(const CLI::App& app) {
  std::string text = option_section(app, "Arguments");
  for (const named_options& heading : option_headings) text += option_section(app, heading.name);
  return text;
}

std::string common_option_section(const CLI::App& app, const named_options& common) {
  const auto entry = [](const CLI::Option* option) {
    return option_entry(*option, first_clause(option->get_description()));
  };
  std::string text;
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_positional()) text += entry(option);
  }
  text += "\nCommon options:\n";
  for (const std::string_view name : lockmark::split(common.options, ' ')) {
    text += entry(app.get_option(fmt::format("--{}", name)));
  }
  return text;
}

// Removes the paragraph of examples from a footer, and returns it with an empty line.
std::string take_examples(std::string& footer) {
  const std::size_t start = footer.find("Example");
  if (start == std::string::npos) return "";
  std::string examples = footer.substr(start, footer.find("\n\n", start) - start) + "\n\n";
  footer.erase(start, examples.size());
  return examples;
}

std::string short_ending(const CLI::App& app) {
  if (app.get_parent() == nullptr) {
    return "\nRun lockmark help COMMAND for a command's options and exit statuses.\n"
           "Run lockmark help verdicts or lockmark help metrics to understand a result.";
  }
  const named_options* const common = common_options_of(app);
  return fmt::format(
      "{}\nRun lockmark {} --help for the complete help.",
      common != nullptr ? common_option_section(app, *common) : all_option_sections(app),
      app.get_name());
}

}  // namespace

std::string help_page(const CLI::App& app, std::size_t width, bool is_short) {
  std::string footer = app.get_footer();
  std::string text = fmt::format("{}\n\n{}{}\n{}", app.get_description(), take_examples(footer),
                                 usage_line(app), command_sections(app));
  text.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(text.front())));
  text += is_short ? short_ending(app) : fmt::format("{}\n{}", all_option_sections(app), footer);
  text.erase(text.find_last_not_of('\n') + 1);
  return wrap_columns(text + '\n', width);
}

std::size_t help_width() {
  constexpr std::size_t in_a_pipe = 80;
  constexpr std::size_t widest = 100;
  return isatty(STDOUT_FILENO) == 1 ? std::min(width_of(stdout), widest) : in_a_pipe;
}

}  // namespace lockmark::cli
