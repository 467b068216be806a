// The HTML document around every page.
#pragma once

#include <string>
#include <vector>

#include "harness/base/messages/messages.hpp"
#include "harness/output/text/style.hpp"

namespace lockmark::report {

struct html_page {
  language in = language::english;
  std::string title{};                // text
  std::vector<std::string> footer{};  // lines of text
  // The other members are inserted as they are, so they must come from templates.
  std::string style{};  // added to report.css
  std::string header{};
  std::string main{};
  std::string scripts{};  // the page may run scripts only if it has some
};

struct sheet;
struct sheet_section;

// The markup of a section's blocks, for a page that has its own layout.
std::string section_html(const sheet_section& section);

// The parts of the page that sheet_html() renders.
html_page page_of(sheet s);

// One self-contained file. Its content security policy forbids loading anything.
std::string html_document(const html_page& page);

// The class in report.css that gives a box the color of a tone.
const char* box_class(tone shade);

}  // namespace lockmark::report
