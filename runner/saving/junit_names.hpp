// Names for JUnit cases that tell the commands of a CI pipeline apart, and that stay the same from
// one pipeline to the next. GitLab merges cases with the same suite, class name and name, and uses
// the same key to compare a merge request with its base.
#pragma once

#include <string>
#include <vector>

#include "harness/output/output.hpp"
#include "harness/output/test_case.hpp"

namespace lockmark::cli {

// The value of --junit-label, or else the options that determine what is measured, without ports,
// commits, run IDs and temporary folders. `options` are the redacted words after the command's
// name. An argument that `suite` ends with is left out, and paths become relative to `directory`.
std::string junit_label(const std::vector<std::string>& options, const std::string& suite,
                        const std::string& directory);

// Appends the label to each suite name. The default `directory` is the working directory.
std::vector<report::test_case> with_junit_names(std::vector<report::test_case> cases,
                                                const std::vector<std::string>& options,
                                                std::string directory = {});

// The result as JUnit XML with these names.
std::string junit_text(const report::output& result, const std::vector<std::string>& options);

}  // namespace lockmark::cli
