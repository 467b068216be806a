// The main() of a program into which several unit tests were merged (see tests/targets.cmake):
//   harness_unit_tests [GTEST_OPTION...] [SOURCE_FILE...]
// It runs the cases of these source files, or all cases if there are none.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <set>
#include <string>

namespace {

// The filter for the cases that these files define. The paths are relative to the repository.
std::string filter_for(const std::set<std::filesystem::path>& files) {
  std::string filter;
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int s = 0; s < all.total_test_suite_count(); ++s) {
    const testing::TestSuite& suite = *all.GetTestSuite(s);
    for (int t = 0; t < suite.total_test_count(); ++t) {
      const testing::TestInfo& test = *suite.GetTestInfo(t);
      // ccache makes the paths relative to the build folder.
      const std::string path = "/" + std::string{test.file()};
      for (const auto& file : files) {
        if (!path.ends_with("/" + file.string())) continue;
        filter += std::string{suite.name()} + "." + test.name() + ":";
      }
    }
  }
  return filter;
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  const std::string given = GTEST_FLAG_GET(filter);
  // A filter that names cases takes precedence, and one that only excludes cases still applies.
  if (argc > 1 && (given == "*" || given.starts_with('-'))) {
    GTEST_FLAG_SET(filter, filter_for({argv + 1, argv + argc}) + (given == "*" ? "" : given));
  }
  return RUN_ALL_TESTS();
}
