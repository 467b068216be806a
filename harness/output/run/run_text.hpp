// One run as text for a person: the verdict first, then the figures.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "harness/output/rows/read.hpp"
#include "harness/output/text/style.hpp"

namespace lockmark::report {

struct run_line {
  std::string label;  // empty: the line continues the one before
  std::string text;
  tone shade = tone::plain;
};

// The lines of the full report, and its title. Both throw usage_error if run.json is incomplete.
std::vector<run_line> run_lines(const recorded_run& run);
std::string run_title(const recorded_run& run);

// The findings about blocked keys, from `first_key` on, and unserved intervals: `most` of each.
std::vector<std::string> progress_texts(const recorded_run& run, std::size_t first_key,
                                        std::size_t most);

// Such runs get the short summary even in a pipe, because they have no timings worth showing.
bool lost_its_server(const recorded_run& run);
bool has_failed_probe(const recorded_run& run);

// The short summary for a terminal: about eight lines, and more only if something went wrong. The
// histogram comes from the latency log in `folder`, and is left out if that cannot be read.
std::string run_brief(const recorded_run& run, const std::filesystem::path& folder,
                      const std::string& next_command, std::size_t width, const style& look = {});

// The full report: about fifteen lines of at most `width` columns.
std::string run_summary_terminal(const recorded_run& run, std::size_t width = 100,
                                 const style& look = {});

// The verdict in one sentence: "held: no violation in 5000 contended requests (...)".
std::string verdict_sentence(const recorded_run& run);
// The same without the bound on the violation rate.
std::string brief_verdict_sentence(const recorded_run& run);

// The report of a single run as Markdown, for a comment on a pull request: under
// most_markdown_bytes, whatever run.json contains.
std::string run_markdown(const recorded_run& run);

}  // namespace lockmark::report
