#include "drivers/zookeeper/inspection/quota.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace lockmark::zookeeper {
namespace {

// `label` includes the equals sign.
std::optional<std::uint64_t> quota_field(std::string_view text, std::string_view label) {
  while (!text.empty()) {
    std::string_view field = text.substr(0, text.find_first_of(",;"));
    text.remove_prefix(std::min(field.size() + 1, text.size()));
    if (!field.starts_with(label)) continue;
    field.remove_prefix(label.size());
    if (field.ends_with('=')) field.remove_suffix(1);
    std::int64_t value = 0;
    const auto [stop, error] = std::from_chars(field.begin(), field.end(), value);
    if (error == std::errc{} && stop == field.end() && value >= 0)
      return static_cast<std::uint64_t>(value);
  }
  return std::nullopt;
}

}  // namespace

quota parse_quota(std::string path, std::string_view limits, std::string_view stats) {
  const auto usage = [&](std::string_view label, std::string_view hard_label) {
    return quota_usage{quota_field(stats, label).value_or(0), quota_field(limits, label),
                       quota_field(limits, hard_label)};
  };
  return {std::move(path), usage("count=", "countHardLimit="), usage("bytes=", "byteHardLimit=")};
}

}  // namespace lockmark::zookeeper
