// Table names, schema names and connection parameters read back as they were written.
#include <libpq-fe.h>

#include <cassert>
#include <cstdint>

#include "drivers/postgres/connection/servers.hpp"
#include "drivers/postgres/connection/tables.hpp"

namespace lockmark::postgres {

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text{reinterpret_cast<const char*>(data), size};
  if (const auto parts = parse_relation_name(text, "")) {
    assert(sql::relation_name("", parts->run, parts->suffix) == text);
  }
  endpoint server;
  server.parameters["options"] = text;
  const std::string schema = first_schema(server.startup_setting("search_path").value_or(text));
  assert(first_schema(quoted_identifier(schema)) == schema);

  if (text.find('\0') != text.npos) return 0;
  PQconninfoOption* const all = PQconninfoParse(to_conninfo(server.parameters).c_str(), nullptr);
  assert(all != nullptr);
  for (const PQconninfoOption* o = all; o->keyword != nullptr; ++o) {
    assert(std::string_view{o->keyword} == "options" ? o->val == text : o->val == nullptr);
  }
  PQconninfoFree(all);
  return 0;
}

}  // namespace lockmark::postgres
