// When, on what and with which versions a result was measured. Every format states this.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "harness/base/messages.hpp"
#include "harness/report/data/record.hpp"
#include "harness/report/test_case.hpp"

namespace lockmark::report {

// An empty member is unknown.
struct provenance {
  std::string started_utc{};
  std::string cpu{};             // "AMD EPYC (2 cores)"
  std::string server_version{};  // "Redis 7.0.15"
  std::string client_version{};  // of an external client
  std::string lockmark_version{};
  bool relayed = false;  // agents reached the servers through the coordinator

  bool operator==(const provenance&) const = default;
};

// From the content of a run.json. Missing or malformed fields are unknown.
provenance provenance_of_run(const nlohmann::ordered_json& content);
// From a copy of the `provenance` section of a run.json, which has no date.
provenance provenance_of_section(const nlohmann::ordered_json& section);
// From an object with the fields of provenance_fields().
provenance provenance_of_fields(const nlohmann::ordered_json& object);

// The earliest date, and lists of the different CPUs and versions.
provenance combined(const std::vector<provenance>& all);

// Lines for people. Empty if nothing is known.
std::vector<std::string> provenance_lines(const provenance& p, language in = language::english);

record provenance_fields(const provenance& p);

// Sets the start time, and adds the other members as properties.
void add_provenance(const provenance& p, test_case& to);

}  // namespace lockmark::report
