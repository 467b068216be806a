// Runs the scripted cases of `lockmark audit` (studies/audit) as tests, for every driver.
//
// A driver's test program starts its server, adds its locks, and runs them; the program has its own
// main() because the set of tests depends on the features that each lock declares:
//
//   int main(int argc, char** argv) {
//     const auto server = lockmark::local::cluster::start("redis");
//     return lockmark::conformance::run_tests(argc, argv, [&] {
//       for (const lockmark::lock_kind& kind : lockmark::redis::kinds()) {
//         lockmark::conformance::subject s{.kind = kind, .target = server.target()};
//         s.release_checks_owner = kind.name != "redis/setnx";
//         lockmark::conformance::add(s);
//       }
//     });
//   }
//
// A case that a lock's features rule out is not added. Every other case has one expected result,
// which follows from the subject (see `expected_verdict` in conformance.cpp). Any other result
// fails the test, including SKIP and LIMIT.
//
// The program may contain other TESTs. The suite starts no servers, and judges safety and
// deadlines, not speed.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "studies/audit/stage/contention.hpp"
#include "studies/audit/stage/subject.hpp"

namespace lockmark::conformance {

using audit::subject;
using hammering = audit::contention;

// What the audit's model finds in a load at full speed.
struct damage {
  std::uint64_t granted = 0;      // cycles that were granted and released
  std::uint64_t overlaps = 0;     // grants while the key already had a holder
  std::uint64_t tokens_fell = 0;  // grants whose fencing token was not above the previous one
  std::uint64_t lost_holds = 0;   // releases that refused the holder
  std::uint64_t refused = 0;      // acquires that were certainly not granted
  std::uint64_t doubts = 0;
};

// For an exclusive lock. `d` is prepared.
damage hammer(driver& d, const lock_kind& kind, const hammering& how);

// Adds one test per case that applies: suite "redis/lua" or "redis/lua:label", test
// "exclusion_stress". A subject with a label leaves out the slow cases, and all leave out the
// lengthy ones, which a full audit runs. Called before RUN_ALL_TESTS().
void add(const subject& s);

// Adds the cases again for each pooled or shared mode that the lock supports. The pool is smaller
// than the number of clients. These variants use a large key space,
// unless the lock needs existing rows or is optimistic.
void add_variants(const subject& s);

// Initialises GoogleTest, calls `add_all`, and runs every case once, in one of `at_once` processes:
// most cases spend most of their time waiting for leases, deadlines and sessions to end. Returns
// the status for main(). Lines of output begin with the number of their process. Arguments or
// GTEST_ variables from the user, who is then looking for something in particular, make it one
// process. With GTEST_OUTPUT=xml:DIR/, process N writes DIR/PROGRAM-N.xml.
//
// Only for cases that leave each other's names alone: not for those that count requests of the
// whole server. REQUIRES: no threads yet, because it forks.
int run_tests(int argc, char** argv, const std::function<void()>& add_all, int at_once = 4);

// Runs one case immediately, for tests of the suite itself. Returns nothing if it has the expected
// result. Throws std::logic_error if no such case applies.
std::vector<std::string> findings(const subject& s, std::string_view case_id);

}  // namespace lockmark::conformance
