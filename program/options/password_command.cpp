#include "program/options/password_command.hpp"

#include <cstdlib>
#include <optional>

#include "harness/base/errors.hpp"
#include "harness/base/process/password_command.hpp"

namespace lockmark::cli {
namespace {

constexpr const char* password_command_option = "--password-command";

}  // namespace

std::vector<std::string> take_password_command(const std::vector<std::string>& words) {
  const std::string with_value = std::string(password_command_option) + '=';
  std::vector<std::string> others;
  std::optional<std::string> command;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const bool has_value = words[i].starts_with(with_value);
    if (!has_value && words[i] != password_command_option) {
      others.push_back(words[i]);
      continue;
    }
    if (command) throw usage_error("{} can be given only once", password_command_option);
    command = has_value ? words[i].substr(with_value.size()) : ++i < words.size() ? words[i] : "";
    if (command->empty() || command->starts_with('-')) {
      throw usage_error("{} needs a shell command that prints the password, in quotes",
                        password_command_option);
    }
  }
  if (command) ::setenv(password_command_variable, command->c_str(), 1);
  return others;
}

void declare_password_command(CLI::App& app) {
  app.add_option(password_command_option)
      ->description(
          "shell command that prints the password, such as an IAM token, for each target that has "
          "a "
          "user but no password; it runs again for later logins")
      ->type_name("COMMAND")
      ->check([](const std::string&) { return "must be given on the command line"; });
}

}  // namespace lockmark::cli
