#include "drivers/sql/tables.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/base/run_id.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::sql {

std::string run_stem(std::string_view prefix, std::string_view run) {
  return fmt::format("{}lockmark_{}", prefix, run);
}

std::string relation_name(std::string_view prefix, std::string_view run, std::string_view suffix) {
  return fmt::format("{}_{}", run_stem(prefix, run), suffix);
}

std::optional<relation_parts> parse_relation_name(std::string_view name, std::string_view prefix,
                                                  std::span<const std::string_view> suffixes) {
  if (!take_prefix(name, run_stem(prefix, ""))) return std::nullopt;
  const std::size_t end = name.find('_');
  if (end == std::string_view::npos) return std::nullopt;
  relation_parts parts{std::string{name.substr(0, end)}, std::string{name.substr(end + 1)}};
  if (!is_run_id(parts.run) || !std::ranges::contains(suffixes, parts.suffix)) return std::nullopt;
  return parts;
}

std::string hex_digits(std::string_view text) {
  std::string digits;
  for (const char c : text) digits += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return digits;
}

std::vector<std::string> in_batches(std::span<const std::string> literals, std::string_view head,
                                    std::string_view tail) {
  constexpr std::size_t rows_per_statement = 1000;  // far below any server's packet limit
  std::vector<std::string> statements;
  while (!literals.empty()) {
    const auto batch = literals.first(std::min(rows_per_statement, literals.size()));
    statements.push_back(fmt::format("{}({}){}", head, fmt::join(batch, "),("), tail));
    literals = literals.subspan(batch.size());
  }
  return statements;
}

}  // namespace lockmark::sql
