// For tests: short ways to render results, and checks that apply to every result.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <sstream>

#include "harness/base/errors.hpp"
#include "harness/output/output.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/run_sheet.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/wrap.hpp"

namespace lockmark::report {

inline constexpr std::array all_formats{"text", "md", "html", "json", "csv", "junit"};

inline std::string run_text(const recorded_run& run, std::size_t width = 100,
                            const style& look = {}) {
  return render(run_output(run), "text", {width, look});
}

inline std::string run_screen(const recorded_run& run, std::size_t width, const style& look = {}) {
  return render(run_output(run), "text", {width, look, true});
}

inline std::string run_markdown(const recorded_run& run) {
  return render(run_output(run), "md");
}

inline int exit_status_of(const output& result) {
  return verdicts::conclude(result.obligations).exit_status();
}

inline void expect_lines_fit(const std::string& text, std::size_t width) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) EXPECT_LE(display_width(line), width) << line;
}

inline void expect_same_formats(const output& a, const output& b) {
  for (const char* format : all_formats) EXPECT_EQ(render(a, format), render(b, format)) << format;
}

inline void expect_in_every_format(const output& result, const std::vector<std::string>& texts) {
  for (const char* format : all_formats) {
    const std::string document = render(result, format);
    for (const std::string& text : texts) EXPECT_THAT(document, testing::HasSubstr(text)) << format;
  }
}

// Replaces or removes random values of a saved result. `read` must return a result that renders in
// every format, or throw a usage_error that names the file "saved.json".
inline void expect_survives_damage(const std::string& saved,
                                   const std::function<output(const std::string&)>& read) {
  const json odd = json::parse(R"([null, true, 0, -1, 1e300, "", "\u001b<script>", [], [1], {}])");
  const json whole = json::parse(saved);
  const json paths = whole.flatten();
  std::mt19937 random(61);  // NOLINT(cert-msc51-cpp)
  for (int round = 0; round < 120; ++round) {
    json damaged = whole;
    const auto place = static_cast<std::ptrdiff_t>(random() % paths.size());
    json::json_pointer at(std::next(paths.begin(), place).key());
    while (random() % 2 == 0 && !at.parent_pointer().empty()) at.pop_back();
    damaged[at] = odd[random() % odd.size()];
    json& parent = damaged[at.parent_pointer()];
    if (random() % 5 == 0 && parent.is_object()) parent.erase(at.back());
    SCOPED_TRACE(at.to_string());
    output result;
    try {
      result = read(round == 0 ? saved.substr(0, saved.size() / 2) : damaged.dump());
    } catch (const usage_error& e) {
      EXPECT_THAT(e.what(), testing::StartsWith("saved.json: "));
      continue;
    }
    const char* const format = all_formats.at(random() % all_formats.size());
    EXPECT_THAT(render(result, format), testing::Not(testing::HasSubstr("\033")));
  }
}

// The sections of a run.json that its provenance comes from, and the texts that reports then show.
inline nlohmann::ordered_json sample_origin() {
  return nlohmann::ordered_json::parse(R"({
    "run": {"started_utc": "2026-11-21T10:00:00Z"},
    "provenance": {"lockmark_version": "0.9.9", "host": {"cpu_model": "EPYC", "cores": 2},
                   "server": {"server.name": "Redis", "server.version": "7.0.15"}}})");
}

inline std::vector<std::string> sample_origin_texts() {
  return {"2026-11-21", "EPYC (2 cores)", "Redis 7.0.15", "0.9.9"};
}

}  // namespace lockmark::report
