// Concepts that `lockmark help TOPIC` and the manual page explain.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark::cli {

struct topic {
  std::string_view name;   // "hand-off"
  std::string_view title;  // one line
  // Paragraphs with an empty line between them. Lines that are indented, or have a colon and two
  // blanks, stay as they are.
  std::string_view text;
};

std::span<const topic> topics();

// The names of the topics and of the verdicts.
std::vector<std::string> topic_names();

// Its paragraphs and lines that stay as they are, and the empty ones between them.
std::vector<std::string> paragraphs_of(const topic& t);

// The explanation of a topic, a verdict or a metric, not yet wrapped. Empty for an unknown name.
// "Exit Status" and "exit_status" are "exit-status".
std::string help_on(std::string_view typed);

}  // namespace lockmark::cli
