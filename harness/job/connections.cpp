#include "harness/job/connections.hpp"

#include "harness/job/values/call.hpp"
#include "harness/job/values/load_limits.hpp"

namespace lockmark::config {

std::expected<connection_mode, problem> parse_connections(std::string_view text) {
  using type = connection_mode::type;
  constexpr std::string_view forms = text_form<connection_mode>::what;
  const auto split = split_call(text);
  if (!split) return expected(forms, text);
  if (split->is("auto", 0)) return connection_mode{};
  if (split->is("per_client", 0)) return connection_mode{.kind = type::per_client};
  if (split->is("shared", 0)) return connection_mode{.kind = type::shared};
  if (split->is("pool", 0)) return expected(forms, text, "needs a size, such as pool(8)");
  if (!split->is("pool", 1)) return expected(forms, text);
  const auto size = parse_count(split->arguments[0]);
  if (!size || *size < 1 || *size > max_clients) {
    return expected(fmt::format("a pool size from 1 to {}", max_clients), split->arguments[0]);
  }
  return connection_mode{.kind = type::pool, .pool_size = static_cast<std::uint32_t>(*size)};
}

std::string print_connections(connection_mode mode) {
  if (mode.is_pool()) return fmt::format("pool({})", mode.pool_size);
  if (mode.is_shared()) return "shared";
  return mode.kind == connection_mode::type::per_client ? "per_client" : "auto";
}

}  // namespace lockmark::config
