// Loads a run.json. No other file knows how earlier formats differ.
#include "harness/analysis/stored/run_record.hpp"

#include <algorithm>

namespace lockmark::stored {
namespace {

// 1.4 added messages beside the sentences, and 1.21 the reason without its part about the clean-up.
void upgrade_texts(run_record& r) {
  if (r.verdict.messages.empty())
    r.verdict.messages.assign(r.verdict.reasons.begin(), r.verdict.reasons.end());
  if (r.run.short_why.empty())
    r.run.short_why = r.run.why.substr(0, r.run.why.find("; clean-up is incomplete"));
}

// Before 1.17, a run had no conclusion, and all its limits shared one verdict.
void upgrade_limits(run_record& r) {
  if (r.limits.verdict.empty() || !r.conclusion.obligations.empty()) return;
  const string& word = r.limits.verdict;
  const char* const state = word == "FAILED" ? "refuted" : word == "PASSED" ? "proven" : "unknown";
  r.conclusion.obligations.push_back({"limit", "", state, r.limits.text, "", 1});
}

// Before 1.21, only the bottleneck said why nothing was granted for a while.
void upgrade_gaps(run_record& r) {
  const bottleneck_section& cause = r.verdict.bottleneck;
  r.earlier.lacks_intervals = true;
  r.earlier.was_outage = cause.kind == "outage";
  r.earlier.lacked_connections = cause.message.id == "bottleneck_second_connection";
  if (cause.message.id == "bottleneck_lease_gaps") r.earlier.lease_gaps = cause.message;
}

// These fields are new in 1.22.
void derive_new_fields(run_record& r) {
  if (r.run.topology_kind.empty()) r.run.topology_kind = r.run.topology;
  fairness_section& f = r.fairness;
  if (!f.clients_without_grant && !f.grants_per_client.empty())
    f.clients_without_grant = std::ranges::count(f.grants_per_client, 0U);
}

}  // namespace

run_record load_run(const json& content) {
  auto r = decode<run_record>(content);
  const auto lacks = [&content](const char* path) {
    return !content.contains(json::json_pointer(path));
  };
  upgrade_texts(r);
  upgrade_limits(r);
  derive_new_fields(r);
  if (lacks("/verdict/progress/unserved")) upgrade_gaps(r);
  r.earlier.lacks_faults = lacks("/faults");
  r.earlier.lacks_deadlocks = lacks("/deadlocks");
  r.earlier.success_omits_dropped = lacks("/verdict/incomplete");                         // 1.14
  r.earlier.latency_includes_hold = r.run.workload == "commit" && lacks("/late_grants");  // 1.20
  return r;
}

json content_of(const run_record& run) {
  return encode(run);
}

string deadlocks_section::plain_text() const {
  const auto has_digit_at = [this](std::size_t i) {
    return i < text.size() && text[i] >= '0' && text[i] <= '9';
  };
  string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != ',' || !has_digit_at(i - 1) || !has_digit_at(i + 1)) plain += text[i];
  }
  return plain;
}

string value_named(const named<string>& all, std::string_view name) {
  const auto found = std::ranges::find(all, name, &named<string>::value_type::first);
  return found == all.end() ? "" : found->second;
}

}  // namespace lockmark::stored
