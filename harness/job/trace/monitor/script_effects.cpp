// A script that takes a lock either uses SET NX, or checks the key and then writes an owner into
// it. MONITOR lists only the commands that ran, so a write shows a grant, and a check without a
// write shows a refusal. A script that releases a lock may also store its result under another key,
// which is no grant.
#include "harness/job/trace/monitor/script_effects.hpp"

#include <algorithm>
#include <ranges>

namespace lockmark::trace {
namespace {

using script_commands = std::span<const monitor_line>;

constexpr std::string_view checks =
    "exists hexists get hget hmget hgetall hlen hkeys pttl ttl type";
constexpr std::string_view other_reads =
    "time mget strlen lindex llen lrange scard sismember smembers zcard zcount zscore zrank zrange "
    "zrangebyscore";
// Some applications build a new script for each call.
constexpr std::size_t most_known_scripts = 10'000;

const monitor_line* find_command(script_commands commands, std::string_view names,
                                 std::string_view key) {
  const auto found = std::ranges::find_if(
      commands, [&](const monitor_line& c) { return c.word(1) == key && c.is(names); });
  return found == commands.end() ? nullptr : &*found;
}

std::optional<duration> last_lease(script_commands commands, std::string_view key) {
  for (const monitor_line& c : commands | std::views::reverse) {
    if (const auto lease = c.word(1) == key ? lease_set_by(c) : std::nullopt) return lease;
  }
  return std::nullopt;
}

bool is_decrement(const monitor_line& c) {
  return c.is("hincrby") && c.word(3).starts_with('-');
}

// A hash lock has either the owner as a field with a count, or a field whose value is the owner.
// The owner comes from the caller, unlike a field such as "mode" or "count".
std::string_view owner_in_hash(const monitor_line* call, const monitor_line& write) {
  for (std::size_t n = 2; n + 1 < write.words.size(); n += 2) {
    const std::string_view owner = write.word(write.word(n + 1) == "1" ? n : n + 1);
    if (call == nullptr || call->position_of(owner)) return owner;
  }
  return {};
}

std::optional<lock_effect> find_grant(const monitor_line* call, script_commands commands) {
  std::optional<lock_effect> in_hash;
  std::optional<lock_effect> in_string;
  for (std::size_t n = 0; n < commands.size(); ++n) {
    const monitor_line& c = commands[n];
    if (!c.is("hincrby hset hmset hsetnx set setex psetex")) continue;
    const std::string_view key = c.word(1);
    if (!c.is("hsetnx") && find_command(commands.first(n), checks, key) == nullptr) continue;
    if (!c.name().starts_with('h')) {
      in_string = {.kind = row_kind::grant, .key = key, .owner = c.word(c.is("set") ? 2 : 3)};
    } else if (const std::string_view owner = owner_in_hash(call, c); !owner.empty()) {
      const row_kind kind = c.is("hsetnx") ? row_kind::attempt : row_kind::grant;
      in_hash = {.kind = kind, .key = key, .owner = owner};
    }
  }
  return in_hash ? in_hash : in_string;
}

// Deleting the owner's field ends its hold, even if other readers keep the key.
void add_releases(const monitor_line* call, script_commands commands,
                  std::vector<lock_effect>& effects) {
  for (const monitor_line& c : commands) {
    if (!c.is("del unlink getdel hdel")) continue;
    const std::size_t end =
        c.is("hdel") ? std::min<std::size_t>(2, c.words.size()) : c.words.size();
    for (std::size_t n = 1; n < end; ++n) {
      if (std::ranges::contains(effects, c.word(n), &lock_effect::key)) continue;
      const monitor_line* const field = find_command(commands, "hdel hincrby", c.word(n));
      const bool names_owner =
          field != nullptr && (call == nullptr || call->position_of(field->word(2)));
      effects.push_back({.kind = row_kind::release,
                         .key = c.word(n),
                         .owner = names_owner ? field->word(2) : std::string_view{}});
    }
  }
}

std::size_t hash_of_script(const monitor_line& call) {
  return std::hash<std::string_view>{}(call.word(1));
}

}  // namespace

void script_reader::remember(const monitor_line& call, const lock_effect& grant) {
  const auto key = call.position_of(grant.key);
  if (!key || granting_.size() == most_known_scripts) return;
  granting_[hash_of_script(call)] = {.key = *key, .owner = call.position_of(grant.owner)};
}

// A script that has not granted a lock so far counts only if it checks both a key and an owner.
std::optional<lock_effect> script_reader::find_refusal(const monitor_line* call,
                                                       script_commands commands) const {
  const auto known = call == nullptr ? granting_.end() : granting_.find(hash_of_script(*call));
  if (known != granting_.end()) {
    const auto [key, owner] = known->second;
    return lock_effect{.kind = row_kind::refusal,
                       .key = call->word(key),
                       .owner = owner ? call->word(*owner) : std::string_view{}};
  }
  for (const monitor_line& c : commands) {
    if (c.is("hexists") && find_command(commands, "exists pttl", c.word(1)) != nullptr)
      return lock_effect{.kind = row_kind::refusal, .key = c.word(1), .owner = c.word(2)};
  }
  return std::nullopt;
}

script_effects script_reader::effects_of(const monitor_line* call, script_commands commands) {
  const std::string_view client = call != nullptr ? call->client : commands.front().client;
  std::vector<lock_effect> effects;
  for (std::size_t n = 0; n < commands.size(); ++n) {
    const monitor_line& c = commands[n];
    if (!sets_if_absent(c)) continue;
    const bool compares_owner = find_command(commands.subspan(n), "get", c.word(1)) != nullptr;
    effects.push_back({row_kind::attempt, c.word(1), c.word(2), compares_owner ? "" : client,
                       last_lease(commands, c.word(1))});
  }
  add_releases(call, commands, effects);
  if (effects.empty() && std::ranges::none_of(commands, is_decrement)) {
    std::optional<lock_effect> found = find_grant(call, commands);
    if (found && call != nullptr) remember(*call, *found);
    if (!found) found = find_refusal(call, commands);
    if (found && (found->kind != row_kind::refusal || !last_lease(commands, found->key)))
      effects.push_back(
          {found->kind, found->key, found->owner, client, last_lease(commands, found->key)});
  }
  bool writes = false;
  for (const monitor_line& c : commands) {
    if (!c.is("expire pexpire")) {
      writes = writes || !(c.is(checks) || c.is(other_reads) || is_decrement(c));
    } else if (!std::ranges::contains(effects, c.word(1), &lock_effect::key)) {
      effects.push_back({row_kind::renewal, c.word(1), {}, client, lease_set_by(c)});
    }
  }
  const auto is_renewal = [](const lock_effect& e) { return e.kind == row_kind::renewal; };
  const bool writes_other_data = writes && std::ranges::all_of(effects, is_renewal) &&
                                 std::ranges::none_of(commands, is_decrement);
  return {.on_locks = std::move(effects), .writes_other_data = writes_other_data};
}

}  // namespace lockmark::trace
