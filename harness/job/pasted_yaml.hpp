// Damage that YAML text suffers in editors, chats and web pages.
#pragma once

#include <optional>
#include <string>

namespace lockmark::config {

// Converts CR-only line ends, blanks a surrounding Markdown code fence, and replaces no-break
// spaces in indentation and after a key. Line numbers do not change.
std::string repair_pasted_yaml(std::string yaml);

// The number of the first line that is indented with a tab, counted from 1.
std::optional<int> first_tab_indented_line(const std::string& yaml);

}  // namespace lockmark::config
