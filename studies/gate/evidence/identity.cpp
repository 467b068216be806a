#include "studies/gate/evidence/identity.hpp"

#include <fmt/format.h>

#include <vector>

#include "harness/base/lists.hpp"
#include "harness/output/provenance.hpp"
#include "harness/output/text/escape.hpp"

namespace lockmark::gate {
namespace {

std::string abbreviated(const std::string& fingerprint) {
  constexpr std::size_t digits = 12;
  const std::size_t colon = fingerprint.find(':');
  return fingerprint.substr(colon == std::string::npos ? 0 : colon + 1, digits);
}

}  // namespace

side_identity identity_of(const report::recorded_run& run) {
  const report::provenance origin = report::provenance_of_run(run);
  const client_code client = run.client.value_or(client_code{});
  side_identity side{.client_fingerprint = report::terminal_text(client.fingerprint),
                     .lockmark_version = origin.lockmark_version,
                     .server_version = origin.server_version,
                     .client_version = origin.client_version};
  const auto& revision = run.provenance.git_revision;
  if (!revision.empty() && revision != "unknown") {
    side.lockmark_version += fmt::format(" ({:.8})", revision);
  }
  side.calls_through_pipe = run.durations.pipe.count > 0;
  // Stored runs of early releases have no fingerprint of an external client.
  const bool is_external = side.calls_through_pipe || !origin.client_version.empty();
  side.is_partial = !client.gaps.empty() || (is_external && client.fingerprint.empty());
  return side;
}

std::string identity_text(const side_identity& side) {
  std::vector<std::string> parts;
  if (!side.client_fingerprint.empty()) {
    parts.push_back("client " + abbreviated(side.client_fingerprint));
  }
  if (!side.lockmark_version.empty()) parts.push_back("lockmark " + side.lockmark_version);
  if (!side.binary_fingerprint.empty()) {
    parts.push_back("binary " + abbreviated(side.binary_fingerprint));
  }
  return fmt::format("{}{}", parts.empty() ? "unknown" : joined(parts),
                     side.is_partial ? " (partial)" : "");
}

bool jobs_differ(config::job a, config::job b) {
  a.options.erase("client");
  b.options.erase("client");
  return config::print_job(a) != config::print_job(b);
}

likeness compare_identities(const side_identity& baseline, const side_identity& candidate,
                            bool setups_differ) {
  if (baseline.client_fingerprint != candidate.client_fingerprint) return {};
  const bool has_client = !candidate.client_fingerprint.empty();
  const bool same_binary = !candidate.binary_fingerprint.empty() &&
                           baseline.binary_fingerprint == candidate.binary_fingerprint &&
                           baseline.lockmark_version == candidate.lockmark_version;
  if (!has_client && (!same_binary || setups_differ || candidate.is_partial)) return {};
  if (baseline.is_partial || candidate.is_partial) {
    return {.note = "the fingerprints match, but they are partial, so the code may still differ"};
  }
  if (!same_binary || setups_differ) {
    return {.note =
                "the client has the same fingerprint on both sides, so this comparison does not "
                "test a change in its code"};
  }
  return {true,
          "the two sides are identical: they have the same fingerprints, job and target. If you "
          "expected a change, check the paths in --baseline and --candidate"};
}

void compare_protocols(const side_identity& baseline, const side_identity& candidate,
                       conclusion& c) {
  if (baseline.calls_through_pipe && candidate.calls_through_pipe) {
    c.notes.emplace_back(
        "both sides get a request for each call, so a change in TPS appears smaller than it "
        "is");
  }
  const side_identity& other = baseline.calls_through_pipe ? candidate : baseline;
  const bool other_runs_batches = !other.client_fingerprint.empty() && !other.calls_through_pipe;
  if (baseline.calls_through_pipe == candidate.calls_through_pipe || !other_runs_batches) return;
  const bool favors_candidate = baseline.calls_through_pipe;
  const std::string difference = fmt::format(
      "the {} got a request for each call, which is slower than the batches of the {}; measure "
      "both with the same versions of lockmark and of the adapter protocol",
      favors_candidate ? "baseline" : "candidate", favors_candidate ? "candidate" : "baseline");
  if (!favors_candidate || c.how == decision::regression) {
    c.notes.push_back(difference);
    return;
  }
  c.how = decision::inconclusive;
  c.reasons.push_back(difference);
}

}  // namespace lockmark::gate
