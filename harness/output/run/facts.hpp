// The labelled facts about a run, and the parts of its sheet that are built from them.
#pragma once

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "harness/output/rows/row.hpp"
#include "harness/output/sheet/sheet.hpp"

namespace lockmark::report {

// The lines that follow one label. A fact without lines is not shown.
struct fact {
  fact() = default;
  fact(std::string text) { add(std::move(text)); }

  // Ignores an empty text. `brief` replaces it in the summary, which omits high ranks first.
  void add(std::string text, std::optional<std::string> brief = {}, std::size_t rank = 0) {
    if (text.empty()) return;
    lines.push_back(
        {{.text = std::move(text), .role = text_role::fact, .brief = std::move(brief)}, "", rank});
  }

  std::vector<list_item> lines;
  tone shade = tone::plain;
  std::vector<std::string> covers;  // as placement::covers
};

struct run_facts {
  // Whether the lock held, and whether the measurement is valid.
  fact verdict, checked, progress, figures, limits, errors, logged, preflight, meanwhile, safety,
      violations, fault, guard, client, result;
  std::vector<message> figure_reasons;  // the lines of `figures` after the first
  // The load, and how its attempts ended.
  fact lock, network, takeover, burst, success, rate, writes, operation, rows, operations, trace,
      stages;
  // Why attempts waited.
  fact wait, bottleneck, slow_tail, server, deadlock, hang, requests, lone_requests,
      handoff_requests, commands, resources, nodes, server_cpu;
};

void add_safety_facts(const recorded_run& run, const row& r, run_facts& to);
void add_load_facts(const recorded_run& run, const row& r, run_facts& to);
void add_wait_facts(const stored::run_record& run, run_facts& to);

// What the operation of a job that writes spent besides its lock wait. Each part follows a comma.
std::string operation_parts(const stored::run_record& run);

// "1.2 ms", "<= 1.2 ms" or "refused".
std::string quantile_text(const row& r, const stored::quantile& entry);

// The parts of the sheet. Each adds nothing if the run lacks its data.
void add_summary(const recorded_run& run, const row& r, const run_facts& facts,
                 const std::filesystem::path& folder, sheet_section& to);
void add_full_report(const recorded_run& run, const row& r, const run_facts& facts,
                     sheet_section& to);
void add_server_costs(const run_facts& facts, sheet_section& to);
void add_what_if(const stored::run_record& run, sheet& to);
void add_load_tables(const stored::run_record& run, const row& r, sheet& to);
void add_request_tables(const stored::run_record& run, sheet_section& to);

}  // namespace lockmark::report
