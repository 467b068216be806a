#include "runner/clients/client_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <vector>

#include "harness/analysis/stored/decode.hpp"
#include "harness/analysis/verdict/ledger.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/process/interrupts.hpp"
#include "harness/job/target/target.hpp"
#include "harness/output/text/escape.hpp"

namespace lockmark::cli {
namespace {

// No job can set this option, because its name has a space.
constexpr const char* expected_code_option = "expected code";

template <class Options>
exec::client_choice choice_of(const std::string& lock, const Options& options,
                              const std::string& target) {
  const auto option = [&options](const char* name) { return found_in(options, name); };
  const auto parsed = config::parse_target(target);
  return {.lock = lock,
          .file = option("client"),
          .command = parsed && parsed->scheme == "exec" ? parsed->path : option("command"),
          .version = option("version")};
}

const code_part* same_part(const client_code& code, const code_part& part) {
  const auto found = std::ranges::find_if(code.parts, [&part](const code_part& other) {
    return other.kind == part.kind && other.name == part.name;
  });
  return found == code.parts.end() ? nullptr : &*found;
}

std::string part_title(const code_part& part) {
  return part.kind == "dependency" ? "the dependency " + part.name : part.name;
}

void check_agent_code(const exec::client_choice& choice, const client_code& expected) {
  const std::optional<exec::client_snapshot> found = exec::inspect_client(choice);
  if (found && found->code.fingerprint == expected.fingerprint) return;
  const std::string why =
      found ? code_differences(found->code, "on this agent", expected, "on the coordinator")
            : "its program is not installed on this agent";
  throw other_code_error(
      "{}{} is not the same as on the coordinator: {}. Install the same code on every machine, "
      "and pin the versions of its dependencies",
      verdicts::other_code_mark, report::terminal_text(expected.name), why);
}

}  // namespace

std::optional<exec::client_snapshot> inspect_client(const config::job& job,
                                                    const std::string& target) {
  const auto is_interrupted = [] { return interrupts() > 0; };
  const char* const memo = std::getenv(dependency_memo_variable);
  auto found = exec::inspect_client(
      choice_of(job.lock, job.options, target),
      {.may_rebuild = true, .is_cancelled = is_interrupted, .memo = memo == nullptr ? "" : memo});
  if (is_interrupted()) found.reset();
  return found;
}

std::string code_differences(const client_code& code, const std::string& here,
                             const client_code& other, const std::string& there) {
  constexpr std::size_t most_named = 4;
  std::vector<std::string> found;
  for (const code_part& part : code.parts) {
    const code_part* const counterpart = same_part(other, part);
    if (counterpart != nullptr && counterpart->digest == part.digest) continue;
    if (counterpart == nullptr) {
      found.push_back(fmt::format("{} exists only {}", part_title(part), here));
    } else if (part.version.empty() || counterpart->version.empty() ||
               part.version == counterpart->version) {
      found.push_back(fmt::format("{} has different contents", part_title(part)));
    } else {
      found.push_back(fmt::format("{} is {} {} and {} {}", part_title(part), part.version, here,
                                  counterpart->version, there));
    }
  }
  for (const code_part& part : other.parts) {
    if (same_part(code, part) != nullptr) continue;
    found.push_back(fmt::format("{} exists only {}", part_title(part), there));
  }
  if (found.size() > most_named) {
    const std::size_t more = found.size() - (most_named - 1);
    found.resize(most_named - 1);
    found.push_back(fmt::format("{} more parts differ", more));
  }
  // A gap on one side explains parts that are missing there.
  for (const std::string& gap : code.gaps) {
    if (std::ranges::count(other.gaps, gap) == 0) found.push_back(fmt::format("{}, {}", here, gap));
  }
  return report::terminal_text(joined(found, {}, "; "));
}

option_values with_expected_code(option_values options, const client_code& code) {
  options[expected_code_option] =
      stored::encode(code).dump(-1, ' ', true, nlohmann::ordered_json::error_handler_t::replace);
  return options;
}

std::function<void()> take_code_check(run::assignment& a) {
  const auto option = a.options.extract(expected_code_option);
  if (option.empty()) return {};
  const auto section = nlohmann::ordered_json::parse(option.mapped(), nullptr, false);
  return [choice = choice_of(a.lock, a.options, a.target),
          expected = stored::decode_usable<client_code>(section)] {
    check_agent_code(choice, expected);
  };
}

}  // namespace lockmark::cli
