// In each language, two checkouts of a library share one cache. Each adapter prints its library's
// version, which shows the code that really ran.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <functional>

#include "drivers/exec/testing/checkout.hpp"

namespace lockmark::exec {
namespace {

class two_checkouts : public checkout_test {
 protected:
  // `check_out` writes a checkout with the given version into a folder. As in a CI job, the
  // baseline is inside the candidate.
  void expect_each_runs_its_own_code(
      const std::string& adapter,
      const std::function<void(const std::string& folder, int version)>& check_out) const {
    const std::string candidate = "new/" + adapter;
    const std::string baseline = "new/main/" + adapter;
    check_out("new/", 1);
    check_out("new/main/", 1);
    const std::string first = fingerprint_of(baseline);
    EXPECT_EQ(fingerprint_of(candidate), first);
    EXPECT_EQ(output_of(candidate), "1\n");
    check_out("new/", 2);
    EXPECT_NE(fingerprint_of(candidate), first);
    EXPECT_EQ(output_of(candidate), "2\n");
    EXPECT_EQ(output_of(baseline), "1\n");
    EXPECT_EQ(fingerprint_of(baseline), first);
  }

  // Keeps the time of an existing file, as a restored backup or cache does.
  void put(const std::string& name, const std::string& text) const {
    if (exists(folder_ / name)) return edit(name, text);
    write(name, text);
  }

  void put_node_library(const std::string& folder, int version) const {
    put(folder + "package.json", R"({"name": "shop", "version": "1.0.0"})");
    put(folder + "index.js", fmt::format("module.exports = '{}';", version));
  }

  void put_java_library(const std::string& classes, int version) const {
    write("Shop.java", fmt::format("public class Shop {{ static final int V = {}; }}", version));
    printed_by({"javac", "-J-XX:TieredStopAtLevel=1", "-d", classes, "Shop.java"});
  }

  static std::string java_adapter(const std::string& imports = "") {
    return imports +
           "class Lock { public static void main(String[] a) { System.out.println(Shop.V); } }";
  }
};

TEST_F(two_checkouts, python_with_an_editable_requirement) {
  setenv("PYTHONPATH", (folder_ / "new/src").c_str(), 1);
  expect_each_runs_its_own_code("lock.py", [this](const std::string& at, int version) {
    put(at + "lock.py", "import shop\nprint(shop.V)\n");
    put(at + "requirements.txt", "-r more/base.txt\n");
    put(at + "more/base.txt", "-e .\n");
    put(at + "pyproject.toml", "[project]\nname = \"shop\"\nversion = \"1.0\"\n");
    put(at + "src/shop/__init__.py", fmt::format("V = {}\n", version));
  });
}

TEST_F(two_checkouts, node_with_a_file_dependency_and_an_old_copy_in_node_modules) {
  put_node_library("new/node_modules/shop/", 0);
  expect_each_runs_its_own_code("lock.js", [this](const std::string& at, int version) {
    put(at + "lock.js", "console.log(require('shop'));");
    put(at + "package.json", R"({"dependencies": {"shop": "file:lib"}})");
    put_node_library(at + "lib/", version);
  });
}

TEST_F(two_checkouts, node_with_a_workspace_and_an_es_module) {
  put_node_library("new/node_modules/shop/", 0);
  expect_each_runs_its_own_code("p/app/lock.mjs", [this](const std::string& at, int version) {
    put(at + "package.json", R"({"workspaces": ["p/*"]})");
    put(at + "p/app/lock.mjs", "import shop from 'shop';\nconsole.log(shop);");
    put(at + "p/app/package.json", R"({"dependencies": {"shop": "*"}})");
    put_node_library(at + "p/shop/", version);
  });
}

TEST_F(two_checkouts, node_with_its_own_node_modules) {
  expect_each_runs_its_own_code("lock.js", [this](const std::string& at, int version) {
    put(at + "lock.js", "console.log(require('shop'));");
    put(at + "package.json", R"({"dependencies": {"shop": "^1.0.0"}})");
    put_node_library(at + "node_modules/shop/", version);
  });
}

TEST_F(two_checkouts, go_with_a_replaced_module) {
  expect_each_runs_its_own_code("app/lock.go", [this](const std::string& at, int version) {
    put(at + "app/lock.go",
        "package main\nimport (\n\"fmt\"\n\"a.example/shop\"\n)\n"
        "func main() { fmt.Print(shop.V) }\n");
    put(at + "app/go.mod",
        "module app\ngo 1.19\nrequire a.example/shop v0.0.0\nreplace a.example/shop => ../shop\n");
    put(at + "shop/go.mod", "module a.example/shop\ngo 1.19\n");
    put(at + "shop/shop.go", "package shop\nimport _ \"embed\"\n//go:embed *.txt\nvar V string\n");
    put(at + "shop/version.txt", fmt::format("{}\n", version));
  });
}

TEST_F(two_checkouts, java_with_a_package_beside_the_adapter) {
  expect_each_runs_its_own_code("Lock.java", [this](const std::string& at, int version) {
    put(at + "Lock.java", java_adapter("import shop.*;\n"));
    put(at + "shop/Shop.java",
        fmt::format("package shop; public class Shop {{ public static int V = {}; }}", version));
  });
}

TEST_F(two_checkouts, java_with_a_local_jar_in_its_pom) {
  for (const int version : {1, 2}) {
    put_java_library("classes", version);
    printed_by({"jar", "cf", fmt::format("{}.jar", version), "-C", "classes", "."});
  }
  expect_each_runs_its_own_code("Lock.java", [this](const std::string& at, int version) {
    put(at + "Lock.java", java_adapter());
    put(at + "shop.jar", readable_text(folder_ / fmt::format("{}.jar", version)));
    put(at + "pom.xml",
        "<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>b</artifactId>"
        "<version>1</version><dependencies><dependency><groupId>a</groupId><artifactId>shop"
        "</artifactId><version>1</version><scope>system</scope><systemPath>${project.basedir}/"
        "shop.jar</systemPath></dependency></dependencies></project>");
  });
}

TEST_F(two_checkouts, java_with_an_edited_class_path) {
  write("app/Lock.java", java_adapter());
  setenv("CLASSPATH", (folder_ / "classes").c_str(), 1);
  put_java_library("classes", 1);
  const std::string first = fingerprint_of("app/Lock.java");
  put_java_library("classes", 2);
  EXPECT_NE(fingerprint_of("app/Lock.java"), first);
  EXPECT_EQ(output_of("app/Lock.java"), "2\n");
}

}  // namespace
}  // namespace lockmark::exec
