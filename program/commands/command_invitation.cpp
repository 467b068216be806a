// lockmark invitation: both halves of what lets agents in, made ahead of their coordinator, for
// systems that start the two and carry their secrets.
#include <fmt/format.h>

#include <filesystem>
#include <memory>

#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/engine/agents/invitation.hpp"
#include "program/options/commands.hpp"
#include "program/options/declare.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;

int make_invitation(const fs::path& folder) {
  const fs::path secret = folder / "identity", shared = folder / "invitation";
  for (const fs::path& file : {secret, shared}) {
    if (!fs::exists(file)) continue;
    throw usage_error(
        "{} already exists and may be in use; remove it or choose another folder with --out",
        file.string());
  }
  create_private_folders(folder);
  const agents::identity who = agents::make_identity();
  write_whole_file(secret, agents::to_text(who));
  write_whole_file(shared, agents::to_text(who.guests) + "\n");
  fmt::print(
      "{}: pass this file to the coordinator with lockmark run --identity\n"
      "{}: pass this file to each agent with lockmark agent --invitation\n",
      secret.string(), shared.string());
  return 0;
}

}  // namespace

command_action invitation_command(CLI::App& app, const context&) {
  const auto folder = std::make_shared<std::string>(".");
  declare(app, "--out", *folder, "DIR",
          "folder in which to write the identity and invitation files");
  app.footer(
      "Anyone who has the invitation can join a coordinator that uses the matching identity. Both "
      "files are valid for a month and are readable only by their owner.\n\n"
      "Example:\n"
      "  lockmark invitation --out secret");
  return [folder] { return make_invitation(*folder); };
}

}  // namespace lockmark::cli
