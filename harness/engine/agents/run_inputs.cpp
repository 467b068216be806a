#include "harness/engine/agents/run_inputs.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <functional>

#include "harness/base/errors.hpp"

namespace lockmark::agents {

std::string endpoint::socket_path() const {
  if (!is_socket_folder) return address.host;
  return fmt::format("{}/.s.PGSQL.{}", address.host, address.port);
}

std::string placeholder(std::size_t set) {
  return fmt::format("~lockmark-sent-file-{}~", set);
}

std::string with_paths(std::string text, const std::vector<std::string>& paths) {
  for (std::size_t set = 0; set < paths.size(); ++set) {
    const std::string mark = placeholder(set);
    for (auto at = text.find(mark); at != std::string::npos;
         at = text.find(mark, at + paths[set].size())) {
      text.replace(at, mark.size(), paths[set]);
    }
  }
  return text;
}

file_listing list_files(const file_set& set) {
  if (set.files.size() > max_files_in_set) {
    throw usage_error(
        "--agents: {} needs more than {} files, which is the limit for sending to agents; publish "
        "its libraries as packages",
        set.purpose, max_files_in_set);
  }
  file_listing listing;
  listing.is_secret = set.is_secret;
  std::string state;
  std::uint64_t total = 0;
  for (const sent_file& file : set.files) {
    struct stat about{};
    if (stat(file.source.c_str(), &about) != 0 || !S_ISREG(about.st_mode) ||
        access(file.source.c_str(), R_OK) != 0) {
      throw usage_error("--agents: cannot send {}, because {} is not a readable file", set.purpose,
                        file.source.string());
    }
    const auto size = static_cast<std::uint64_t>(about.st_size);
    total += size;
    if (total > set.max_bytes) {
      throw usage_error(
          "--agents: {} exceeds the limit of {} MiB for sending to agents ({} has {} MiB); make it "
          "smaller, or run without agents",
          set.purpose, set.max_bytes >> 20U, file.name, size >> 20U);
    }
    listing.files.push_back(
        {.name = file.name, .size = size, .executable = (about.st_mode & S_IXUSR) != 0});
    state += fmt::format("{} {} {} {} {} {} {}\n", file.source.string(), file.name, about.st_dev,
                         about.st_ino, size, about.st_ctim.tv_sec, about.st_ctim.tv_nsec);
  }
  listing.version = fmt::format("{:016x}", std::hash<std::string>{}(state));
  return listing;
}

bool is_safe_name(std::string_view name) {
  constexpr std::size_t longest = 1'024;
  if (name.size() > longest || name.find('\0') != std::string_view::npos) return false;
  while (true) {
    const std::string_view part = name.substr(0, name.find('/'));
    if (part.empty() || part == "." || part == "..") return false;
    if (part.size() == name.size()) return true;
    name.remove_prefix(part.size() + 1);
  }
}

}  // namespace lockmark::agents
