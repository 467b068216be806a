// Checks this source tree against the rules. Runs in the root of the project, as every test does.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <set>

#include "tools/tidy/graph.hpp"
#include "tools/tidy/rules.hpp"
#include "tools/tidy/text.hpp"

namespace lockmark::tidy {
namespace {

bool is_code(const std::filesystem::path& path) {
  return path.extension() == ".cpp" || path.extension() == ".hpp";
}

// Excludes prose: tables in Markdown have long lines.
bool is_text(const std::filesystem::path& path) {
  static const std::set<std::string> extensions = {".cpp", ".hpp", ".txt", ".in", ".sh", ".yaml"};
  static const std::set<std::string> names = {"quickstart", "check", "release"};
  return extensions.contains(path.extension()) || names.contains(path.filename());
}

// Folders of the root with generated content.
bool is_made(const std::filesystem::path& folder) {
  static const std::set<std::string> made = {"./build", "./runs", "./results"};
  return made.contains(folder.string()) || folder.filename().string().starts_with(".");
}

std::vector<std::filesystem::path> source_files() {
  std::vector<std::filesystem::path> files;
  auto at = std::filesystem::recursive_directory_iterator{"."};
  for (; at != std::filesystem::recursive_directory_iterator{}; ++at) {
    if (at->is_directory() && is_made(at->path())) at.disable_recursion_pending();
    if (at->is_regular_file() && is_text(at->path())) files.push_back(at->path());
  }
  std::ranges::sort(files);
  return files;
}

std::string read(const std::filesystem::path& path) {
  std::ifstream file{path, std::ios::binary};
  return {std::istreambuf_iterator<char>{file}, std::istreambuf_iterator<char>{}};
}

constexpr std::array<client_library, 11> client_libraries{{
    {"zookeeper/", "drivers/zookeeper/"},
    {"mysql.h", "drivers/mysql/"},
    {"mysql/", "drivers/mysql/"},
    {"mariadb/", "drivers/mysql/"},
    {"ma_", "drivers/mysql/"},
    {"hiredis/", "drivers/redis/"},
    {"libpq", "drivers/postgres/"},
    {"postgresql/", "drivers/postgres/"},
    {"pg_", "drivers/postgres/"},
    {"nghttp2/", "drivers/etcd/"},
    {"google/protobuf/", "drivers/etcd/"},
}};

// Every file of the tree; each violation says what to do instead.
TEST(tree, keeps_the_rules) {
  int code_files = 0;
  for (const std::filesystem::path& file : source_files()) {
    const std::string path = file.lexically_normal().generic_string();
    const std::string text = read(file);
    std::vector<violation> found = check_text(path, text);
    if (is_code(file)) {
      ++code_files;
      std::ranges::move(check_code(path, text), std::back_inserter(found));
      // The framer uses only nghttp2's header decompression, not its client.
      if (path != "drivers/framing/hpack.cpp") {
        std::ranges::move(check_libraries(path, text, client_libraries), std::back_inserter(found));
      }
    }
    for (const violation& v : found) ADD_FAILURE() << text_of(v);
  }
  // A test that finds no files would pass as well.
  EXPECT_GT(code_files, 100) << "in " << std::filesystem::current_path();
}

TEST(tree, no_folder_has_too_many_files) {
  std::set<std::filesystem::path> folders;
  for (const std::filesystem::path& file : source_files()) folders.insert(file.parent_path());
  for (const std::filesystem::path& folder : folders) {
    const auto files = std::ranges::count_if(std::filesystem::directory_iterator{folder},
                                             [](const auto& e) { return e.is_regular_file(); });
    EXPECT_LE(files, max_files_per_folder) << "split " << folder << " by subject";
  }
}

TEST(tree, every_layer_of_the_harness_has_a_readme) {
  for (const auto& layer : std::filesystem::directory_iterator{"harness"}) {
    EXPECT_TRUE(!layer.is_directory() || exists(layer.path() / "README.md")) << layer.path();
  }
}

// The backend's own descriptor tells the harness all it knows of the backend.
TEST(tree, the_harness_names_no_backend) {
  const std::regex name{"\"(redis|zookeeper|mysql|postgres|exec)"};
  for (const std::filesystem::path& file : source_files()) {
    const std::string path = file.lexically_normal().generic_string();
    if (!path.starts_with("harness/") || !is_code(file) || is_for_tests(path)) continue;
    // Stored runs mark an external client only by the name of its lock.
    if (path == "harness/output/rows/names.cpp") continue;
    const std::string text = read(file);
    int number = 0;
    for (const std::string_view line : lines_of(text)) {
      ++number;
      if (!std::regex_search(line.begin(), line.end(), name)) continue;
      ADD_FAILURE() << path << ":" << number << ": " << line;
    }
  }
}

// The production files outside a backend's folder that may name it.
constexpr auto may_name_backends = std::to_array<std::string_view>({
    // The list.
    "drivers/backends.hpp",
    // Shipped clients, fault scenarios and published tables use particular locks.
    "drivers/exec/exec.cpp",
    "workloads/fault_catalogue.cpp",
    "studies/table/table_lines.cpp",
    "studies/table/table_record.cpp",
    // Failover and replication of the local Redis, MariaDB and PostgreSQL topologies.
    "deploy/inject/local_injector.cpp",
    "deploy/local/ask.cpp",
    "deploy/local/ask.hpp",
    "deploy/local/leader_crash.cpp",
    "deploy/local/probe.cpp",
    "deploy/local/probe.hpp",
    "deploy/local/roles.cpp",
    // Valkey and MySQL as other versions of a server.
    "deploy/local/versions.cpp",
    // The environment variables and socket folders of libpq.
    "deploy/local/process.cpp",
    "deploy/local/process.hpp",
    "runner/agents/agents_inputs.cpp",
    "runner/servers/resolved_target.cpp",
    "runner/servers/transport.cpp",
    // Syntax that differs between backends.
    "drivers/connection_string.cpp",
    "drivers/framing/sql.cpp",
    "drivers/framing/sql.hpp",
    // Special cases of one backend.
    "program/commands/command_clean.cpp",
    "runner/agents/agents_placement.cpp",
});

TEST(tree, only_its_folder_names_a_backend) {
  std::vector<std::string> backends;
  for (const auto& folder : std::filesystem::directory_iterator{"drivers"}) {
    if (exists(folder.path() / "backend.hpp")) backends.push_back(folder.path().filename());
  }
  ASSERT_FALSE(backends.empty());
  std::set<std::string_view> unused(may_name_backends.begin(), may_name_backends.end());
  for (const std::filesystem::path& file : source_files()) {
    const std::string path = file.lexically_normal().generic_string();
    if (!is_code(file) || is_for_tests(path) || path.starts_with("tools/")) continue;
    const std::vector<violation> found = check_backend_names(path, read(file), backends);
    if (found.empty() || unused.erase(path) > 0) continue;
    for (const violation& v : found) ADD_FAILURE() << text_of(v);
  }
  for (const std::string_view path : unused) ADD_FAILURE() << path << " needs no exception";
}

// A new backend must be registered wherever an existing one is.
TEST(tree, the_guide_lists_every_file_that_registers_a_backend) {
  const std::string guide = read("docs/add-a-lock.md");
  for (const std::filesystem::path& file : source_files()) {
    const std::string path = file.lexically_normal().generic_string();
    if (!is_code(file) || is_for_tests(path) || path.find("etcd") != path.npos) continue;
    const std::string text = read(file);
    const bool names_backend = std::ranges::any_of(
        lines_of(text), [](std::string_view line) { return line.find("etcd") < line.find("//"); });
    EXPECT_TRUE(!names_backend || guide.find(fmt::format("`{}`", path)) != guide.npos)
        << "add " << path << " to docs/add-a-lock.md";
  }
  const std::regex quoted_path{R"(`([a-z]+/[\w/]+\.\w+)`)"};
  for (std::sregex_iterator at{guide.begin(), guide.end(), quoted_path}, end; at != end; ++at) {
    EXPECT_TRUE(std::filesystem::exists(at->str(1))) << "docs/add-a-lock.md names " << at->str(1);
  }
}

// Prints the structure for readers: each folder's parts, and what each uses.
TEST(tree, has_no_cycles) {
  include_graph graph;
  for (const std::filesystem::path& file : source_files()) {
    if (is_code(file)) graph.add(file.lexically_normal().generic_string(), read(file));
  }
  for (const auto& [folder, content] : graph.folders()) {
    for (const std::set<std::string>& mutual : cycles(content)) {
      ADD_FAILURE() << "in " << (folder.empty() ? "the root" : folder)
                    << " these use each other: " << fmt::format("{}", fmt::join(mutual, ", "));
    }
    if (std::ranges::count(folder, '/') > 1) continue;
    for (const auto& [part, used] : content) {
      if (part.find('.') != part.npos) continue;
      std::vector<std::string> rooms;
      std::ranges::copy_if(used, std::back_inserter(rooms), [&](const std::string& name) {
        return std::filesystem::is_directory(folder + name);
      });
      if (!rooms.empty()) fmt::print("{}{} uses {}\n", folder, part, fmt::join(rooms, ", "));
    }
  }
  EXPECT_TRUE(graph.folders().at("").at("program").contains("harness"));
}

}  // namespace
}  // namespace lockmark::tidy
