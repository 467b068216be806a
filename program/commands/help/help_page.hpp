// The text of --help. CLI11's own formatter does not wrap lines in every supported version.
#pragma once

#include <CLI/App.hpp>
#include <cstddef>
#include <string>

namespace lockmark::cli {

// The help for the program or for one command, wrapped at `width` columns. Commands appear under
// the names of their groups, so the commands of a group must be declared together. The
// footer's paragraph of examples comes first. The short form, for -h, has only the common options.
std::string help_page(const CLI::App& app, std::size_t width, bool is_short);

// The terminal's width up to 100 columns, or 80 if stdout is not a terminal.
std::size_t help_width();

}  // namespace lockmark::cli
