// Which code and which server each side of a comparison used.
#pragma once

#include <string>

#include "harness/job/job.hpp"
#include "harness/output/rows/read.hpp"
#include "studies/gate/decision/session.hpp"

namespace lockmark::gate {

// An empty member is unknown.
struct side_identity {
  std::string client_fingerprint{};  // of an external client
  std::string binary_fingerprint{};  // SHA-256 of the lockmark executable
  std::string lockmark_version{};    // with its revision
  std::string server_version{};
  std::string client_version{};
  bool is_partial = false;  // some code that ran is not covered by the fingerprints
  // An external client got a request for each call. This is not saved with a gate's result.
  bool calls_through_pipe = false;
  LOCKMARK_FIELDS(or_null(client_fingerprint), or_null(binary_fingerprint),
                  saved_as("partial", is_partial), or_null(lockmark_version),
                  or_null(server_version), or_null(client_version))

  bool operator==(const side_identity&) const = default;
};

// Everything but the binary's fingerprint, which a run does not record.
side_identity identity_of(const report::recorded_run& run);

// "client 3fa9c1d2e4b5, lockmark 0.1.0 (eec2cd42), binary 77c0d3aa01f2"
std::string identity_text(const side_identity& side);

// Whether the jobs differ in more than the path of their adapter, which the fingerprint covers.
bool jobs_differ(config::job a, config::job b);

struct likeness {
  bool is_identical = false;
  std::string note{};  // empty if the code is known to differ
};

// `setups_differ`: the sides have different jobs or targets.
likeness compare_identities(const side_identity& baseline, const side_identity& candidate,
                            bool setups_differ);

// An external client is slower if it gets a request for each call. If only the baseline did, that
// can hide a regression, so a pass becomes INCONCLUSIVE.
void compare_protocols(const side_identity& baseline, const side_identity& candidate,
                       conclusion& c);

}  // namespace lockmark::gate
