// The contents of the tarball, the wheel and the .rpm need at most glibc 2.34.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <regex>

#include "tests/package/installation.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class portable : public testing::Test {
 protected:
  ended check(const fs::path& path, const std::string& glibc = "2.34") const {
    return program({"deploy/package/portable/check-symbols", glibc, path}, dir_.path())
        .wait(run_limit);
  }

  // Builds a shared library that imports one symbol of the given version.
  fs::path library_needing(const std::string& version, const std::string& option = "-s") const {
    std::ofstream(dir_ / "provider.c") << "int value;\n";
    std::ofstream(dir_ / "user.c") << "extern int value; int* address = &value;\n";
    std::ofstream(dir_ / "versions") << version << " { value; };\n";
    output_of({"cc", "-shared", "-fPIC", "-o", dir_ / "provider.so", dir_ / "provider.c",
               "-Wl,--version-script=" + (dir_ / "versions").string()},
              dir_.path());
    output_of({"cc", "-shared", "-fPIC", option, "-o", dir_ / "user.so", dir_ / "user.c",
               dir_ / "provider.so"},
              dir_.path());
    return dir_ / "user.so";
  }

  void expect_bundled_libraries_are_loaded() const {
    const std::string loaded = output_of({"ldd", root_ / "bin/lockmark"}, dir_.path());
    const std::regex line(R"((\S+) => (\S+))");
    std::vector<std::string> from_system;
    for (std::sregex_iterator it(loaded.begin(), loaded.end(), line), end; it != end; ++it) {
      if (!it->str(2).starts_with(root_.string())) from_system.push_back(it->str(1));
    }
    EXPECT_THAT(from_system, testing::UnorderedElementsAre("libc.so.6", "libm.so.6",
                                                           "libresolv.so.2", "libgcc_s.so.1"));
  }

  void expect_replacements_work() const {
    const std::vector<std::string> probe{
        "/usr/bin/env", "LD_LIBRARY_PATH=" + (root_ / "lib/lockmark").string(), LOCKMARK_PROBE};
    const ended first = program(probe, dir_.path()).wait(run_limit);
    EXPECT_EQ(first.out, "pidfd\nepoll\nhypot\nrandom\nexception\n") << first.err;
    EXPECT_NE(first.err, program(probe, dir_.path()).wait(run_limit).err);
  }

  scratch dir_;
  const fs::path root_ = dir_ / "root";
};

TEST_F(portable, checker_accepts_old_symbol_versions) {
  for (const char* version : {"GLIBC_2.4", "GLIBC_2.34", "GLIBCXX_3.4.29", "GCC_7.0.0"}) {
    const ended e = check(library_needing(version));
    EXPECT_EQ(e.status, 0) << e.err;
  }
}

TEST_F(portable, checker_rejects_new_symbol_versions) {
  for (const char* version : {"GLIBC_2.35", "GLIBC_ABI_DT_RELR", "GLIBC_PRIVATE", "GLIBCXX_3.4.30",
                              "CXXABI_1.3.14", "GCC_12.0.0"}) {
    const ended e = check(library_needing(version));
    EXPECT_EQ(e.status, 1) << version;
    EXPECT_THAT(e.err, HasSubstr(fmt::format("user.so needs {}\n", version)));
  }
}

TEST_F(portable, checker_rejects_packed_relocations_before_glibc_2_36) {
  const fs::path library = library_needing("GLIBC_2.4", "-Wl,-z,pack-relative-relocs");
  EXPECT_THAT(check(library).err, HasSubstr("needs DT_RELR"));
  EXPECT_EQ(check(library, "2.36").status, 0);
}

TEST_F(portable, checker_fails_if_there_is_nothing_to_check) {
  EXPECT_EQ(check("LICENSE").status, 2);
  EXPECT_EQ(check(dir_ / "missing").status, 2);
}

TEST_F(portable, installation_needs_only_glibc_2_34_and_works) {
  const ended install = program({LOCKMARK_CMAKE, "--install", LOCKMARK_BUILD, "--component",
                                 "portable", "--prefix", root_},
                                dir_.path())
                            .wait(run_limit);
  if (__GLIBC_MINOR__ > 36) {
    // The libraries of later Debian releases need a newer glibc, so the installation must fail.
    EXPECT_NE(install.status, 0);
    EXPECT_THAT(install.err, HasSubstr("Build on Debian 12"));
    return;
  }
  ASSERT_EQ(install.status, 0) << install.err;
  EXPECT_THAT(install.out, HasSubstr("compatible with glibc 2.34"));
  const ended e = check(root_);
  EXPECT_EQ(e.status, 0) << e.err;
  EXPECT_EQ(check(root_, "2.33").status, 1);
  EXPECT_TRUE(fs::exists(root_ / "share/doc/lockmark/licences/openssl"));
  EXPECT_TRUE(fs::exists(root_ / "share/doc/lockmark/docs/install.md"));
  expect_bundled_libraries_are_loaded();
  expect_replacements_work();
  expect_clock_fault_works(root_, dir_.path());
}

}  // namespace
}  // namespace lockmark::cli
