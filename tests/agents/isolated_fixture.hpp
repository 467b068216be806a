// Runs lockmark with agents on simulated machines; see isolated_agents.
#pragma once

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {

class isolated_fixture : public testing::Test {
 protected:
  // The words of `command` are separated by blanks. `setup` runs on each agent's machine first.
  program start(int agents, const std::string& command, const std::string& setup = "") {
    std::filesystem::remove_all(dir_ / "runs");
    std::vector<std::string> words{"/usr/bin/env",
                                   "--chdir=" + dir_.path().string(),
                                   "ISOLATED_AGENTS_SETUP=" + setup,
                                   "COORDINATOR_PASSWORD=swordfish",
                                   std::string(LOCKMARK_SOURCE) + "/tests/agents/isolated_agents",
                                   fmt::format("{}", agents),
                                   LOCKMARK_BINARY};
    words.insert(words.begin(), wrapper_.begin(), wrapper_.end());
    std::istringstream text(command + " --out runs");
    for (std::string word; text >> word;) words.push_back(word);
    return {words, dir_.path()};
  }

  // Runs a job and returns its run.json.
  nlohmann::json run_job(int agents, const std::string& arguments, int status = 0,
                         const std::string& setup = "") {
    last_ = start(agents, "run " + arguments + " --set floor=0s", setup).wait(run_limit);
    EXPECT_EQ(passed_or_noisy(last_) ? 0 : last_.status, status)
        << last_.other_cause << last_.out << last_.err;
    nlohmann::json result = read_json(only_folder(dir_ / "runs") / "run.json");
    EXPECT_EQ(result["run"]["status"], "complete") << last_.err;
    return result;
  }

  // The error of a run that must fail.
  std::string error_of(int agents, const std::string& arguments, const std::string& setup = "",
                       int status = 2) {
    last_ = start(agents, "run " + arguments + " --set floor=0s", setup).wait(run_limit);
    EXPECT_EQ(last_.status, status) << last_.out << last_.err;
    return last_.err;
  }

  void write(const std::string& name, const std::string& text) const {
    std::ofstream(dir_ / name) << text;
  }

  // An adapter in two files with a Redis lock, which logs the files around it.
  void write_adapter() const {
    write("wire.py", R"(import socket
def call(setup, *words):
    with socket.create_connection((setup.host, setup.port)) as s:
        s.sendall(" ".join(map(str, words)).encode() + b"\r\n")
        return s.recv(99)
)");
    write("my_lock.py", R"(import os, sys, time
import lockmark
import wire
class Lock(lockmark.Adapter):
    def connect(self, setup):
        self.setup = setup
        here = os.path.dirname(os.path.abspath(__file__))
        print("files:", *sorted(n for n in os.listdir(here) if n[0] != "_"), file=sys.stderr)
        print("folder:", here, file=sys.stderr)
        if "config" in setup.options:
            print("config:", open(setup.options["config"]).read(), file=sys.stderr)
        if "BREAK" in os.environ:
            sys.exit("no license for this machine")
    def acquire(self, call):
        deadline = time.monotonic() + call.wait
        while wire.call(self.setup, "SET", call.name, 1, "NX", "PX", 9000) != b"+OK\r\n":
            if time.monotonic() > deadline:
                return None
            time.sleep(0.02)
        return "held"
    def release(self, held, call):
        return wire.call(self.setup, "DEL", call.name) == b":1\r\n"
lockmark.run(Lock())
)");
  }

  static constexpr const char* briefly = " --duration 1s --set warmup=0s";
  scratch dir_;
  std::vector<std::string> wrapper_;  // a command that starts the coordinator
  ended last_;
};

}  // namespace lockmark::cli
