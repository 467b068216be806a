// Which files are sent to agents, and how an agent stores them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <random>

#include "harness/agents/adapter_dependencies.hpp"
#include "harness/agents/file_store.hpp"
#include "harness/agents/source_references.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"

namespace lockmark::agents {
namespace {

using std::filesystem::path;
using std::filesystem::perms;
using testing::HasSubstr;
using testing::ThrowsMessage;
using testing::UnorderedElementsAre;

class sent_files : public testing::Test {
 protected:
  void write(const std::string& name, const std::string& text = "") {
    std::filesystem::create_directories((folder_ / name).parent_path());
    std::ofstream(folder_ / name) << text;
  }
  std::vector<std::string> names_for(const std::string& adapter) const {
    std::vector<std::string> names;
    const file_set set = adapter_file_set(folder_ / adapter);
    names.reserve(set.files.size());
    for (const sent_file& file : set.files) names.push_back(file.name);
    return names;
  }
  // Each file contains "abc".
  path receive(const file_listing& listing) {
    return store_.receive(listing, [&](const file_store::chunk_sink& sink) {
      ++downloads_;
      for (std::uint32_t i = 0; i < listing.files.size(); ++i) sink(i, "abc");
    });
  }

  file_store store_;
  const path folder_ = store_.new_folder();
  int downloads_ = 0;
};

TEST_F(sent_files, a_python_adapter_brings_its_imports_and_nothing_else) {
  write("lock.py",
        "import os, helper as unused\nfrom pkg.inner import secrets\nimport venv\n"
        "open('acquire.lua'); load('.env'); run('venv/lib/big.py')\n# see 'notes.txt'\n");
  write("helper.py", "import deeper\n");
  write("requirements.txt", "-r base.txt\nredis\n");
  for (const char* name : {"deeper.py", "pkg/inner.py", "pkg/data.bin", "pkg/.hidden/x.py",
                           "acquire.lua", "base.txt", ".env", "secrets.py", "unused.py",
                           "notes.txt", ".git/config", "venv/pyvenv.cfg", "venv/lib/big.py"}) {
    write(name);
  }
  EXPECT_THAT(names_for("lock.py"),
              UnorderedElementsAre("lock.py", "helper.py", "deeper.py", "pkg/inner.py",
                                   "acquire.lua", "requirements.txt", "base.txt"));
}

TEST_F(sent_files, a_node_adapter_keeps_its_position_among_its_modules) {
  write("app/lock.js", "require('../lib/util'); require('./node_modules/x/index.js')");
  for (const char* name : {"app/package.json", "app/node_modules/x/index.js", "lib/util.js",
                           "lib/other.js", "app/.npmrc"}) {
    write(name);
  }
  EXPECT_THAT(names_for("app/lock.js"),
              testing::ElementsAre("app/lock.js", "app/package.json", "lib/util.js"));
}

TEST_F(sent_files, a_go_adapter_brings_the_packages_of_its_module) {
  write("go.mod", "module example.com/app\nreplace example.com/lib => ./lib\n");
  write("cmd/lock.go", "import (\n\"example.com/app/locks\"\n\"example.com/lib\"\n)\n");
  write("locks/a.go", "//go:embed a.lua\n");
  for (const char* name :
       {"go.sum", "locks/a.lua", "locks/a_test.go", "other/b.go", "lib/go.mod", "lib/c.go"}) {
    write(name);
  }
  EXPECT_THAT(names_for("cmd/lock.go"),
              UnorderedElementsAre("cmd/lock.go", "go.mod", "go.sum", "locks/a.go", "locks/a.lua",
                                   "lib/go.mod", "lib/c.go"));
}

TEST_F(sent_files, a_java_adapter_brings_the_classes_that_it_uses) {
  write("Lock.java", "import util.Names;\nclass Lock { Helper h = Helper.make(); }");
  for (const char* name : {"pom.xml", "Helper.java", "Other.java", "util/Names.java"}) write(name);
  EXPECT_THAT(names_for("Lock.java"),
              UnorderedElementsAre("Lock.java", "pom.xml", "Helper.java", "util/Names.java"));
}

TEST_F(sent_files, limits_on_count_and_size_are_enforced) {
  write("lock.py", "import pkg\n");
  for (std::size_t n = 0; n < max_files_in_set; ++n) write(fmt::format("pkg/m{}.py", n));
  EXPECT_THAT([&] { list_files(adapter_file_set(folder_ / "lock.py")); },
              ThrowsMessage<usage_error>(HasSubstr("more than 1000 files")));
  write("big.jar");
  std::filesystem::resize_file(folder_ / "big.jar", max_adapter_bytes + 1);
  EXPECT_THAT([&] { list_files(adapter_file_set(folder_ / "big.jar")); },
              ThrowsMessage<usage_error>(HasSubstr("limit of 256 MiB")));
}

TEST_F(sent_files, each_version_is_downloaded_once) {
  write("lock.py", "abc");
  const file_set set = adapter_file_set(folder_ / "lock.py");
  const path first = receive(list_files(set));
  EXPECT_EQ(receive(list_files(set)), first);
  EXPECT_EQ(downloads_, 1);
  write("edited", "xyz");
  std::filesystem::rename(folder_ / "edited", folder_ / "lock.py");
  EXPECT_NE(receive(list_files(set)), first);
}

TEST(file_store, files_are_private_and_removed_at_the_end) {
  path file;
  {
    file_store store;
    const file_listing listing{"1", {{"a/key.pem", 3, false}, {"run", 0, true}}};
    file = store.receive(listing, [](const file_store::chunk_sink& sink) { sink(0, "abc"); });
    const path folder = file.parent_path().parent_path();
    EXPECT_EQ(readable_text(file), "abc");
    EXPECT_EQ(status(file).permissions(), perms::owner_read | perms::owner_write);
    for (const path& each : {folder / "run", folder / "a", folder, folder.parent_path()}) {
      EXPECT_EQ(status(each).permissions(), perms::owner_all) << each;
    }
  }
  EXPECT_FALSE(exists(file.parent_path().parent_path().parent_path()));
}

TEST_F(sent_files, an_agent_rejects_unsafe_names_and_wrong_sizes) {
  for (const std::string& name :
       std::vector<std::string>{"../x", "a/../../x", "", "a//b", ".", (folder_ / "x").string()}) {
    const file_listing listing{"1", {{name, 3}}};
    EXPECT_THAT([&] { receive(listing); },
                ThrowsMessage<std::runtime_error>(HasSubstr("not a relative path")));
  }
  EXPECT_EQ(downloads_, 0);
  for (const std::uint64_t size : {std::uint64_t{2}, std::uint64_t{4}, max_trace_bytes + 1}) {
    const file_listing listing{"1", {{"a", size}}};
    EXPECT_THROW(receive(listing), std::runtime_error);
  }
}

TEST(source_references, random_text_yields_only_its_own_parts_and_safe_names_stay_inside) {
  const std::vector<std::string> pieces{"import ", "from ", " as ", "a",  "b.c",     ".",
                                        "..",      "/",     "\"",   "'",  "\n",      " ",
                                        "#",       "=>",    "\xff", "//", "module ", "replace "};
  std::mt19937 random(7);
  for (int round = 0; round < 5'000; ++round) {
    std::string text;
    for (auto n = random() % 12; n > 0; --n) text += pieces[random() % pieces.size()];
    for (const auto find : {string_literals, python_imports, requirement_words}) {
      for (const std::string& name : find(text)) ASSERT_THAT(text, HasSubstr(name));
    }
    for (const std::string& name : java_names(text)) ASSERT_TRUE(is_safe_name(name)) << text;
    for (const auto& module : go_modules(text)) ASSERT_EQ(module.second.front(), '.');
    if (!is_safe_name(text)) continue;
    ASSERT_EQ((path("/a") / text).lexically_normal().string(), "/a/" + text);
  }
}

}  // namespace
}  // namespace lockmark::agents
