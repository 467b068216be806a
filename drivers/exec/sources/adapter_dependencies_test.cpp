// Which local files belong to an adapter.
#include "drivers/exec/sources/adapter_dependencies.hpp"

#include <gmock/gmock.h>

#include <random>

#include "drivers/exec/sources/dependency_list.hpp"
#include "drivers/exec/sources/library_files.hpp"
#include "drivers/exec/sources/source_references.hpp"
#include "drivers/exec/testing/checkout.hpp"

namespace lockmark::exec {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::UnorderedElementsAre;

class local_files : public checkout_test {
 protected:
  std::vector<std::string> names_for(const std::string& adapter) const {
    std::vector<std::string> names;
    const local_sources sources = find_local_sources(folder_ / adapter);
    names.reserve(sources.files.size());
    for (const auto& file : sources.files) names.push_back(file.lexically_relative(folder_));
    return names;
  }
};

TEST_F(local_files, a_python_adapter_brings_its_imports_and_nothing_else) {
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

TEST_F(local_files, a_python_adapter_brings_what_it_imports_from_its_project) {
  write("benchmarks/lock.py", "from shop.locks import Lock\nimport settings\n");
  for (const char* name : {"pyproject.toml", "uv.lock", "src/shop/locks.py", "settings.py",
                           "src/unused/a.py", "main/pyproject.toml", "main/src/shop/locks.py"}) {
    write(name);
  }
  EXPECT_THAT(names_for("benchmarks/lock.py"),
              UnorderedElementsAre("benchmarks/lock.py", "pyproject.toml", "uv.lock",
                                   "src/shop/locks.py", "settings.py"));
  write("benchmarks/requirements.txt", "shop==1.0\n");
  EXPECT_THAT(names_for("benchmarks/lock.py"),
              ElementsAre("benchmarks/lock.py", "benchmarks/requirements.txt"));
  write("other/.git");
  write("other/lock.py", "import settings\n");
  EXPECT_THAT(names_for("other/lock.py"), ElementsAre("other/lock.py"));
}

TEST_F(local_files, a_node_adapter_keeps_its_position_among_its_modules) {
  write("app/lock.js", "require('../lib/util'); require('./node_modules/x/index.js')");
  for (const char* name : {"app/package.json", "app/node_modules/x/index.js", "lib/util.js",
                           "lib/other.js", "app/.npmrc"}) {
    write(name);
  }
  EXPECT_THAT(names_for("app/lock.js"),
              ElementsAre("app/lock.js", "app/package.json", "lib/util.js"));
}

TEST_F(local_files, a_typescript_adapter_brings_its_project_files_and_aliased_imports) {
  write("package.json", R"({"imports": {"#db/*": {"node": "./src/db/*.js"}}})");
  write("tsconfig.json", R"({
    // "extends": "./old",
    "extends": ["@tsconfig/node20", "./base"], /* the aliases */
    "compilerOptions": {"paths": {"@/*": ["./*",], "keys": ["names/keys.mts"]},},
  })");
  write("base.json", R"({"compilerOptions": {"baseUrl": "src"}})");
  write("bench/tsconfig.json", R"({"extends": "../tsconfig.json"})");
  write("bench/lock.ts", "import {\n a\n} from '@/lock.js';\nimport 'keys';\nlog('other');");
  write("src/lock.ts", "export * from './util';\nimport('#db/pool');\nimport 'clock';");
  for (const char* name : {"package-lock.json", "old.json", "src/util/index.ts", "src/db/pool.ts",
                           "src/names/keys.mts", "src/clock.ts", "src/other.ts"}) {
    write(name);
  }
  EXPECT_THAT(
      names_for("bench/lock.ts"),
      UnorderedElementsAre("bench/lock.ts", "bench/tsconfig.json", "tsconfig.json", "base.json",
                           "package.json", "package-lock.json", "src/lock.ts", "src/util/index.ts",
                           "src/db/pool.ts", "src/names/keys.mts", "src/clock.ts"));
}

TEST_F(local_files, a_node_project_ends_at_its_repository) {
  for (const char* name : {"package.json", "tsconfig.json", "app/.git", "app/bench/lock.ts"}) {
    write(name);
  }
  EXPECT_THAT(names_for("app/bench/lock.ts"), ElementsAre("app/bench/lock.ts"));
}

TEST_F(local_files, a_go_adapter_brings_the_packages_of_its_module) {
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

TEST_F(local_files, a_go_adapter_brings_the_rest_of_its_package_but_no_other_program) {
  write("own/lock.go", "package main\nfunc main() {}\n");
  write("own/more.go", "package main\nfunc mainly() {}\n");
  write("own/generate.go", "//go:build ignore\npackage main\nfunc main() {}\n");
  EXPECT_THAT(names_for("own/lock.go"), UnorderedElementsAre("own/lock.go", "own/more.go"));
  EXPECT_THAT(names_for("own/generate.go"), ElementsAre("own/generate.go"));
}

TEST_F(local_files, a_go_adapter_brings_its_workspace_only_if_its_module_is_a_member) {
  write("go.work", "go 1.21\nuse ./app\nuse (\n\t\"./my lib\" // shared\n\tother\n)\n");
  write("my lib/go.mod", "module example.com/lib\n");
  for (const char* name : {"my lib/a.go", "other/go.mod", "other/b.go"}) write(name);
  for (const std::string module : {"app", "outside"}) {
    write(module + "/go.mod", "module " + module);
    write(module + "/lock.go", "import \"example.com/lib\"\n");
  }
  EXPECT_THAT(names_for("app/lock.go"),
              UnorderedElementsAre("app/lock.go", "app/go.mod", "go.work", "my lib/go.mod",
                                   "my lib/a.go", "other/go.mod"));
  EXPECT_THAT(names_for("outside/lock.go"),
              UnorderedElementsAre("outside/lock.go", "outside/go.mod"));
}

TEST_F(local_files, a_go_adapter_from_init_brings_the_vendored_packages_that_it_imports) {
  write("go.mod", "module app\n");
  write("lock.go", "import (\n\"app/_lockmark\"\n\"a.example/used\"\n)\n");
  write("old.go", "import (\n\"lockmark\"\n\"a.example/used\"\n)\n");
  for (const char* name : {"_lockmark/stub.go", "vendor/modules.txt", "vendor/a.example/used/a.go",
                           "vendor/a.example/unused/b.go"}) {
    write(name);
  }
  EXPECT_THAT(names_for("lock.go"),
              UnorderedElementsAre("lock.go", "go.mod", "_lockmark/stub.go", "vendor/modules.txt",
                                   "vendor/a.example/used/a.go"));
  EXPECT_THAT(names_for("old.go"), UnorderedElementsAre("old.go", "go.mod"));
}

TEST_F(local_files, a_java_adapter_brings_the_classes_that_it_uses) {
  write("Lock.java", "import util.Names;\nclass Lock { Helper h = Helper.make(); }");
  for (const char* name : {"pom.xml", "Helper.java", "Other.java", "util/Names.java"}) write(name);
  EXPECT_THAT(names_for("Lock.java"),
              UnorderedElementsAre("Lock.java", "pom.xml", "Helper.java", "util/Names.java"));
}

TEST_F(local_files, a_python_library_is_found_however_the_requirement_is_written) {
  write("app/lock.py");
  write("app/more/base.txt", "-e ../lib\n");
  write("lib/pyproject.toml");
  write("lib/a.py");
  for (const char* line : {"../lib", "-e ../lib", "--editable=../lib/", "../lib[fast]  # comment",
                           "a @ file:../lib", "../lib; os_name == 'posix'", "-r more/base.txt",
                           "-rmore/base.txt", "-r requirements.txt\n../lib"}) {
    write("app/requirements.txt", line);
    EXPECT_THAT(names_for("app/lock.py"), testing::Contains("lib/a.py")) << line;
  }
}

TEST_F(local_files, a_library_excludes_results_build_output_and_other_checkouts) {
  write("requirements.txt", "redis>=5.0\n.\n");
  write("pyproject.toml", "[project]\nname = \"shop\"\nreadme = \"README.md\"\n");
  write("main/pyproject.toml", "[project]\nname = \"shop\"\n");
  for (const char* name :
       {"lock.py", "README.md", "NOTES.md", "junit.xml", "gate.txt", "src/shop/__init__.py",
        "src/shop/limits.json", "src/shop/debug.log", "src/shop/__pycache__/a.pyc", "main/a.py",
        "src/shop.egg-info/PKG-INFO", "build/lib/shop/a.py", "tests/test_a.py", ".git/a.py",
        "runs/20260101000000abcd-exec-lock/run.json", "src/out/table_runs.json",
        "src/out/table.csv", "src/out/20260101000000abcd-exec-lock/run.json"}) {
    write(name);
  }
  EXPECT_THAT(names_for("lock.py"),
              UnorderedElementsAre("lock.py", "requirements.txt", "pyproject.toml", "README.md",
                                   "src/shop/__init__.py", "src/shop/limits.json"));
}

TEST_F(local_files, a_library_at_an_absolute_path_selects_the_cache_entry_but_is_not_sent) {
  write("app/lock.py");
  write("app/requirements.txt", "-e " + (folder_ / "lib").string());
  write("lib/setup.py");
  write("lib/a.py", "1");
  EXPECT_THAT(names_for("app/lock.py"), ElementsAre("app/lock.py", "app/requirements.txt"));
  const auto before = launch_command(folder_ / "app/lock.py");
  edit("lib/a.py", "2");
  EXPECT_NE(launch_command(folder_ / "app/lock.py"), before);
}

TEST_F(local_files, a_folder_that_the_adapter_adds_to_the_python_path_is_searched) {
  write("bench/lock.py", "sys.path.insert(0, str(Path(__file__).parents[1] / 'src'))\nimport a\n");
  write("src/a.py");
  EXPECT_THAT(names_for("bench/lock.py"), ElementsAre("bench/lock.py", "src/a.py"));
}

TEST_F(local_files, node_libraries_come_from_paths_and_workspaces) {
  write("package.json", R"({"workspaces": ["packages/*"]})");
  write("packages/app/package.json", R"({"dependencies": {"a": "*", "redis": "^5.0.0"}})");
  write("packages/a/package.json", R"({"name": "a", "dependencies": {"b": "file:../../b"}})");
  write("packages/unused/package.json", R"({"name": "unused"})");
  for (const char* name : {"packages/app/lock.js", "packages/a/dist/a.js", "b/index.js"}) {
    write(name);
  }
  EXPECT_THAT(
      names_for("packages/app/lock.js"),
      UnorderedElementsAre("packages/app/lock.js", "packages/app/package.json", "package.json",
                           "packages/a/package.json", "packages/a/dist/a.js", "b/index.js"));
}

TEST_F(local_files, a_maven_module_brings_the_main_sources_of_its_whole_build) {
  write("pom.xml", "<module>core</module><module>apps/web</module><directory>out</directory>");
  write("core/pom.xml",
        "<parent></parent><resource><directory>conf</directory></resource><name>docs</name>"
        "<inputSpec>${project.basedir}/api.yaml</inputSpec><outputDirectory>gen</outputDirectory>"
        "<sourceDirectory>.</sourceDirectory><keyFile>.private/key</keyFile>");
  const std::vector<std::string> needed{
      "apps/web/lockmark/Lock.java",   "apps/web/pom.xml", "apps/web/src/main/resources/app.yml",
      "core/src/main/java/Locks.java", "core/conf/a.lua",  "core/api.yaml"};
  for (const std::string& name : needed) write(name);
  for (const char* name : {"core/src/test/java/Test.java", "core/target/classes/Locks.class",
                           "core/src/main/.env", "core/docs/a.md", "core/gen/A.java", "out/a.jar",
                           "core/.private/key", "baseline/pom.xml", "baseline/src/main/A.java"}) {
    write(name);
  }
  std::vector<std::string> expected = needed;
  expected.insert(expected.end(), {"pom.xml", "core/pom.xml"});
  EXPECT_THAT(names_for(needed.front()), testing::UnorderedElementsAreArray(expected));
  EXPECT_THAT(names_for("baseline/Lock.java"),
              ElementsAre("baseline/Lock.java", "baseline/pom.xml", "baseline/src/main/A.java"));
}

TEST_F(local_files, the_search_for_a_pom_ends_at_a_repository_or_a_gradle_project) {
  for (const char* name : {"pom.xml", "a/.git/HEAD", "b/build.gradle"}) write(name);
  EXPECT_THAT(names_for("a/Lock.java"), ElementsAre("a/Lock.java"));
  EXPECT_THAT(names_for("b/lockmark/Lock.java"), ElementsAre("b/lockmark/Lock.java"));
}

TEST_F(local_files, a_pom_brings_its_parent_and_its_jars) {
  write("app/pom.xml", "<parent></parent><systemPath>${project.basedir}/lib/a.jar</systemPath>");
  for (const char* name : {"app/Lock.java", "app/lib/a.jar", "app/lib/b.jar", "pom.xml"}) {
    write(name);
  }
  EXPECT_THAT(names_for("app/Lock.java"),
              UnorderedElementsAre("app/Lock.java", "app/pom.xml", "pom.xml", "app/lib/a.jar"));
}

TEST_F(local_files, links_in_a_maven_project_do_not_loop) {
  for (const char* name : {"pom.xml", "src/main/A.java", "src/main/a.log"}) write(name);
  std::filesystem::create_directory_symlink(".", folder_ / "src/main/again");
  EXPECT_THAT(names_for("Lock.java"), ElementsAre("Lock.java", "pom.xml", "src/main/A.java"));
}

TEST_F(local_files, the_project_of_an_agents_copy_ends_at_that_copy) {
  for (const char* name : {"requirements.txt", "copy/lock.py"}) write(name);
  setenv("LOCKMARK_ADAPTER_COPY", (folder_ / "copy").c_str(), 1);
  EXPECT_THAT(names_for("copy/lock.py"), ElementsAre("copy/lock.py"));
  unsetenv("LOCKMARK_ADAPTER_COPY");
}

TEST_F(local_files, a_project_that_cannot_be_searched_is_a_gap) {
  const char* const folders = std::getenv("PATH");
  const std::string usual = folders == nullptr ? "" : folders;
  setenv("PATH", folder_.c_str(), 1);
  EXPECT_THAT(find_local_sources(folder_ / "lock.py").gaps, ElementsAre(HasSubstr("bash")));
  setenv("PATH", usual.c_str(), 1);
}

TEST_F(local_files, a_home_folder_is_not_searched_and_links_do_not_loop) {
  write("lib/a.py");
  std::filesystem::create_directory_symlink(".", folder_ / "lib/again");
  std::filesystem::create_directory_symlink("/", folder_ / "lib/root");
  EXPECT_THAT(library_files(folder_ / "lib").files, ElementsAre(folder_ / "lib/a.py"));
  EXPECT_FALSE(library_files("/").is_complete);
  const char* const home = std::getenv("HOME");
  EXPECT_THAT(library_files(home == nullptr ? "/" : home).files, testing::IsEmpty());
}

TEST(source_references, random_text_yields_only_its_own_parts) {
  const std::vector<std::string> pieces{"import ",
                                        "from ",
                                        " as ",
                                        "a",
                                        "b.c",
                                        ".",
                                        "..",
                                        "/",
                                        "\"",
                                        "'",
                                        "\n",
                                        " ",
                                        "#",
                                        "=>",
                                        "\xff",
                                        "//",
                                        "-e",
                                        "--",
                                        "file:",
                                        "name",
                                        "{",
                                        "}",
                                        "[",
                                        "\t",
                                        "=",
                                        "gap",
                                        "<",
                                        "sys.path",
                                        "module ",
                                        "replace ",
                                        "dependency\t",
                                        "<systemPath>"};
  std::mt19937 random(7);
  for (int round = 0; round < 5'000; ++round) {
    std::string text;
    for (auto n = random() % 12; n > 0; --n) text += pieces[random() % pieces.size()];
    for (const auto find :
         {string_literals, python_imports, requirement_words, requirement_paths, node_workspaces}) {
      for (const std::string& name : find(text)) ASSERT_THAT(text, HasSubstr(name));
    }
    for (const std::string& name : java_names(text)) {
      ASSERT_TRUE(name.front() != '/' && name.find('.') == std::string::npos) << text;
    }
    for (const auto& module : go_modules(text)) ASSERT_EQ(module.second.front(), '.');
    for (const std::string& name : python_path_additions(text)) ASSERT_FALSE(name.empty());
    for (const auto& found : node_dependencies(text)) ASSERT_THAT(text, HasSubstr(found.first));
    for (const auto& found : parse_dependency_list(text).dependencies) {
      ASSERT_THAT(text, HasSubstr("dependency\t" + found.name + "\t" + found.version));
    }
    ASSERT_THAT(text, HasSubstr(project_name(text)));
  }
}

}  // namespace
}  // namespace lockmark::exec
