#include "studies/audit/generated/families.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/base/strings.hpp"
#include "harness/base/whole_number.hpp"
#include "studies/audit/generated/generator.hpp"

namespace lockmark::audit {
namespace {

struct sequence_family {
  std::string_view prefix;
  std::uint64_t by_default;
};

constexpr sequence_family random_family{"generated.", 24};
constexpr sequence_family fault_family{"generated.fault.", 24};
constexpr sequence_family thread_family{"generated.threads.", 6};
constexpr sequence_family boundary_family{"generated.boundary.", 8};

// The numbers in "7.2.1", or none if any is not a positive number in its shortest spelling.
std::vector<std::uint64_t> path_in(std::string_view text) {
  std::vector<std::uint64_t> path;
  if (text.ends_with('.')) return path;
  for (const std::string_view part : split(text, '.')) {
    path.push_back(whole_number<std::uint64_t>(part).value_or(0));
    if (path.back() == 0 || std::to_string(path.back()) != part) return {};
  }
  return path;
}

sequence first_of(const sequence_family& family, const generator_setup& setup, choices& pick,
                  std::uint64_t number) {
  if (&family == &fault_family) return fault_sequence(pick, setup.requests, number);
  if (&family == &thread_family) return thread_sequence(pick, number);
  if (&family == &random_family) return generate_sequence(setup.about, setup.seed, number);
  return with_boundary_values(
      pick, first_of(number % 3 == 2 ? random_family : fault_family, setup, pick, number));
}

}  // namespace

std::vector<std::string> default_sequence_ids() {
  std::vector<std::string> ids;
  for (const sequence_family& family :
       {random_family, fault_family, thread_family, boundary_family}) {
    for (std::uint64_t n = 1; n <= family.by_default; ++n) {
      ids.push_back(fmt::format("{}{}", family.prefix, n));
    }
  }
  return ids;
}

std::string further_sequence_id(std::uint64_t n) {
  // Each round has one sequence of each of these families, and four with a fault.
  constexpr std::array singles{random_family, thread_family, boundary_family};
  constexpr std::uint64_t faults_per_round = 4;
  const std::uint64_t round = n / (singles.size() + faults_per_round);
  const std::uint64_t place = n % (singles.size() + faults_per_round);
  const auto id = [](const sequence_family& family, std::uint64_t earlier) {
    return fmt::format("{}{}", family.prefix, family.by_default + earlier + 1);
  };
  if (place < singles.size()) return id(singles.at(place), round);
  return id(fault_family, round * faults_per_round + place - singles.size());
}

bool needs_request_counts(std::string_view id) {
  if (id.starts_with(fault_family.prefix) || id.starts_with(boundary_family.prefix)) return true;
  const bool is_generated =
      take_prefix(id, thread_family.prefix) || take_prefix(id, random_family.prefix);
  return is_generated && path_in(id).size() > 1;
}

std::optional<sequence> generated_sequence(const generator_setup& setup, std::string_view id) {
  const sequence_family* family = nullptr;
  for (const auto* each : {&fault_family, &thread_family, &boundary_family, &random_family}) {
    if (family == nullptr && take_prefix(id, each->prefix)) family = each;
  }
  if (family == nullptr) return std::nullopt;
  std::optional<sequence> made;
  std::uint64_t seed = setup.seed;
  for (const std::uint64_t number : path_in(id)) {
    seed = seed * 1'000'003 + number;
    choices pick(setup.about, seed);
    made = made ? mutated(pick, setup.requests, *made) : first_of(*family, setup, pick, number);
  }
  return made;
}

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
