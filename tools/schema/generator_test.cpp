#include "tools/schema/generator.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>

#include "harness/base/input_file.hpp"

namespace lockmark::schema {
namespace {

using testing::HasSubstr;
using testing::ThrowsMessage;

std::string described_fields() {
  return read_input_file(fields_file, max_result_bytes);
}

TEST(schema_generator, gives_the_committed_schema) {
  EXPECT_TRUE(run_schema(described_fields()) == read_input_file(schema_file, max_result_bytes))
      << schema_file << " is out of date. Build the target run_schema, and run it.";
}

TEST(schema_generator, refuses_a_field_without_a_description) {
  std::string fields = described_fields();
  const std::size_t line = fields.find("\nrun.seed:");
  ASSERT_NE(line, std::string::npos);
  fields.insert(line + 1, "# ");
  EXPECT_THAT([&] { run_schema(fields); },
              ThrowsMessage<std::runtime_error>(HasSubstr("does not describe run.seed")));
}

TEST(schema_generator, refuses_a_description_without_a_field) {
  EXPECT_THAT([] { run_schema(described_fields() + "run.sede: The seed.\n"); },
              ThrowsMessage<std::runtime_error>(HasSubstr("has no field run.sede")));
}

}  // namespace
}  // namespace lockmark::schema
