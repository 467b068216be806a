#include "drivers/redis/protocol/key_names.hpp"

#include "drivers/redis/protocol/slot.hpp"
#include "harness/base/run_id.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::redis {
namespace {

// The text before the lock's name in Redisson's helper keys. Readers' keys have none.
constexpr std::string_view helper_labels[] = {"redisson_unlock_latch:", "redisson_lock_queue:",
                                              "redisson_lock_timeout:", "redisson_lock_token:"};

std::optional<std::string_view> run_of_lock(std::string_view key, std::string_view prefix) {
  if (!take_prefix(key, prefix) || !take_prefix(key, "lockmark:")) return std::nullopt;
  const std::string_view id = key.substr(0, key.find(':'));
  if (id.size() + 1 >= key.size() || !is_run_id(id)) return std::nullopt;
  return id;
}

std::optional<std::string_view> run_of_helper(std::string_view key, std::string_view prefix) {
  bool labeled = false;
  for (const std::string_view label : helper_labels) labeled = labeled || take_prefix(key, label);
  if (prefix.find('{') != prefix.npos) return labeled ? run_of_lock(key, prefix) : std::nullopt;
  if (!labeled && key.find(":rwlock_timeout:") == key.npos) return std::nullopt;
  if (!take_prefix(key, "{") || key.find('}') == key.npos) return std::nullopt;
  return run_of_lock(key, prefix);
}

}  // namespace

std::string lock_key(const std::string& run, const std::string& key) {
  return "lockmark:" + run + ":" + key;
}

std::string marker_name(const std::string& prefix, const std::string& run) {
  return prefix + lock_key(run, "running");
}

std::string inspection_key(const std::string& prefix, const std::string& run) {
  return marker_name(prefix, run) + ":inspection";
}

std::string clock_key(const std::string& lock, const std::string& owner) {
  return lock + ":clock:" + owner;
}

std::string escape_glob(std::string_view text) {
  return backslashed(text, "*?[]\\");
}

bool keeps_slot(std::string_view prefix) {
  return prefix.find_first_of("{}") == prefix.npos || hashed_part(prefix) != prefix;
}

std::optional<std::string_view> run_of_key(std::string_view key, std::string_view prefix) {
  if (const auto id = run_of_lock(key, prefix)) return id;
  // The real Redisson client does not put the prefix before its helper keys.
  if (const auto id = run_of_helper(key, prefix)) return id;
  return take_prefix(key, prefix) ? run_of_helper(key, prefix) : std::nullopt;
}

}  // namespace lockmark::redis
