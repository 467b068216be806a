#include "program/options/combinations.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/base/glob.hpp"

namespace lockmark::cli {
namespace {

constexpr auto all_refusals = std::to_array<refusal>({
    {"run", "--resume", "",
     "a run is one measurement; to repeat it, run the job.yaml in its folder"},
    {"capacity", "--rate --stage", "",
     "the search chooses the rates; use --want for the rate to plan for"},
    {"capacity", "--duration", "", "the search has many steps; use --budget to set its length"},
    {"faults", "--trace --columns --speed", "",
     "a scenario needs its own steady load when the fault begins; use lockmark run with a job "
     "that has faults"},
    {"claims",
     "--on --prefix --locks --client --clients --keys --hold --rate --stage --wait --lease "
     "--duration --trace --columns --speed --connections --set",
     "", "each claim defines its own servers, locks and load"},
    {"", "--trace", "--rate --keys --stage",
     "the trace has its own times and keys; use --speed to change the rate"},
    {"", "--duration", "--stage", "the stages set the length of the run"},
    {"gate", "--block", "--duration --stage", "both set the length of a block"},
    {"", "--connections", "--client", "an external client manages its own connections"},
});

// The first of `given` that is in the space-separated `list`. Empty if there is none.
std::string first_listed(std::string_view list, const std::vector<std::string>& given) {
  const auto found = std::ranges::find_if(
      given, [list](const std::string& option) { return matches_any(list, option); });
  return found == given.end() ? "" : *found;
}

}  // namespace

std::span<const refusal> refusals() {
  return all_refusals;
}

std::string refusal_text(std::string_view command, const std::vector<std::string>& options) {
  for (const refusal& r : all_refusals) {
    const std::string option = first_listed(r.options, options);
    if (option.empty() || (!r.command.empty() && r.command != command)) continue;
    if (r.with.empty()) {
      return fmt::format("{}: cannot be used with lockmark {}, because {}", option, command,
                         r.reason);
    }
    if (const std::string other = first_listed(r.with, options); !other.empty()) {
      return fmt::format("{}: cannot be combined with {}, because {}", option, other, r.reason);
    }
  }
  return "";
}

}  // namespace lockmark::cli
