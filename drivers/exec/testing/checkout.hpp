// A temporary folder for the files of clients, with its own launcher cache.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "drivers/exec/sources/fingerprint.hpp"
#include "harness/base/files.hpp"
#include "harness/base/process/child_process.hpp"

namespace lockmark::exec {

class checkout_test : public testing::Test {
 protected:
  checkout_test() { setenv("LOCKMARK_CACHE", (folder_ / ".cache").c_str(), 1); }
  ~checkout_test() override {
    for (const char* name : {"LOCKMARK_CACHE", "PYTHONPATH", "CLASSPATH"}) unsetenv(name);
    std::filesystem::remove_all(folder_);
  }

  void write(const std::string& name, const std::string& text = "") const {
    std::filesystem::create_directories((folder_ / name).parent_path());
    std::ofstream(folder_ / name) << text;
  }

  // Changes a file without changing its modification time.
  void edit(const std::string& name, const std::string& text) const {
    const auto time = std::filesystem::last_write_time(folder_ / name);
    write(name, text);
    std::filesystem::last_write_time(folder_ / name, time);
  }

  static client_snapshot snapshot_of(const client_choice& choice) {
    std::optional<client_snapshot> found = inspect_client(choice);
    if (!found) throw std::logic_error("the lock is not an external client");
    return std::move(*found);
  }
  client_code code_of(const std::string& adapter) const {
    return snapshot_of({.lock = "exec/lock", .file = folder_ / adapter}).code;
  }
  std::string fingerprint_of(const std::string& adapter) const {
    const client_code code = code_of(adapter);
    EXPECT_EQ(code.gaps, std::vector<std::string>{}) << adapter;
    return code.fingerprint;
  }

  // Runs a command in the folder, and returns its standard output.
  std::string printed_by(const std::vector<std::string>& command) const {
    child_options options{.program = "/bin/sh",
                          .arguments = {"-c", R"(exec "$@" >.output)", "sh"},
                          .directory = folder_};
    options.arguments.insert(options.arguments.end(), command.begin(), command.end());
    EXPECT_EQ(child_process(options).wait(), 0) << command.back();
    return readable_text(folder_ / ".output");
  }
  std::string output_of(const std::string& adapter) const {
    return printed_by(launch_command(folder_ / adapter));
  }

  const std::filesystem::path folder_ = new_folder();

 private:
  static std::filesystem::path new_folder() {
    std::string name = std::filesystem::temp_directory_path() / "lockmark checkout-XXXXXX";
    return mkdtemp(name.data());
  }
};

}  // namespace lockmark::exec
