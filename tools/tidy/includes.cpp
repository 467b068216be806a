// The allowed directions of includes: docs/design/architecture.md as a table.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

#include "tools/tidy/graph.hpp"
#include "tools/tidy/rules.hpp"
#include "tools/tidy/text.hpp"

namespace lockmark::tidy {
namespace {

using names = std::vector<std::string_view>;

// Files under `in`, but not under `except`, may not include paths that start with one of
// `forbidden`, unless they start with one of `allowed` (or, in a test, with one of
// `allowed_in_tests`).
struct direction {
  names in;
  names except{};
  names forbidden;
  names allowed{};
  names allowed_in_tests{};
  std::string_view instead;
};

// The layers of the harness, from the bottom up.
constexpr std::array<std::string_view, 7> harness_layers = {
    "harness/base/",     "harness/api/",    "harness/job/",   "harness/measure/",
    "harness/analysis/", "harness/engine/", "harness/output/"};

// Between the top-level folders.
const std::vector<direction>& directions() {
  static const std::vector<direction> table = {
      {.in = {"harness/"},
       .forbidden = {"drivers/", "workloads/", "deploy/"},
       .allowed_in_tests = {"drivers/memory/", "drivers/faulty/", "drivers/combined.hpp",
                            "workloads/"},
       .instead = "the harness knows no backend and no workload: go through harness/api"},
      {.in = {"workloads/"},
       .forbidden = {"harness/", "drivers/", "deploy/"},
       .allowed = {"harness/api/", "harness/base/"},
       .allowed_in_tests = {"drivers/memory/", "drivers/faulty/"},
       .instead = "a workload sees only harness/api and harness/base"},
      {.in = {"drivers/"},
       .forbidden = {"harness/", "workloads/", "deploy/"},
       .allowed = {"harness/api/", "harness/base/", "harness/job/target/",
                   "harness/job/option_secrets.hpp"},
       .allowed_in_tests = {"deploy/local/"},
       .instead = "a driver sees only harness/api, harness/base and harness/job/target"},
      {.in = {"drivers/", "workloads/"},
       .forbidden = {"harness/base/time/", "harness/base/stats/"},
       .allowed_in_tests = {"harness/base/time/"},
       .instead = "drivers and workloads neither measure nor read a clock"},
      {.in = {"deploy/"},
       .except = {"deploy/inject/"},
       .forbidden = {"harness/", "drivers/", "workloads/", "deploy/inject/"},
       .allowed = {"harness/base/"},
       .instead = "deploy starts servers and knows nothing of locks: it uses only harness/base"},
      {.in = {"deploy/inject/"},
       .forbidden = {"harness/", "drivers/", "workloads/"},
       .allowed = {"harness/base/", "harness/job/", "harness/api/driver.hpp"},
       .instead = "it injects the faults that harness/job/faults asks for, and knows no lock"},
  };
  return table;
}

// Between the parts of the harness, in addition to the order of its layers.
const std::vector<direction>& directions_at_the_edges() {
  static const std::vector<direction> table = {
      {.in = {"harness/base/", "harness/job/", "harness/measure/check/"},
       .except = {"harness/base/async/", "harness/job/faults/"},
       .forbidden = {"harness/base/async/", "harness/api/driver.hpp", "harness/api/workload.hpp",
                     "asio"},
       .instead = "this part runs without an event loop: take values, and leave waiting to "
                  "harness/engine"},
      {.in = {"harness/", "drivers/", "workloads/", "deploy/"},
       .except = {"harness/output/metrics/"},
       .forbidden = {"prometheus/"},
       .instead = "only harness/output/metrics exports metrics: it gets them from setup::on_live"},
      {.in = {"harness/", "drivers/", "workloads/", "deploy/"},
       .except = {"harness/engine/agents/"},
       .forbidden = {"harness/engine/agents/", "grpc"},
       .instead = "a run does not know where its workers are: the program gives it a worker pool"},
      {.in = {"harness/output/metrics/"},
       .forbidden = {"harness/base/async/", "harness/output/", "asio"},
       .allowed = {"harness/output/metrics/", "harness/output/rows/"},
       .instead = "metrics show the results of runs and commands, and do nothing else"},
  };
  return table;
}

// The layers above the engine.
const std::vector<direction>& directions_between_layers() {
  static const std::vector<direction> table = {
      {.in = {"harness/", "drivers/", "workloads/", "deploy/", "runner/", "studies/"},
       .forbidden = {"program/"},
       .instead = "the program parses options and connects the parts: take values instead"},
      {.in = {"harness/", "workloads/", "deploy/", "runner/"},
       .forbidden = {"studies/"},
       .instead = "only the program uses a study"},
      {.in = {"drivers/"},
       .forbidden = {"studies/", "tests/"},
       .allowed_in_tests = {"studies/audit/stage/message_proxy.hpp", "tests/conformance/"},
       .instead = "only a driver's tests use the audit and the conformance suite"},
      {.in = {"harness/", "drivers/", "workloads/", "deploy/"},
       .forbidden = {"runner/"},
       .instead = "the runner connects these parts, so they cannot use it"},
  };
  return table;
}

bool starts_with_any(std::string_view text, const names& beginnings) {
  return std::ranges::any_of(beginnings, [&](auto b) { return text.starts_with(b); });
}

// The odd adapter is a lock client that tests start: it is no driver, although it is beside one.
bool is_test(std::string_view path) {
  return path.ends_with("_test.cpp") || path.ends_with("_bench.cpp") ||
         path.ends_with("_fuzz.cpp") || path == "drivers/exec/testing/odd_adapter.cpp";
}

// "drivers/redis/" of "drivers/redis/lua.cpp" if `parent` is "drivers/"; empty outside of it.
std::string_view subfolder_of(std::string_view path, std::string_view parent) {
  if (!path.starts_with(parent)) return {};
  const auto end = path.find('/', parent.size());
  return end == std::string_view::npos ? std::string_view{} : path.substr(0, end + 1);
}

// Tests may use a higher layer, for example to make a result with the engine.
bool is_higher_layer(std::string_view path, std::string_view included) {
  const auto* const mine = std::ranges::find(harness_layers, subfolder_of(path, "harness/"));
  const auto* const other = std::ranges::find(harness_layers, subfolder_of(included, "harness/"));
  return other != harness_layers.end() && other > mine && !is_for_tests(path);
}

bool is_other_study(std::string_view path, std::string_view included) {
  const auto mine = subfolder_of(path, "studies/");
  const auto other = subfolder_of(included, "studies/");
  return !mine.empty() && !other.empty() && mine != other;
}

// The local topologies of a backend are built on deploy/local.
bool plans_local_servers(std::string_view path) {
  const std::string_view folder = subfolder_of(path, "drivers/");
  return path == "drivers/local_servers.cpp" ||
         (!folder.empty() && path.substr(folder.size()).starts_with("local/"));
}

bool forbids(const direction& d, std::string_view path, std::string_view included) {
  if (plans_local_servers(path) && included.starts_with("deploy/local/")) return false;
  if (path == "deploy/local/probe_test.cpp" && plans_local_servers(included)) return false;
  if (path == "workloads/fault_catalogue.cpp" && included == "drivers/backends.hpp") return false;
  return starts_with_any(path, d.in) && !starts_with_any(path, d.except) &&
         starts_with_any(included, d.forbidden) && !starts_with_any(included, d.allowed) &&
         !(is_test(path) && starts_with_any(included, d.allowed_in_tests));
}

// No driver uses another. Exceptions: the SQL drivers share drivers/sql, all parsers share
// drivers/framing, the faulty driver wraps the memory one, and the
// interoperability test of our locks with the real clients uses both.
bool is_other_driver(std::string_view path, std::string_view included) {
  const auto mine = subfolder_of(path, "drivers/");
  const auto other = subfolder_of(included, "drivers/");
  if (mine.empty() || other.empty() || mine == other) return false;
  if (other == "drivers/framing/") return !path.substr(mine.size()).starts_with("framing/");
  if (other == "drivers/sql/") return mine != "drivers/mysql/" && mine != "drivers/postgres/";
  if (path == "drivers/exec/interop_test.cpp") return false;
  return !(mine == "drivers/faulty/" && other == "drivers/memory/");
}

}  // namespace

std::string_view included_by(std::string_view line) {
  constexpr std::string_view include = "#include ";
  if (!line.starts_with(include)) return {};
  line.remove_prefix(include.size());
  const auto end = line.find_first_of("\">", 1);
  return end == std::string_view::npos ? std::string_view{} : line.substr(1, end - 1);
}

std::vector<violation> check_includes(std::string_view path, std::string_view text) {
  std::vector<violation> found;
  if (path.starts_with("harness/") && !starts_with_any(path, {std::from_range, harness_layers})) {
    found.push_back({std::string{path}, 1, "is in no layer; see harness/README.md"});
  }
  int number = 0;
  for (const std::string_view line : lines_of(text)) {
    ++number;
    const std::string_view included = included_by(line);
    if (included.empty()) continue;
    const auto report = [&](std::string_view instead) {
      found.push_back({std::string{path}, number,
                       "includes " + std::string{included} + "; " + std::string{instead}});
    };
    for (const auto* table :
         {&directions(), &directions_at_the_edges(), &directions_between_layers()}) {
      for (const direction& d : *table) {
        if (forbids(d, path, included)) report(d.instead);
      }
    }
    if (is_higher_layer(path, included)) {
      report("a layer of the harness includes only those below it: see harness/README.md");
    }
    if (is_other_study(path, included)) {
      report("one study never uses another: put what both need into runner/ or harness/");
    }
    if (is_other_driver(path, included)) {
      report(
          "one driver never uses another: put what both need behind harness/api/driver.hpp, and "
          "the suite into tests only");
    }
  }
  return found;
}

std::vector<violation> check_libraries(std::string_view path, std::string_view text,
                                       std::span<const client_library> libraries) {
  std::vector<violation> found;
  int number = 0;
  for (const std::string_view line : lines_of(text)) {
    ++number;
    const std::string_view included = included_by(line);
    for (const client_library& library : libraries) {
      if (!included.starts_with(library.headers) || path.starts_with(library.folder)) continue;
      found.push_back({std::string{path}, number,
                       fmt::format("includes {}; a client library stays inside its driver: use "
                                   "what {} offers",
                                   included, library.folder)});
    }
  }
  return found;
}

std::vector<violation> check_backend_names(std::string_view path, std::string_view text,
                                           std::span<const std::string> backends) {
  std::vector<violation> found;
  const std::string code = code_only(text);
  for (const std::string& name : backends) {
    if (subfolder_of(path, "drivers/") == fmt::format("drivers/{}/", name)) continue;
    for (auto at = text.find(name); at != text.npos; at = text.find(name, at + 1)) {
      const std::string_view before = text.substr(0, at);
      // code_only keeps the quotes of a string, but not those in a comment.
      const auto follows = [&](std::string_view start) {
        return before.ends_with(start) && code[at - start.size()] == '"';
      };
      if (code[at] == ' ' && !follows("\"") && !follows("\"drivers/")) continue;
      if (text.substr(at).starts_with("redisson")) continue;  // a library
      found.push_back({std::string{path}, static_cast<int>(std::ranges::count(before, '\n')) + 1,
                       fmt::format("names {}; add a member to drivers/backend.hpp and read it "
                                   "through drivers/backends.hpp",
                                   name)});
    }
  }
  return found;
}

}  // namespace lockmark::tidy
