// A gate.json of any released format. A number that was not finite is saved as null, so it keeps
// its default here.
#pragma once

#include <cmath>

#include "harness/analysis/stored/run_record.hpp"

namespace lockmark::gate {

template <class T>
struct both_sides {
  T baseline{}, candidate{};
  LOCKMARK_FIELDS(baseline, candidate)
};

struct saved_assessment {
  double worsening = HUGE_VAL, least = -HUGE_VAL, most = HUGE_VAL, smallest_detectable = HUGE_VAL,
         p_value = 1;
  LOCKMARK_FIELDS(worsening, least, most, smallest_detectable, p_value)
};

struct saved_metric {
  std::string name, verdict, why;
  bool exact = false, higher_is_better = false, suspicious = false, change_known = true,
       stopped_early = false, is_lower_bound = false;
  double tolerated = 0, baseline = NAN, candidate = NAN, margin = 0;
  both_sides<bool> not_granted;
  std::uint64_t pairs = 0;
  saved_assessment assessment;
  struct missed_slowdown {
    double factor = 0, share_of_blocks = 0, share_of_processes = 0;
    LOCKMARK_FIELDS(factor, share_of_blocks, share_of_processes)
  } could_miss;
  LOCKMARK_FIELDS(name, verdict, why, exact, higher_is_better, suspicious, change_known,
                  stopped_early, is_lower_bound, tolerated, baseline, candidate, margin,
                  not_granted, pairs, assessment, could_miss)
};

struct saved_side {
  std::string client_fingerprint, binary_fingerprint, lockmark_version, server_version,
      client_version;
  bool partial = false;
  LOCKMARK_FIELDS(client_fingerprint, binary_fingerprint, lockmark_version, server_version,
                  client_version, partial)
};

struct saved_errors {
  std::uint64_t failed = 0, calls = 0;
  std::string top_error;
  LOCKMARK_FIELDS(failed, calls, top_error)
};

struct saved_resource {
  std::string name, verdict, why;
  stored::resource_use baseline, candidate;
  LOCKMARK_FIELDS(name, verdict, why, baseline, candidate)
};

struct saved_gate {
  std::string verdict, job, commit, baseline, candidate, stored_baseline, started_utc, order;
  std::vector<std::string> reasons, notes, changes;
  std::map<std::string, std::string> brief_notes;
  std::uint64_t seed = 0, pairs = 0, rounds = 0, stored_runs = 0, violations = 0;
  double took_s = 0;
  bool only_warns = false, invalid = false, identical = false;
  std::optional<saved_assessment> control;
  std::vector<saved_metric> metrics;
  std::vector<both_sides<std::string>> runs;
  both_sides<std::optional<saved_side>> sides;
  both_sides<saved_errors> errors;
  std::vector<saved_resource> resources;
  stored::provenance_section provenance;
  stored::conclusion_section conclusion;
  LOCKMARK_FIELDS(verdict, job, commit, baseline, candidate, stored_baseline, started_utc, order,
                  reasons, notes, changes, brief_notes, seed, pairs, rounds, stored_runs,
                  violations, took_s, only_warns, invalid, identical, control, metrics, runs, sides,
                  errors, resources, provenance, conclusion)
};

}  // namespace lockmark::gate
