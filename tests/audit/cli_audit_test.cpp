// Runs the Python tests of lockmark audit and of the adapter helpers. AUDIT_TIER selects them.
#include <gtest/gtest.h>

#include "tests/support/test_scripts.hpp"

namespace lockmark::cli {
namespace {

[[maybe_unused]] void expect_class_passes(const char* name) {
  expect_script_passes("tests/audit/audit_test.py", {lockmark({}).front(), name});
}

[[maybe_unused]] void expect_any_server_passes(const char* name) {
  expect_script_passes("tests/audit/any_server_test.py", {lockmark({}).front(), name});
}

#if AUDIT_TIER == 1

TEST(any_server, runs_a_client) {
  expect_any_server_passes("Runs");
}

TEST(any_server, audits_a_client) {
  expect_any_server_passes("Audits");
}

TEST(audit, fails_each_broken_client) {
  expect_class_passes("BrokenClients");
}

TEST(audit, passes_correct_clients) {
  expect_class_passes("CorrectClients");
}

TEST(audit, calibrates_before_it_judges) {
  expect_class_passes("Calibration");
}

TEST(audit, finds_a_sample_of_the_corpus) {
  expect_script_passes("tests/audit/corpus/run",
                       {"--lockmark", lockmark({}).front(), "--quick", "--jobs", "3"});
}

TEST(audit, writes_its_reports) {
  expect_class_passes("Outputs");
}

TEST(client_option, works_in_other_commands) {
  expect_class_passes("ClientOption");
}

TEST(adapter_helpers, speak_the_protocol_in_python) {
  expect_script_passes("clients/sdk/test_helpers.py", {});
}

TEST(adapter_helpers, keep_their_released_paths) {
  expect_script_passes("clients/test_paths.py", {"Scripts"});
}

TEST(known_bugs, judges_audits_by_case_and_rule) {
  expect_script_passes("results/audit/known-bugs/test_audits.py", {});
}

#elif AUDIT_TIER == 2

TEST(any_server, audits_unusual_clients) {
  expect_any_server_passes("SlowAudits");
}

TEST(audit, passes_the_built_in_locks) {
  expect_class_passes("Backends");
}

TEST(audit, searches_further_and_fails_over) {
  expect_class_passes("Searches");
}

#elif AUDIT_TIER == 4

TEST(audit, finds_the_defects_of_the_corpus_and_passes_its_correct_locks) {
  expect_script_passes("tests/audit/corpus/run",
                       {"--lockmark", lockmark({}).front(), "--jobs", "3"},
                       std::chrono::minutes{90});
}

#else

TEST(any_server, tests_the_example_on_consul) {
  expect_any_server_passes("OnConsul");
}

TEST(audit, passes_the_examples) {
  expect_class_passes("Examples");
}

TEST(adapter_helpers, speak_the_protocol_in_other_languages) {
  expect_script_passes("clients/sdk/test_helpers.py", {"java", "go", "node"});
}

TEST(adapter_helpers, keep_their_released_paths_in_other_languages) {
  expect_script_passes("clients/test_paths.py", {"OtherLanguages"});
}

#endif

}  // namespace
}  // namespace lockmark::cli
