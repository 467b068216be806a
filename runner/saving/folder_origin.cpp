#include "runner/saving/folder_origin.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ctime>
#include <span>

#include "harness/base/files.hpp"

namespace lockmark::cli {
namespace {

using std::filesystem::path;

constexpr std::size_t key_bytes = 32;
constexpr std::time_t longest_run_setup_s = 10;

std::string hex_digits(std::span<const unsigned char> bytes) {
  return fmt::format("{:02x}", fmt::join(bytes, ""));
}

// Empty if there is no state folder.
path signing_key_file() {
  const char* const state = std::getenv("XDG_STATE_HOME");
  if (state != nullptr && *state == '/') return path(state) / "lockmark" / "resume-key";
  const char* const home = std::getenv("HOME");
  if (home == nullptr || *home != '/') return {};
  return path(home) / ".local" / "state" / "lockmark" / "resume-key";
}

// A hard link publishes the whole key at once, and fails if another command was faster.
void create_signing_key(const path& file) {
  std::array<unsigned char, key_bytes> bytes{};
  if (RAND_bytes(bytes.data(), bytes.size()) != 1) return;
  const path draft = fmt::format("{}.{}", file.string(), getpid());
  try {
    create_private_folders(file.parent_path());
    write_whole_file(draft, hex_digits(bytes));
  } catch (const file_error&) {
    return;
  }
  std::error_code ignored;
  std::filesystem::create_hard_link(draft, file, ignored);
  std::filesystem::remove(draft, ignored);
}

std::string keyed_digest(const std::string& text, const path& key_file) {
  const std::string key = readable_text(key_file);
  if (key.size() != 2 * key_bytes) return no_signature;
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data(), &size);
  return hex_digits(std::span(digest).first(size));
}

std::string signed_text(const result_index& index) {
  return nlohmann::json::array({index.command, index.directory, index.options, index.jobs,
                                index.targets, index.files})
      .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

// The name of a run folder begins with the UTC time of the run.
bool was_created_by_its_run(const path& run) {
  std::tm named{};
  if (strptime(run.filename().c_str(), "%Y%m%d%H%M%S", &named) == nullptr) return false;
  constexpr unsigned needed = STATX_BTIME | STATX_UID;
  struct statx facts{};
  if (statx(AT_FDCWD, run.c_str(), AT_SYMLINK_NOFOLLOW, needed, &facts) != 0) return false;
  if ((facts.stx_mask & needed) != needed || facts.stx_uid != geteuid()) return false;
  return std::abs(facts.stx_btime.tv_sec - timegm(&named)) <= longest_run_setup_s;
}

}  // namespace

std::string private_digest(const std::string& text) {
  const path file = signing_key_file();
  if (!file.empty() && !has_file(file)) create_signing_key(file);
  return keyed_digest(text, file);
}

std::string signature_of(const result_index& index) {
  return private_digest(signed_text(index));
}

bool is_private_to_user(const path& file) {
  struct stat facts{};
  if (stat(file.c_str(), &facts) != 0 || facts.st_uid != geteuid()) return false;
  // Many systems give each user a group of the same number, and a umask that lets it write.
  const bool is_own_group = facts.st_gid == geteuid();
  return (facts.st_mode & (is_own_group ? S_IWOTH : S_IWOTH | S_IWGRP)) == 0;
}

bool is_untouched_original(const path& folder, const result_index& index) {
  const auto was_made_here = [&](const indexed_run& r) {
    return was_created_by_its_run(folder / r.run);
  };
  return is_private_to_user(folder) && is_private_to_user(index_file(folder, index.command)) &&
         !index.runs.empty() && std::ranges::all_of(index.runs, was_made_here);
}

bool is_own_folder(const path& folder, const result_index& index) {
  if (index.signature == no_signature) return is_untouched_original(folder, index);
  return index.signature == keyed_digest(signed_text(index), signing_key_file());
}

}  // namespace lockmark::cli
