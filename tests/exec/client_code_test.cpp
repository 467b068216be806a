// Results name the code of their client, and never mix different code.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;

class client_project : public testing::Test {
 protected:
  ended shell(const std::string& command) const {
    const std::string script =
        fmt::format("cd '{}' && export LOCKMARK_CACHE=\"$PWD/.cache\" lockmark='{}' && {}",
                    dir_.path().string(), lockmark({}).front(), command);
    return program({"/bin/sh", "-c", script}, dir_.path()).wait(std::chrono::minutes{10});
  }

  void write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories((dir_ / name).parent_path());
    std::ofstream(dir_ / name) << text;
  }

  // A lock for one client, whose speed depends on the module `shop`.
  void write_adapter(const std::string& folder = "") const {
    write(folder + "my_lock.py", R"(import os, time
import lockmark
import shop
class Lock(lockmark.Adapter):
    def acquire(self, call):
        time.sleep(shop.DELAY)
        return True
    def release(self, held, call):
        return True
    def wipe(self, names):
        os.system(os.environ.get("ON_WIPE", ""))
lockmark.run(Lock())
)");
  }

  // The library has its own build backend, so that pip downloads nothing.
  void write_checkout(const std::string& folder, double delay_s) const {
    write_adapter(folder);
    write(folder + "requirements.txt", ".\n");
    write(folder + "src/shop.py", fmt::format("DELAY = {}\n", delay_s));
    write(folder + "pyproject.toml",
          "[project]\nname = 'shop'\nversion = '1'\n"
          "[build-system]\nrequires = []\nbuild-backend = 'backend'\nbackend-path = ['.']\n");
    write(folder + "backend.py", R"(import zipfile
def build_wheel(folder, *unused, **more):
    with zipfile.ZipFile(folder + "/shop-1-py3-none-any.whl", "w") as wheel:
        wheel.write("src/shop.py", "shop.py")
        wheel.writestr("shop-1.dist-info/METADATA", "Metadata-Version: 2.1\nName: shop\nVersion: 1")
        wheel.writestr("shop-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true")
        wheel.writestr("shop-1.dist-info/RECORD", "")
    return "shop-1-py3-none-any.whl"
)");
  }

  void write_project() const {
    write_adapter();
    write("shop.py", "DELAY = 0.001\n");
  }

  const std::string briefly_ =
      " --on local:redis --set floor=0s --set warmup=50ms --set stop.duration=100ms "
      "--set stop.samples=12 --set probe=false ";
  const std::string table_ =
      "$lockmark table --scenarios one_client --client my_lock.py --out out" + briefly_;
  scratch dir_;
};

TEST_F(client_project, the_gate_finds_a_slower_checkout_of_a_library) {
  write_checkout("", 0.025);
  write_checkout("main/", 0.005);
  const ended e = shell("$lockmark gate one_client --metrics acquire_p50" + briefly_ +
                        "--baseline client=main/my_lock.py --candidate client=my_lock.py");
  EXPECT_EQ(e.status, 1) << e.out << e.err;
  EXPECT_THAT(e.out, HasSubstr("REGRESSION"));
}

TEST_F(client_project, the_summary_and_the_page_show_the_fingerprint) {
  write_project();
  const ended e = shell("$lockmark run one_client --client my_lock.py" + briefly_);
  const auto client = read_json(only_folder(dir_ / "runs") / "run.json").at("client");
  const std::string fingerprint = client.at("fingerprint");
  EXPECT_EQ(client.at("partial"), false) << client;
  EXPECT_THAT(e.out, HasSubstr("fingerprint " + fingerprint + "\n"));
  EXPECT_THAT(shell("$lockmark report --format html runs/*").out,
              AllOf(HasSubstr("<code>" + fingerprint), HasSubstr(">shop.py<")));
  EXPECT_THAT(shell("echo 'import sys; sys.path.append(\"/none\")' >>shop.py && "
                    "$lockmark run one_client --client my_lock.py" +
                    briefly_)
                  .out,
              AllOf(HasSubstr("(partial)"), HasSubstr("shop.py changes sys.path")));
}

TEST_F(client_project, an_edit_makes_the_run_invalid_and_ends_the_repeats) {
  write_project();
  const ended e = shell("ON_WIPE='echo >>shop.py' " + table_ + "--repeats 2");
  EXPECT_EQ(e.status, 3) << e.out << e.err;
  EXPECT_THAT(e.err, HasSubstr("changed during this command (shop.py has different contents)"));
  const auto runs = read_json(dir_ / "out/table_runs.json").at("runs");
  ASSERT_EQ(runs.size(), 1U);
  const auto run = read_json(dir_ / "out" / runs[0].at("run").get<std::string>() / "run.json");
  EXPECT_EQ(run.at("verdict").at("valid"), false);
  EXPECT_THAT(run.at("verdict").dump(), HasSubstr("shop.py changed during the run"));
}

TEST_F(client_project, the_gate_refuses_a_side_that_restarts_with_other_code) {
  write_project();
  write_adapter("main/");
  write("main/shop.py", "DELAY = 0.001\n");
  write("side", "#!/bin/sh\necho >>shop.py\nexec \"$lockmark\" \"$@\" </dev/null\n");
  const ended e =
      shell("chmod +x side && $lockmark gate one_client --metrics acquire_p50" + briefly_ +
            "--baseline client=main/my_lock.py --candidate 'client=my_lock.py with=side'");
  EXPECT_EQ(e.status, 3) << e.out << e.err;
  EXPECT_THAT(e.err, HasSubstr("the client my_lock.py has changed during this command"));
}

TEST_F(client_project, resume_refuses_an_edited_library_and_accepts_a_restored_one) {
  write_project();
  ASSERT_TRUE(passed_or_noisy(shell(table_ + "--repeats 1")));
  write("shop.py", "DELAY = 0.002\n");
  const ended e = shell("$lockmark table --resume out --repeats 2");
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err, AllOf(HasSubstr("--resume: the client my_lock.py has changed"),
                           HasSubstr("shop.py has different contents")));
  write_project();
  EXPECT_TRUE(passed_or_noisy(shell("$lockmark table --resume out --repeats 2")));
  EXPECT_EQ(read_json(dir_ / "out/table_runs.json").at("runs").size(), 2U);
}

}  // namespace
}  // namespace lockmark::cli
