#include "harness/result/client_json.hpp"

#include "harness/result/json_values.hpp"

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
    client_code code;
    section.at("name").get_to(code.name);
    section.at("fingerprint").get_to(code.fingerprint);
    section.at("gaps").get_to(code.gaps);
    for (const json& each : section.at("parts")) {
      code_part& part = code.parts.emplace_back();
      each.at("kind").get_to(part.kind);
      each.at("name").get_to(part.name);
      if (!each.at("version").is_null()) each.at("version").get_to(part.version);
      each.at("digest").get_to(part.digest);
    }
    return code;
  } catch (const json::exception&) {
    return std::nullopt;
  }
}

}  // namespace lockmark::run
