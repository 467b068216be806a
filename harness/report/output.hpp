// The result of a command, ready to be rendered in any format.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/report/style.hpp"
#include "harness/report/test_case.hpp"

namespace lockmark::report {

struct sheet;

struct terminal {
  std::size_t width;
  style look{};
};

// The functions own their data, and each is called only for the formats that need it.
struct output {
  // Fills the sheet from which text, Markdown and HTML are rendered. `sheet::made_for` is set.
  std::function<void(sheet&)> fill{};
  std::function<std::string()> json{};
  std::function<std::string()> csv{};
  std::vector<test_case> cases{};  // for JUnit
  // Optional replacements for the sheet, for a result that is not a table.
  std::function<std::string(const terminal&)> text{};
  std::function<std::string()> html{};
};

// `format` is text, md, html, json, csv or junit. Throws usage_error for any other.
std::string render(const output& result, std::string_view format, const terminal& on = {200});

}  // namespace lockmark::report
