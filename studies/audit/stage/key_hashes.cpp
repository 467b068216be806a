#include "studies/audit/stage/key_hashes.hpp"

#include <algorithm>

#include "harness/base/strings.hpp"

namespace lockmark::audit {
namespace {

constexpr std::size_t shortest_hash = 5;

std::vector<std::string> words_of(const wire_message& message) {
  return words_in(message.text, " \"'`,;:./()[]{}=_-");
}

std::set<std::string> words_of(const key_hashes::requests& all) {
  std::set<std::string> words;
  for (const wire_message& request : all) {
    for (std::string& word : words_of(request)) words.insert(std::move(word));
  }
  return words;
}

}  // namespace

void key_hashes::calibrate(const requests& first, const requests& other_key,
                           const requests& same_key) {
  constants_ = words_of(other_key);
  const std::set<std::string> repeated = words_of(same_key);
  std::string hash;
  for (const wire_message& request : first) {
    const std::vector<std::string> words = words_of(request);
    const auto found = std::ranges::find_if(words, [&](const std::string& word) {
      if (!hash.empty()) return word == hash;
      return word.size() >= shortest_hash && repeated.contains(word) && !constants_.contains(word);
    });
    if (found == words.end()) continue;
    hash = *found;
    places_.try_emplace(request.name, static_cast<std::size_t>(found - words.begin()));
  }
}

std::optional<std::uint32_t> key_hashes::key_in(const wire_message& message,
                                                const std::multiset<std::uint32_t>& acquiring) {
  if (!is_calibrated() || message.role == wire_role::reply) return std::nullopt;
  const std::vector<std::string> words = words_of(message);
  for (const std::string& word : words) {
    if (const auto known = keys_.find(word); known != keys_.end()) return known->second;
  }
  const auto place = places_.find(message.name);
  if (place == places_.end() || place->second >= words.size()) return std::nullopt;
  const std::string& hash = words[place->second];
  if (hash.size() < shortest_hash || constants_.contains(hash)) return std::nullopt;
  return narrow_down(hash, acquiring);
}

std::optional<std::uint32_t> key_hashes::narrow_down(
    const std::string& hash, const std::multiset<std::uint32_t>& acquiring) {
  std::set<std::uint32_t>& possible =
      candidates_.try_emplace(hash, acquiring.begin(), acquiring.end()).first->second;
  std::erase_if(possible, [&](std::uint32_t key) {
    return known_keys_.contains(key) || !acquiring.contains(key);
  });
  if (possible.size() != 1) return std::nullopt;
  known_keys_.insert(*possible.begin());
  return keys_[hash] = *possible.begin();
}

}  // namespace lockmark::audit
