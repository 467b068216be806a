#include "studies/audit/generated/generator.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <set>

#include "drivers/framing/framing.hpp"
#include "studies/audit/generated/families.hpp"
#include "studies/audit/generated/sequence_id.hpp"

namespace lockmark::audit {
namespace {

subject lock_with_every_feature() {
  subject s;
  s.kind.has = feature::lease | feature::renewable | feature::reentrant;
  s.reader.make = [](const driver_setup&) { return nullptr; };
  s.renews_itself = true;
  s.client.can_cancel = true;
  return s;
}

TEST(generated_sequences, are_replayed_from_their_ids_even_after_shrinking) {
  const subject s = lock_with_every_feature();
  for (std::uint64_t number = 1; number <= 300; ++number) {
    const sequence whole = generate_sequence(s, 1, number);
    EXPECT_EQ(sequence_with_id(id_of(whole)), whole) << id_of(whole);
    for (std::size_t part = 0; part < count_parts(whole); ++part) {
      const sequence smaller = without_parts(whole, {part});
      EXPECT_LT(count_parts(smaller), count_parts(whole));
      EXPECT_EQ(sequence_with_id(id_of(smaller)), smaller) << id_of(smaller);
    }
  }
}

TEST(generated_sequences, depend_only_on_the_seed_and_combine_the_features) {
  const subject s = lock_with_every_feature();
  EXPECT_EQ(generate_sequence(s, 1, 5), generate_sequence(s, 1, 5));
  EXPECT_NE(generate_sequence(s, 1, 5), generate_sequence(s, 2, 5));
  std::set<fault_kind> kinds;
  std::set<std::size_t> fault_counts;
  std::set<std::size_t> process_counts;
  bool has_nesting_reader = false;
  for (std::uint64_t number = 1; number <= 300; ++number) {
    const sequence made = generate_sequence(s, 1, number);
    std::set<std::uint8_t> processes;
    for (const cast_member& member : made.cast) processes.insert(member.process);
    process_counts.insert(processes.size());
    fault_counts.insert(made.faults.size());
    for (const fault& f : made.faults) kinds.insert(f.what);
    for (const step& one : made.steps) {
      has_nesting_reader |= one.what == action::nest && made.cast[one.client].uses == side::reader;
    }
  }
  EXPECT_EQ(kinds.size(), 12U);
  EXPECT_THAT(fault_counts, testing::ElementsAre(0, 1, 2));
  EXPECT_THAT(process_counts, testing::ElementsAre(1, 2, 3));
  EXPECT_TRUE(has_nesting_reader);
}

TEST(generated_sequences, use_only_what_the_lock_has) {
  subject s;
  s.is_serial = true;
  for (std::uint64_t number = 1; number <= 100; ++number) {
    const sequence made = generate_sequence(s, 1, number);
    EXPECT_EQ(reason_against(s, made), "") << id_of(made);
    EXPECT_EQ(made.timing, pace::lasting);
    EXPECT_EQ(made.cast.back().process, 2);
  }
}

// Fresh sequences of every family, and two generations of their mutations.
std::vector<sequence> many_sequences(const subject& s) {
  std::vector<sequence> all;
  for (std::uint64_t n = 0; n < 300; ++n) {
    for (const char* path : {"", ".1", ".1.2"}) {
      const auto made = generated_sequence({s, 1, {.acquire = 4}}, further_sequence_id(n) + path);
      all.push_back(made.value_or(sequence{}));
    }
  }
  return all;
}

TEST(generated_families, are_reproducible_and_can_be_replayed) {
  for (const subject& s : {lock_with_every_feature(), subject{}}) {
    const std::vector<sequence> all = many_sequences(s);
    EXPECT_EQ(all, many_sequences(s));
    for (const sequence& made : all) {
      EXPECT_EQ(sequence_with_id(id_of(made)), made) << id_of(made);
      EXPECT_EQ(reason_against(s, made), "") << id_of(made);
    }
  }
}

TEST(generated_families, use_every_dimension) {
  subject s = lock_with_every_feature();
  s.kind.takes_any_option = true;
  s.framing = framing::for_scheme("redis");
  std::string ids;
  for (const sequence& made : many_sequences(s)) ids += id_of(made) + " ";
  // Next steps, gaps, a fault's kind, start, length and repeats, and threads, keys and modes.
  for (const char* part : {"-aa", "-oa", "-da", "-ca", "-sam2-", "-xa", ".f-a", ".g-a", "-e2",
                           "-4 ", "-b ", "-x3", "-uh7", "-ya", "m1-", "r0w0"}) {
    EXPECT_NE(ids.find(part), ids.npos) << part;
  }
}

TEST(generated_families, refuse_other_ids) {
  const subject s;
  for (const char* id : {"generated.", "generated.0", "generated.01", "generated.1.", "generated.*",
                         "generated.fault.N", "renew.keeps"}) {
    EXPECT_FALSE(generated_sequence({s}, id)) << id;
  }
}

TEST(guided_search, mutates_only_sequences_with_new_patterns) {
  guided_search search;
  search.add("renew.keeps", {.patterns = {1}});
  search.add("generated.1", {.patterns = {1}});
  search.add("generated.2", {.patterns = {1, 2}});
  search.add("generated.3", {.is = verdict::fail, .patterns = {3}});
  for (const char* id : {"generated.25", "generated.2.1", "generated.2.2", "generated.threads.7"}) {
    EXPECT_EQ(search.next_id(), id);
  }
  search.add("generated.2.1", {.patterns = {4}});
  EXPECT_EQ(search.next_id(), "generated.2.1.1");
}

TEST(sequence_ids, that_are_damaged_are_refused_or_valid) {
  const subject s = lock_with_every_feature();
  std::mt19937 random(1);
  int refused = 0;
  for (std::uint64_t number = 1; number <= 2000; ++number) {
    std::string id =
        id_of(generated_sequence({s}, further_sequence_id(number)).value_or(sequence{}));
    id[random() % id.size()] = "0129abcez.-"[random() % 11];
    const std::optional<sequence> read = sequence_with_id(id);
    refused += read ? 0 : 1;
    for (const fault& f : read.value_or(sequence{}).faults) {
      EXPECT_LE(f.until, read.value_or(sequence{}).steps.size()) << id;
    }
    EXPECT_EQ(read ? id_of(*read) : id, id);
  }
  EXPECT_GT(refused, 1000);
}

// The bug needs a renewal after a fault.
task<bool> renews_after_fault(sequence tried) {
  const auto renewal = std::ranges::find(tried.steps, action::renew, &step::what);
  co_return renewal != tried.steps.end() && !tried.faults.empty() &&
      tried.faults.front().from < static_cast<std::size_t>(renewal - tried.steps.begin());
}

task<void> shrink_into(loop& l, sequence& failing) {
  failing = co_await shrink(l, failing, renews_after_fault, never);
}

TEST(shrinking, keeps_only_what_the_failure_needs) {
  sequence failing =
      sequence_with_id("sequence.e.o0o1o2.tb-rb-ta-pb-sa-ea-pc-ra.r-a-2-3-1.l-c-6-7-1")
          .value_or(sequence{});
  simulated_clock clock;
  loop l{clock};
  run_to_end(l, shrink_into(l, failing));
  EXPECT_EQ(id_of(failing), "sequence.e.o0o1o2.ta-ea.r-a-0-1-1");
  EXPECT_EQ(description_of(failing), "A acquires (A loses a connection), A renews");
}

}  // namespace
}  // namespace lockmark::audit
