// Regenerates results/schema/run.schema.json. Run it from the root of the repository.
#include <fmt/core.h>

#include <cstdio>
#include <exception>
#include <fstream>
#include <stdexcept>

#include "harness/base/input_file.hpp"
#include "tools/schema/generator.hpp"

int main() try {
  using lockmark::schema::schema_file;
  const std::string text = lockmark::schema::run_schema(
      lockmark::read_input_file(lockmark::schema::fields_file, lockmark::max_result_bytes));
  if (!(std::ofstream(schema_file) << text << std::flush))
    throw std::runtime_error(fmt::format("{} cannot be written", schema_file));
  return 0;
} catch (const std::exception& e) {
  fmt::print(stderr, "run_schema: {}\n", e.what());
  return 1;
}
