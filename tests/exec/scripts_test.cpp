// Runs the Python tests of external clients. DOWNLOADS selects those that need package registries.
#include "tests/support/test_scripts.hpp"

namespace lockmark::cli {
namespace {

#if DOWNLOADS

TEST(fetch, resolves_versions_in_every_language) {
  expect_script_passes("clients/test_fetch.py", {"Downloads"});
}

#else

TEST(external_client, runs_in_batches_and_shows_its_mistakes) {
  expect_script_passes("tests/exec/batches_test.py", {lockmark({}).front()});
}

TEST(fetch, checks_versions_before_it_downloads) {
  expect_script_passes("clients/test_fetch.py", {"Offline"});
}

#endif

}  // namespace
}  // namespace lockmark::cli
