#include "studies/audit/generated/shrinking.hpp"

#include <algorithm>

#include "studies/audit/generated/generator.hpp"

namespace lockmark::audit {
namespace {

using failure_test = std::function<task<bool>(sequence)>;

struct removal {
  std::vector<std::size_t> parts;
  bool fails = false;
};

task<void> try_removal(const sequence& whole, removal& tried, const failure_test& still_fails) {
  sequence smaller = without_parts(whole, tried.parts);
  if (smaller.steps.empty()) co_return;
  tried.fails = co_await still_fails(std::move(smaller));
}

// Keeps the removals after which the sequence still fails.
task<void> try_removals(loop& l, const sequence& whole, std::vector<removal>& all,
                        const failure_test& still_fails) {
  scope playing{l};
  for (removal& tried : all) playing.spawn(try_removal(whole, tried, still_fails));
  co_await playing.join();
  std::erase_if(all, [](const removal& tried) { return !tried.fails; });
}

}  // namespace

// A sequence takes seconds, so each round plays all of its candidates at once: first without each
// part, and then without more and more of the parts that were not needed.
task<sequence> shrink(loop& l, sequence failing, failure_test still_fails, time_point end) {
  while (l.now() < end) {
    std::vector<removal> singles;
    singles.reserve(count_parts(failing));
    for (std::size_t n = 0; n < count_parts(failing); ++n) singles.push_back({{n}});
    co_await try_removals(l, failing, singles, still_fails);
    if (singles.empty()) break;
    std::vector<removal> groups;
    std::vector<std::size_t> parts;
    for (const removal& single : singles) {
      parts.push_back(single.parts.front());
      if (parts.size() > 1) groups.push_back({parts});
    }
    co_await try_removals(l, failing, groups, still_fails);
    failing = without_parts(failing, groups.empty() ? singles.front().parts : groups.back().parts);
  }
  co_return failing;
}

}  // namespace lockmark::audit
