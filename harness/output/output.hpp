// The result of a command, ready to be rendered in any format.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/output/test_case.hpp"
#include "harness/output/text/style.hpp"

namespace lockmark::report {

struct sheet;
enum class medium : std::uint8_t;

struct terminal {
  std::size_t width;
  style look{};
  bool is_brief = false;  // a person is reading, and did not ask for --verbose
};

// The functions own their data, and each is called only for the formats that need it. All of them
// get the same verdict, which render() concludes from `obligations`.
struct output {
  // Fills the sheet from which text, Markdown and HTML are rendered. `sheet::verdict` is set.
  std::function<void(sheet&)> fill{};
  std::function<std::string(const verdicts::verdict&)> json{};
  std::function<std::string(const verdicts::verdict&)> csv{};
  std::vector<test_case> cases{};  // for JUnit
  verdicts::ledger obligations{};
  std::string command{};  // "table"; empty if no single command made the result
};

// The blocks for one medium, with the verdict.
sheet filled_sheet(const output& result, medium shown);

// The id of a block that states a finding or a limit.
std::string id_of(const verdicts::obligation& o);
// Covers a limit by its result alone, in a place that shows whose limit it is.
std::string result_id_of(const verdicts::obligation& limit);

// The id of a block that states the verdict. A sheet that has or covers it in some medium
// does not get the usual headline there.
inline constexpr const char* headline_id = "headline";

// Makes sure that the conclusion states the sheet's verdict, unless that is a pass, and its limits.
// It adds nothing whose id the sheet has or covers.
void add_verdict(sheet& to);

// Its cases, and one more for the whole command if none of them is as bad as its verdict.
std::vector<test_case> junit_cases(const output& result);

// `format` is text, md, html, json, csv or junit. Throws usage_error for any other.
std::string render(const output& result, std::string_view format, const terminal& on = {200});

}  // namespace lockmark::report
