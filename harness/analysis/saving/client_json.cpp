#include "harness/analysis/saving/client_json.hpp"

#include "harness/analysis/json_values.hpp"
#include "harness/analysis/stored/decode.hpp"

namespace lockmark::run {

json client_section(const client_code& code) {
  json parts = json::array();
  for (const code_part& part : code.parts) {
    parts.push_back({{"kind", part.kind},
                     {"name", part.name},
                     {"version", part.version.empty() ? json() : json(part.version)},
                     {"digest", part.digest}});
  }
  return {{"name", code.name},
          {"fingerprint", code.fingerprint},
          {"partial", !code.gaps.empty()},
          {"gaps", code.gaps},
          {"parts", std::move(parts)}};
}

std::optional<client_code> read_client_section(const json& section) {
  if (!section.is_object()) return std::nullopt;
  try {
    return stored::decode<client_code>(section);
  } catch (const json::exception&) {
    return std::nullopt;
  }
}

}  // namespace lockmark::run
