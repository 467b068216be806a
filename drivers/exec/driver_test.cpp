// The exec driver refuses an unusable client or target before it starts a process.
#include "drivers/exec/driver.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "drivers/exec/exec.hpp"

namespace lockmark::exec {
namespace {

TEST(Driver, NamesWhatToRunForAClientThatIsNotBuilt) {
  setenv("LOCKMARK_INTEROP", "/nowhere", 1);
  try {
    find_adapter("redisson");
    FAIL();
  } catch (const usage_error& e) {
    EXPECT_NE(std::string{e.what()}.find("lockmark fetch redisson"), std::string::npos);
  }
  unsetenv("LOCKMARK_INTEROP");
}

TEST(Driver, RefusesTargetsThatTheClientDoesNotUnderstand) {
  const driver_setup setup{"mysql://u:pa55@h/db", {"r", {"k"}}, {}};
  try {
    make_driver(setup, {"exec/x", {"true"}, {"redis", "rediss"}, {}});
    FAIL();
  } catch (const usage_error& e) {
    EXPECT_STREQ(e.what(),
                 "exec/x does not support mysql targets; the supported schemes are redis, rediss");
  }
}

TEST(Driver, RefusesWhatARealClientIsNotToldOf) {
  std::string clients = testing::TempDir() + "lockmark-exec-XXXXXX";
  ASSERT_NE(mkdtemp(clients.data()), nullptr);
  const std::string folder = clients + "/kazoo";
  std::filesystem::create_directories(folder);
  std::filesystem::create_symlink("/bin/true", folder + "/adapter");
  setenv("LOCKMARK_INTEROP", clients.c_str(), 1);
  const lock_kind kazoo = kinds().back();
  EXPECT_NO_THROW(kazoo.make({"zookeeper://h", {"r", {"k"}}, {}}));
  EXPECT_THROW(kazoo.make({"zookeeper://h?tls=yes", {"r", {"k"}}, {}}), usage_error);
  unsetenv("LOCKMARK_INTEROP");
  std::filesystem::remove_all(clients);
}

TEST(Driver, AnyProgramMustNameItsCommand) {
  const lock_kind any = kinds().front();
  EXPECT_THROW(any.make({"redis://h", {"r", {"k"}}, {}}), usage_error);
  EXPECT_TRUE(any.options[0].accepts("redis://h:1?password-env=PATH"));
  EXPECT_FALSE(any.options[0].accepts("redis://u:pa55@h:1")) << "options are stored in the open";
}

}  // namespace
}  // namespace lockmark::exec
