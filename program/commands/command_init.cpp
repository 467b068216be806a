// lockmark init: writes an example adapter.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>

#include "drivers/exec/adapter_files.hpp"
#include "harness/base/files.hpp"
#include "program/runner/commands.hpp"
#include "program/runner/next_step.hpp"

namespace lockmark::cli {
namespace {

struct init_options {
  std::string language;
  std::string folder = ".";
};

std::vector<std::filesystem::path> example_files(const std::string& language) {
  std::vector<std::filesystem::path> files;
  const auto folder = exec::adapter_sources() / "examples" / language;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (entry.is_regular_file()) files.push_back(entry.path());
  }
  std::ranges::sort(files);
  return files;
}

int write_example(const context& c, const init_options& g) {
  const auto files = example_files(g.language);
  const auto copy_of = [&g](const std::filesystem::path& file) {
    return (g.folder / file.filename()).lexically_normal();
  };
  for (const auto& file : files) {
    std::error_code unknown;
    if (!std::filesystem::exists(std::filesystem::symlink_status(copy_of(file), unknown))) continue;
    throw usage_error("{} already exists; choose another folder, as in lockmark init {} adapter",
                      copy_of(file).string(), g.language);
  }
  std::error_code failure;
  std::filesystem::create_directories(g.folder, failure);
  if (failure) throw usage_error("cannot create the folder {}: {}", g.folder, failure.message());
  std::string adapter;
  for (const auto& file : files) {
    std::ofstream out(copy_of(file));
    out << readable_text(file) << std::flush;
    if (!out) throw usage_error("cannot write {}; check the folder", copy_of(file).string());
    fmt::print("Wrote {}\n", copy_of(file).string());
    if (file.stem() == "my_lock" || file.stem() == "MyLock") adapter = copy_of(file).string();
  }
  fmt::print(
      "\nReplace the lock calls with those of your library, and then run:\n"
      "  {} audit --on local:redis --client {}\n",
      own_name(c), shell_word(adapter));
  return 0;
}

}  // namespace

command_action init_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<init_options>();
  app.add_option("language", g->language, "language of the adapter")
      ->check(CLI::IsMember({"python", "java", "go", "node"}))
      ->required();
  app.add_option("folder", g->folder, "folder for the files (default: the current folder)")
      ->type_name("DIR");
  app.footer(
      "The example is a working Redis lock. Existing files are never overwritten.\n\n"
      "Exit status:\n"
      "  0  the files were written\n"
      "  2  usage error, or a file already exists\n\n"
      "Example:\n"
      "  lockmark init python");
  return [c, g] { return write_example(c, *g); };
}

}  // namespace lockmark::cli
