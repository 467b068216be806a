#include "runner/jobs/lock_patterns.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/job/option.hpp"
#include "runner/console/progress.hpp"
#include "runner/console/terminal.hpp"

namespace lockmark::cli {

void check_lock_patterns(const catalogue& known, const std::vector<std::string>& patterns) {
  std::vector<std::string> all;
  all.reserve(known.locks().size());
  for (const lock_kind& lock : known.locks()) all.emplace_back(lock.name);
  for (const std::string& pattern : patterns) {
    const auto matches = [&pattern](const std::string& name) { return matches_any(pattern, name); };
    if (std::ranges::any_of(all, matches)) continue;
    throw usage_error("no lock matches --locks \"{}\"; did you mean {}? See lockmark list", pattern,
                      config::nearest_name(pattern, all));
  }
}

void warn_of_unused_target(const std::string& name, const std::string& reason) {
  print_message(
      fmt::format("lockmark: the target {} is not tested, because {}", printable(name), reason));
}

}  // namespace lockmark::cli
