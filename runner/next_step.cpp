#include "runner/next_step.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <sstream>
#include <system_error>

#include "studies/table/rows/closing.hpp"
#include "workloads/fault_catalogue.hpp"

namespace lockmark::cli {
namespace {

// The program that a shell would start for the name; empty if none.
std::filesystem::path on_path(const char* name) {
  const char* const path = std::getenv("PATH");
  std::istringstream folders(path == nullptr ? "" : path);
  for (std::string folder; std::getline(folders, folder, ':');) {
    std::error_code none;
    const auto file = std::filesystem::path(folder) / name;
    if (std::filesystem::is_regular_file(file, none)) return file;
  }
  return {};
}

bool can_be_paused(const context& c, const std::string& lock) {
  const auto& locks = c.known.locks();
  const auto its = std::ranges::find(locks, lock, &lock_kind::name);
  return its != locks.end() && backend_of(lock) != "exec" &&
         std::ranges::any_of(workloads::fault_catalogue(), [&](const workloads::scenario& s) {
           return s.name == "holder_paused" && workloads::concerns(s, lock, its->has);
         });
}

}  // namespace

std::string own_name(const context& c) {
  std::error_code none;
  const auto found = on_path("lockmark");
  if (!found.empty() && std::filesystem::equivalent(found, "/proc/self/exe", none)) {
    return "lockmark";
  }
  return c.arguments.empty() ? "lockmark" : shell_word(c.arguments.front());
}

std::string shell_word(const std::string& text) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("_-./").find(static_cast<char>(c)) != std::string_view::npos;
  };
  if (std::ranges::all_of(text, is_plain)) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

std::string next_command(const context& c, const std::vector<report::row>& rows,
                         const std::filesystem::path& out) {
  const auto failed = std::ranges::find_if(rows, &report::row::failed);
  if (failed != rows.end()) {
    return fmt::format("{} report {}", own_name(c), shell_word((out / failed->run).string()));
  }
  const report::row* const best = report::best_of(rows);
  if (best == nullptr || !can_be_paused(c, best->lock)) return "";
  return fmt::format("{} faults holder_paused --locks '{}'", own_name(c), best->lock);
}

}  // namespace lockmark::cli
