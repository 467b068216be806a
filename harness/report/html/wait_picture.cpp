// The wait profile as bars, the keys with the most waiting, and the timeline of a slow attempt.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "harness/base/strings.hpp"
#include "harness/report/html/page_data.hpp"
#include "harness/report/run/wait_text.hpp"

namespace lockmark::report::html {
namespace {

json profile_bar(const char* label, const json& shares, const json& mean_ns) {
  json parts = json::array();
  for (const wait_part& p : wait_parts) {
    const double share = std::clamp(real_of(look(shares, {p.name})), 0.0, 1.0);
    parts.push_back({{"part", p.name},
                     {"width", fmt::format("{:.2f}", 100 * share)},
                     {"percent", fmt::format("{:.0f} %", 100 * share)},
                     {"fits", share >= 0.12}});
  }
  return {{"whose", label}, {"mean", shown_time(mean_ns)}, {"parts", std::move(parts)}};
}

json key_rows(const json& keys) {
  json rows = json::array();
  for (const json& key : keys.is_array() ? keys : json::array()) {
    const double wait_ns = real_of(look(key, {"wait_ns"}));
    rows.push_back(
        {{"name", shown(look(key, {"name"}))},
         {"tries", shown(look(key, {"attempts"}))},
         {"waited", shown_time(look(key, {"wait_ns"}))},
         {"blocked", shown_share(real_of(look(key, {"blocked_ns"})) / std::max(1.0, wait_ns))}});
  }
  return rows;
}

// Draws the attempt on the first lane, and the holders of its key on one lane each.
class attempt_timeline {
 public:
  attempt_timeline(const json& attempt, std::uint64_t clients_per_instance)
      : attempt_(attempt),
        clients_(std::max<std::uint64_t>(1, clients_per_instance)),
        from_ns_(real_of(look(attempt, {"due_ns"}))),
        to_ns_(std::max(from_ns_ + 1, real_of(look(attempt, {"ended_ns"})))) {}

  json draw() {
    const double began_ns = real_of(look(attempt_, {"began_ns"}));
    const std::string own = name_of(count_of(look(attempt_, {"client"}))) + " waits";
    add_bar(own, "queued", from_ns_, began_ns);
    add_bar(own, "free", began_ns, to_ns_);
    const std::size_t holds = look(attempt_, {"holders", "client"}).size();
    for (const char* part : {"releasing", "held"}) {
      for (std::size_t i = 0; i < holds; ++i) add_turn(i, part, own, began_ns);
    }
    const std::uint64_t grants = count_of(look(attempt_, {"other_grants"}));
    return {{"key", shown(look(attempt_, {"key"}))},
            {"granted", is_true(look(attempt_, {"granted"}))},
            {"took", shown_time(static_cast<std::int64_t>(std::min(to_ns_ - from_ns_, 1e18)))},
            {"other_grants", with_separators(grants)},
            {"last_shown", grants > holds ? json(with_separators(holds)) : json(false)},
            {"lanes", lanes_}};
  }

 private:
  static constexpr std::size_t most_lanes = 12;

  std::string name_of(std::uint64_t client) const {
    return fmt::format("instance {} client {}", client / clients_, client % clients_);
  }

  const json& cell(const char* column, std::size_t row) const {
    static const json missing;
    const json& values = look(attempt_, {"holders", column});
    return values.is_array() && row < values.size() ? values[row] : missing;
  }

  void add_turn(std::size_t row, std::string_view part, const std::string& own, double began_ns) {
    const auto time = [&](const char* column) {
      return cell(column, row).is_number() ? real_of(cell(column, row)) : to_ns_;
    };
    const double from_ns = time(part == "held" ? "granted_ns" : "release_sent_ns");
    const double to_ns = time(part == "held" ? "release_sent_ns" : "release_ended_ns");
    add_bar(name_of(count_of(cell("client", row))), part, from_ns, to_ns);
    add_bar(own, part, std::max(from_ns, began_ns), to_ns);
  }

  void add_bar(std::string who, std::string_view part, double from_ns, double to_ns) {
    const auto is_theirs = [&who](const json& lane) { return lane.at("who") == who; };
    if (lanes_.size() >= most_lanes && std::ranges::none_of(lanes_, is_theirs))
      who = "other clients";
    if (std::ranges::none_of(lanes_, is_theirs)) {
      lanes_.push_back({{"who", who}, {"bars", json::array()}});
    }
    const auto percent = [this](double at_ns) {
      return 100 * (std::clamp(at_ns, from_ns_, to_ns_) - from_ns_) / (to_ns_ - from_ns_);
    };
    if (percent(to_ns) <= percent(from_ns)) return;
    std::ranges::find_if(lanes_, is_theirs)
        ->at("bars")
        .push_back({{"part", part},
                    {"left", fmt::format("{:.3f}", percent(from_ns))},
                    {"width", fmt::format("{:.3f}", percent(to_ns) - percent(from_ns))}});
  }

  const json& attempt_;
  const std::uint64_t clients_;
  const double from_ns_;
  const double to_ns_;
  std::vector<json> lanes_;
};

}  // namespace

json wait_picture(const subject& s) {
  const json& waits = s.at({"waits"});
  if (!look(waits, {"all"}).is_object()) return false;
  const json& slow = look(waits, {"slow_attempt"});
  const std::uint64_t clients = count_of(s.at({"run", "clients_per_instance"}));
  return {{"profiles",
           json::array({profile_bar("all attempts", look(waits, {"all"}), look(waits, {"mean_ns"})),
                        profile_bar("slowest 1 %", look(waits, {"slowest"}),
                                    look(waits, {"slowest_mean_ns"}))})},
          {"waited_keys", key_rows(look(waits, {"keys"}))},
          {"slow", slow.is_object() ? attempt_timeline(slow, clients).draw() : json(false)}};
}

}  // namespace lockmark::report::html
