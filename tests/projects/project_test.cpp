// Runs the test of an adapter inside an existing project. PROJECT_TEST names its script.
#include "tests/support/test_scripts.hpp"

namespace lockmark::cli {
namespace {

TEST(project, gets_an_adapter_and_the_right_answers) {
  expect_script_passes(PROJECT_TEST, {lockmark({}).front()});
}

}  // namespace
}  // namespace lockmark::cli
