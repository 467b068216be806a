// The file of accepted findings. A line has a case id or glob pattern, then the rules that the case
// may break, then an optional # comment. A rule can name an error, as in "error:KeyError".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "studies/audit/stage/result.hpp"

namespace lockmark::audit {

struct accepted_line {
  std::string pattern;               // for an id or a replay id; a final .N stands for any number
  std::vector<std::string> rules{};  // empty accepts any failure

  std::string text() const;
  bool operator==(const accepted_line&) const = default;
};

// Throws usage_error that names the file and the line.
std::vector<accepted_line> read_accepted(std::string_view text, std::string_view file);

// Marks a failure as accepted if the lines that match its case list all of its rules. A variant
// that no line names is accepted if an accepted case has its cause and its rules. Adds notes about
// lines that are not needed, that list too few rules, or that list none.
void apply_accepted(audit_result& r, const std::vector<accepted_line>& lines);

// Whether the failure fails the audit, whatever the other cases will show.
bool is_new_failure(const case_result& c, const std::vector<accepted_line>& lines);

// A file that accepts every failure of this audit.
std::string accepted_text(const audit_result& r);

}  // namespace lockmark::audit
