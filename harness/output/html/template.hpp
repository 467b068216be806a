// Fills the page's templates (*.mustache of this folder) with data; formats.hpp has their formats.
// Only scripts.mustache takes some values as they are: scripts and the data of the charts.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "harness/base/templates/fill.hpp"
#include "harness/output/text/formats.hpp"

namespace lockmark::report::html {

extern const lockmark::templates::texts templates;

// What scripts.mustache takes as it is, by its name there, embedded at build time (embed.cmake):
// the scripts of this folder, safe inside <script>; Chart.js from the system's package,
// which is under the MIT licence; and the versions of Chart.js and lockmark.
extern const std::map<std::string_view, std::string_view> assets;

// Throws std::logic_error for a template with mistakes.
std::string filled(std::string_view name, const json& data);

}  // namespace lockmark::report::html
