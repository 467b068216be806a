// The coordinator has a broken lock and the agents have an old, correct copy. The result must never
// be that the lock held.
#include "tests/agents/isolated_fixture.hpp"

namespace lockmark::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::IsEmpty;

class isolated_code : public isolated_fixture {
 protected:
  void SetUp() override {
    write_adapter();
    old_wire_ = read_text(dir_ / "wire.py");
    write("wire.py", R"(def call(setup, verb, *words):
    return b"+OK\r\n" if verb == "SET" else b":1\r\n"
)");
  }

  // Shell commands that give an agent the old module, in a folder on its PYTHONPATH.
  std::string with_old_wire() const {
    return fmt::format("mkdir site; export PYTHONPATH=/tmp/site; cat >site/wire.py <<'E'\n{}E\n",
                       old_wire_);
  }

  void move_wire_to_python_path() {
    std::filesystem::create_directory(dir_ / "site");
    std::filesystem::rename(dir_ / "wire.py", dir_ / "site/wire.py");
    wrapper_ = {"/usr/bin/env", "PYTHONPATH=" + (dir_ / "site").string()};
  }

  // The coordinator's module locks nothing, so the probe would end the run before any agent starts.
  const std::string without_probe_ = " --set probe=false";
  const std::string job_ =
      std::string("contended --on local:redis --client my_lock.py --clients 4 --hold 20ms") +
      briefly + without_probe_;
  std::string old_wire_;
};

TEST_F(isolated_code, agents_run_the_coordinators_sources_instead_of_their_own) {
  const auto r = run_job(2, job_, 1, with_old_wire() + "cp site/wire.py .");
  EXPECT_EQ(r["verdict"]["held"], false);
  EXPECT_EQ(r["client"]["partial"], false);
}

TEST_F(isolated_code, an_old_library_on_one_agent_is_refused_before_the_load) {
  move_wire_to_python_path();
  const std::string same_on_first =
      fmt::format("[ $(uname -n) = host-2 ] || cat >site/wire.py <<'E'\n{}E\n",
                  read_text(dir_ / "site/wire.py"));
  EXPECT_THAT(error_of(2, job_, with_old_wire() + same_on_first, 3),
              AllOf(HasSubstr("on host-2: INVALID, different code: my_lock.py"),
                    HasSubstr("the dependency wire has different contents")));
  EXPECT_THAT(files_with(dir_.path(), "schema_version"), IsEmpty());
}

TEST_F(isolated_code, a_partial_comparison_is_reported) {
  write("wire.py", old_wire_ + "import sys\nsys.path.append('/opt/locks')\n");
  EXPECT_EQ(run_job(1, job_)["client"]["partial"], true);
  EXPECT_THAT(last_.out, HasSubstr("(partial); agents may have run different code"));
}

TEST_F(isolated_code, a_local_library_is_sent_and_has_the_same_fingerprint) {
  std::filesystem::create_directory(dir_ / "lib");
  write("package.json", R"({"dependencies": {"shop": "file:lib"}})");
  write("lib/package.json", R"({"name": "shop"})");
  write("lib/index.js",
        "const call = () => new Promise(done => setTimeout(done, 2, true));"
        "module.exports = {acquire: call, release: call};");
  write("lock.js", "require('lockmark').run(require('shop'));");
  const auto r = run_job(
      1, std::string("one_client --on local:redis --client lock.js") + briefly + without_probe_);
  EXPECT_THAT(r["client"]["parts"].dump(), HasSubstr("lib/index.js"));
}

TEST_F(isolated_code, an_old_version_of_an_installed_package_is_named) {
  move_wire_to_python_path();
  std::filesystem::create_directory(dir_ / "site/wire.dist-info");
  write("site/wire.dist-info/METADATA", "Name: wire\nVersion: 2.0\n");
  write("requirements.txt", "wire\n");
  const std::string install =
      "mkdir site/wire.dist-info; "
      R"(printf 'Name: wire\nVersion: 1.0\n' >site/wire.dist-info/METADATA)";
  EXPECT_THAT(error_of(1, job_, with_old_wire() + install, 3),
              HasSubstr("the dependency wire is 1.0 on this agent and 2.0 on the coordinator"));
}

TEST_F(isolated_code, an_old_program_at_the_same_path_is_refused) {
  const std::string path = dir_ / "adapter";
  const std::string start =
      "#!/bin/sh\nexec " LOCKMARK_SOURCE "/clients/launch " + (dir_ / "my_lock.py").string() + "\n";
  write("adapter", start + "# edited\n");
  std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  EXPECT_THAT(error_of(1,
                       "contended --on local:redis --lock exec/lock --set options.command=" + path +
                           without_probe_,
                       fmt::format("mkdir -p {0}; cd {0}; echo '{1}' >adapter; chmod +x adapter",
                                   dir_.path().string(), start),
                       3),
              AllOf(HasSubstr("on host-1: "), HasSubstr("adapter has different contents")));
}

}  // namespace
}  // namespace lockmark::cli
