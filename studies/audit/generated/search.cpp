#include "studies/audit/generated/search.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "studies/audit/generated/families.hpp"

namespace lockmark::audit {

void guided_search::add(const std::string& case_id, const attempt& done) {
  // No single sequence may take all of the time.
  constexpr std::size_t most_weight = 4;
  const std::size_t before = seen_.size();
  seen_.insert(done.patterns.begin(), done.patterns.end());
  // The mutations of a failure would mostly fail for the same cause.
  if (seen_.size() == before || done.is == verdict::fail || !case_id.starts_with("generated."))
    return;
  if (std::ranges::count(kept_, case_id, &kept_sequence::id) > 0) return;
  kept_.push_back({case_id, std::min(seen_.size() - before, most_weight)});
}

std::string guided_search::next_id() {
  if (chosen_++ % 3 == 0 || kept_.empty()) return further_sequence_id(fresh_++);
  kept_sequence& parent = *std::ranges::min_element(kept_, {}, [](const kept_sequence& k) {
    return static_cast<double>(k.mutations + 1) / static_cast<double>(k.new_patterns);
  });
  return fmt::format("{}.{}", parent.id, ++parent.mutations);
}

}  // namespace lockmark::audit
