// Finds the cases that a plan selects: scripted, explored and generated ones.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "studies/audit/audit.hpp"
#include "studies/audit/case_runner.hpp"
#include "studies/audit/exploration.hpp"
#include "studies/audit/generated/families.hpp"

namespace lockmark::audit {

// Whether these values of --case select the case. An empty list selects all cases.
bool selects_case(const std::vector<std::string>& globs, const std::string& id);

class case_list {
 public:
  case_list(bench& on, const audit_plan& plan) : bench_(on), plan_(plan) {}

  // If `may_record`, it first records the client's requests. Throws usage_error if the plan
  // selects no case.
  task<std::vector<case_entry>> find(bool may_record);

  bool is_wanted(const std::string& id) const;
  // Whether the plan has a budget, and selects the sequences that would use it.
  bool includes_search() const;
  // The case with a generated id or a replay id. Throws usage_error for a damaged replay id.
  std::optional<case_entry> sequence_case(const std::string& id) const;

 private:
  std::vector<std::string> sequence_ids() const;
  task<void> record_phase(phase in, std::vector<audit_case>& cases);
  bool repeats_other_phase(phase in);
  void count_requests(phase in, const std::vector<recorded_point>& points);

  bench& bench_;
  const audit_plan& plan_;
  request_counts requests_;
  std::map<phase, std::vector<recorded_point>> points_;
};

}  // namespace lockmark::audit
