// Fingerprints of Python adapters, commands and included clients. Nothing is downloaded.
#include "drivers/exec/sources/fingerprint.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "drivers/exec/sources/library_files.hpp"
#include "drivers/exec/testing/checkout.hpp"

namespace lockmark::exec {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::Field;
using testing::HasSubstr;
using testing::IsEmpty;

class fingerprints : public checkout_test {
 protected:
  // As pip would install it.
  void install(const std::string& name, const std::string& version, const std::string& needs = "") {
    write(fmt::format("site/{}/__init__.py", name), "# " + version);
    write(fmt::format("site/{}.dist-info/RECORD", name), name + "/__init__.py,,\n");
    write(fmt::format("site/{}.dist-info/METADATA", name),
          fmt::format("Name: {}\nVersion: {}\n{}", name, version, needs));
    setenv("PYTHONPATH", (folder_ / "site").c_str(), 1);
  }
  static client_code code_of_command(const std::string& command) {
    return snapshot_of({.lock = "exec/lock", .command = command}).code;
  }
};

TEST_F(fingerprints, depend_on_contents_but_not_on_names_results_or_logs) {
  for (const char* adapter : {"a/lock.py", "b/other.py"}) write(adapter, "import wire; 'x.log'");
  for (const char* module : {"a/wire.py", "b/wire.py"}) write(module, "1");
  write("b/x.log", "started");
  write("b/runs/table_runs.json");
  const std::string same = fingerprint_of("a/lock.py");
  EXPECT_EQ(fingerprint_of("b/other.py"), same);
  edit("b/wire.py", "2");
  EXPECT_NE(fingerprint_of("b/other.py"), same);
}

TEST_F(fingerprints, ignore_a_cache_folder_in_the_project) {
  write("app/pyproject.toml", "[project]\nname = \"app\"\n");
  write("app/wire.py", "1");
  write("app/cache/lockmark/launch/entry/module.py", "1");
  write("app/cache/pip/module.py", "1");
  const auto files_with_cache = [this](const char* cache) {
    const char* const before = std::getenv("XDG_CACHE_HOME");
    const std::string restored = before == nullptr ? "" : before;
    setenv("XDG_CACHE_HOME", (folder_ / cache).c_str(), 1);
    const std::size_t count = library_files(folder_ / "app").files.size();
    EXPECT_FALSE(is_hidden_or_installed(folder_ / "app"));
    setenv("XDG_CACHE_HOME", restored.c_str(), 1);
    return count;
  };
  EXPECT_EQ(files_with_cache("app/cache"), 2);
  EXPECT_EQ(files_with_cache("app"), 4);
}

TEST_F(fingerprints, cover_files_whose_paths_are_built_from_parts) {
  const std::pair<const char*, const char*> cases[] = {
      {R"(open(HERE / "scripts" / "release.lua"))", "app/scripts/release.lua"},
      {R"(open(join(HERE, "data", "redis", "delay.json")))", "app/data/redis/delay.json"},
      {R"(open(HERE + "/lua/" + name))", "app/lua/any.lua"},
      {R"(open(HERE.parent / "sql" / name))", "sql/lock.sql"},
      {R"(open(f"{HERE}/{name}.lua"))", "app/renew.lua"}};
  for (const auto& [source, file] : cases) {
    write("app/lock.py", source);
    write(file, "1");
    const std::string before = fingerprint_of("app/lock.py");
    edit(file, "2");
    EXPECT_NE(fingerprint_of("app/lock.py"), before) << source;
  }
}

TEST_F(fingerprints, cover_installed_packages_and_their_requirements) {
  write("app/lock.py", "import shop");
  install("shop", "1.0", "Requires-Dist: wire\nRequires-Dist: unused; extra == 'test'\n");
  install("wire", "1.0");
  const std::string first = fingerprint_of("app/lock.py");
  install("unused", "1.0");
  EXPECT_EQ(fingerprint_of("app/lock.py"), first);
  install("wire", "2.0");
  const client_code upgraded = code_of("app/lock.py");
  EXPECT_NE(upgraded.fingerprint, first);
  EXPECT_THAT(upgraded.parts, Contains(Field(&code_part::version, "2.0")));
  edit("site/wire/__init__.py", "# patched");
  EXPECT_NE(fingerprint_of("app/lock.py"), upgraded.fingerprint);
}

TEST_F(fingerprints, follow_imports_through_the_python_path) {
  write("app/lock.py", "import shop");
  write("lib/shop.py", "def acquire():\n    import wire\n");
  write("lib/wire.py", "1");
  setenv("PYTHONPATH", (folder_ / "lib").c_str(), 1);
  const std::string first = fingerprint_of("app/lock.py");
  edit("lib/wire.py", "2");
  EXPECT_NE(fingerprint_of("app/lock.py"), first);
}

TEST_F(fingerprints, are_partial_if_code_is_chosen_at_run_time) {
  write("lock.py", "import importlib, os\nimportlib.import_module(os.environ['LOCK'])\n");
  EXPECT_THAT(code_of("lock.py").gaps, ElementsAre(HasSubstr("computes the name")));
  write("lock.py", "import sys\nsys.path.append('/opt/locks')\n");
  EXPECT_THAT(code_of("lock.py").gaps, ElementsAre("lock.py changes sys.path"));
  write("requirements.txt", "-r missing.txt\n");
  EXPECT_THAT(code_of("lock.py").gaps, ElementsAre(HasSubstr("could not be listed")));
}

TEST_F(fingerprints, a_snapshot_notices_an_edit) {
  write("lock.py", "import wire");
  write("wire.py", "1");
  const auto snapshot = snapshot_of({.lock = "exec/lock", .file = folder_ / "lock.py"});
  EXPECT_EQ(snapshot.changed_file(), "");
  edit("wire.py", "2");
  EXPECT_EQ(snapshot.changed_file(), "wire.py");
}

TEST_F(fingerprints, cover_the_code_of_a_command_but_never_its_other_arguments) {
  // The words of a command cannot contain the space in the folder's name.
  const auto start = std::filesystem::current_path();
  std::filesystem::current_path(folder_);
  write("lock.py", "import shop");
  install("shop", "1.0");
  const client_code first = code_of_command("python3 lock.py");
  EXPECT_THAT(first.gaps, IsEmpty());
  const client_code with_secret = code_of_command("python3 lock.py --password swordfish");
  EXPECT_EQ(with_secret.name, "python3 lock.py");
  EXPECT_EQ(with_secret.fingerprint, first.fingerprint);
  EXPECT_THAT(with_secret.gaps, ElementsAre(HasSubstr("arguments")));
  EXPECT_THAT(code_of_command("python3 -m shop").parts,
              ElementsAre(Field(&code_part::name, "shop")));
  install("shop", "2.0");
  EXPECT_NE(code_of_command("python3 lock.py").fingerprint, first.fingerprint);

  write("lock.sh", "1");
  const client_code script = code_of_command("sh lock.sh");
  EXPECT_THAT(script.gaps, ElementsAre(HasSubstr("which code sh loads")));
  edit("lock.sh", "2");
  EXPECT_NE(code_of_command("sh lock.sh").fingerprint, script.fingerprint);
  EXPECT_THAT(code_of_command("./lock.sh").gaps, ElementsAre(HasSubstr("is a script")));
  EXPECT_THAT(code_of_command("true").gaps, IsEmpty());
  EXPECT_NE(code_of_command("true").fingerprint, code_of_command("false").fingerprint);
  std::filesystem::current_path(start);
}

TEST_F(fingerprints, cover_the_libraries_of_an_included_client_but_not_its_build_output) {
  for (const char* name : {"adapter", "adapter.jar", "fingerprint", "version", "lib/a.jar"}) {
    write(fmt::format("spring/{}", name), "1");
  }
  std::filesystem::permissions(folder_ / "spring/adapter", std::filesystem::perms::owner_all);
  setenv("LOCKMARK_INTEROP", folder_.c_str(), 1);
  const auto code = [] { return inspect_client({.lock = "exec/spring"}).value().code; };
  const client_code first = code();
  EXPECT_THAT(first.gaps, IsEmpty());
  edit("spring/adapter.jar", "2");
  EXPECT_EQ(code().fingerprint, first.fingerprint);
  edit("spring/lib/a.jar", "2");
  EXPECT_NE(code().fingerprint, first.fingerprint);
  unsetenv("LOCKMARK_INTEROP");
  EXPECT_FALSE(inspect_client({.lock = "redis/lua"}));
}

}  // namespace
}  // namespace lockmark::exec
