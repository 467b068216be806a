#include "drivers/zookeeper/inspection/quota.hpp"

#include <utility>

#include "harness/base/strings.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::zookeeper {
namespace {

// `label` includes the equals sign.
std::optional<std::uint64_t> quota_field(std::string_view text, std::string_view label) {
  for (const std::string& word : words_in(text, ",;")) {
    std::string_view field = word;
    if (!take_prefix(field, label)) continue;
    if (field.ends_with('=')) field.remove_suffix(1);
    const std::int64_t value = whole_number<std::int64_t>(field).value_or(-1);
    if (value >= 0) return static_cast<std::uint64_t>(value);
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
