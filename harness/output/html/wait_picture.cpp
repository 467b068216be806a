// The wait profile as bars, the keys with the most waiting, and the timeline of a slow attempt.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "harness/base/strings.hpp"
#include "harness/output/html/page_data.hpp"
#include "harness/output/run/waits.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report::html {
namespace {

json profile_bar(const char* label, const stored::wait_shares& shares,
                 const stored::time& mean_ns) {
  json parts = json::array();
  for (const wait_part& p : wait_parts) {
    const double share = std::clamp(shares.*p.share, 0.0, 1.0);
    parts.push_back({{"part", p.name},
                     {"width", fmt::format("{:.2f}", 100 * share)},
                     {"percent", fmt::format("{:.0f} %", 100 * share)},
                     {"fits", share >= 0.12}});
  }
  return {{"whose", label}, {"mean", time_text(mean_ns)}, {"parts", std::move(parts)}};
}

json key_rows(const std::vector<stored::waited_key>& keys) {
  json rows = json::array();
  for (const stored::waited_key& key : keys) {
    const double wait_ns = std::max(1.0, static_cast<double>(key.wait_ns.ns));
    rows.push_back({{"name", key.name},
                    {"tries", std::to_string(key.attempts)},
                    {"waited", time_text(key.wait_ns)},
                    {"blocked", share_text(static_cast<double>(key.blocked_ns.ns) / wait_ns)}});
  }
  return rows;
}

// Draws the attempt on the first lane, and the holders of its key on one lane each.
class attempt_timeline {
 public:
  attempt_timeline(const stored::waiting_attempt& attempt, std::uint64_t clients_per_instance)
      : attempt_(attempt),
        clients_(std::max<std::uint64_t>(1, clients_per_instance)),
        from_ns_(attempt.due_ns),
        to_ns_(std::max(from_ns_ + 1, attempt.ended_ns)) {}

  json draw() {
    const double began_ns = attempt_.began_ns;
    const std::string own = name_of(attempt_.client) + " waits";
    add_bar(own, "queued", from_ns_, began_ns);
    add_bar(own, "free", began_ns, to_ns_);
    const std::size_t holds = attempt_.holders.client.size();
    for (const char* part : {"releasing", "held"}) {
      for (std::size_t i = 0; i < holds; ++i) add_turn(i, part, own, began_ns);
    }
    const std::uint64_t grants = attempt_.other_grants;
    return {{"key", attempt_.key},
            {"granted", attempt_.granted},
            {"took", ns_text(to_ns_ - from_ns_)},
            {"other_grants", with_separators(grants)},
            {"last_shown", grants > holds ? json(with_separators(holds)) : json(false)},
            {"lanes", lanes_}};
  }

 private:
  static constexpr std::size_t most_lanes = 12;

  std::string name_of(std::uint64_t client) const {
    return fmt::format("instance {} client {}", client / clients_, client % clients_);
  }

  void add_turn(std::size_t row, std::string_view part, const std::string& own, double began_ns) {
    const stored::holder_columns& holds = attempt_.holders;
    const auto time = [&](const std::vector<stored::number>& column) {
      return row < column.size() ? column[row].value_or(to_ns_) : to_ns_;
    };
    const double from_ns = time(part == "held" ? holds.granted_ns : holds.release_sent_ns);
    const double to_ns = time(part == "held" ? holds.release_sent_ns : holds.release_ended_ns);
    add_bar(name_of(holds.client[row]), part, from_ns, to_ns);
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

  const stored::waiting_attempt& attempt_;
  const std::uint64_t clients_;
  const double from_ns_;
  const double to_ns_;
  std::vector<json> lanes_;
};

}  // namespace

json wait_picture(const subject& s) {
  const stored::waits_section& waits = s.run.waits;
  if (!waits.all) return false;
  const auto& slow = waits.slow_attempt;
  return {
      {"profiles", json::array({profile_bar("all attempts", *waits.all, waits.mean_ns),
                                profile_bar("slowest 1 %", waits.slowest, waits.slowest_mean_ns)})},
      {"waited_keys", key_rows(waits.keys)},
      {"slow",
       slow ? attempt_timeline(*slow, s.run.run.clients_per_instance).draw() : json(false)}};
}

}  // namespace lockmark::report::html
