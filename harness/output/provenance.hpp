// When, on what and with which versions a result was measured. Every format states this.
#pragma once

#include <string>
#include <vector>

#include "harness/analysis/stored/run_record.hpp"
#include "harness/base/messages/messages.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/test_case.hpp"

namespace lockmark::report {

// An empty member is unknown.
struct provenance {
  std::string started_utc{};
  std::string cpu{};             // "AMD EPYC (2 cores)"
  std::string server_version{};  // "Redis 7.0.15"
  std::string client_version{};  // of an external client
  std::string lockmark_version{};
  bool relayed = false;  // agents reached the servers through the coordinator
  // These have the names of provenance_fields().
  LOCKMARK_FIELDS(started_utc, cpu, server_version, client_version, lockmark_version)

  bool operator==(const provenance&) const = default;
};

provenance provenance_of_run(const stored::run_record& run);
// The section has no date. Old runs do not name the product, so it is `default_product`.
provenance provenance_of_section(const stored::provenance_section& section,
                                 const std::string& default_product = "");

// Empty unless the run's lock imitates a library.
std::string reimplementation_note(const stored::run_record& run);

// The earliest date, and lists of the different CPUs and versions.
provenance combined(const std::vector<provenance>& all);

// Lines for people. Empty if nothing is known.
std::vector<std::string> provenance_lines(const provenance& p, language in = language::english);

record provenance_fields(const provenance& p);

// Sets the start time, and adds the other members as properties.
void add_provenance(const provenance& p, test_case& to);

}  // namespace lockmark::report
