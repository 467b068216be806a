// The steps that reduce a sheet to the blocks that one medium shows.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "harness/output/sheet/sheet.hpp"

namespace lockmark::report {

// Those of the sections, and then those of the conclusion.
std::vector<sheet_block*> blocks_of(sheet& s);

// Removes the sections, blocks and columns that are meant for other media. For the summary, it
// also puts the brief texts in place.
void keep_only(medium shown, sheet& s);

// The ids of the blocks and items, and the ids that anything covers.
std::set<std::string> stated_ids(const sheet& s);

// Gives each repeated block the medium `none`, and removes each repeated item.
void hide_repeats(sheet& s);

// Removes the hidden blocks, and replaces each list with its texts. The renderers need this.
void flatten(sheet& s);

// keep_only(), hide_repeats() and flatten().
sheet selected(sheet s, medium shown);

// The selected sections with the method and the conclusion, in the order of plain text or Markdown.
std::vector<sheet_section> full_sections(sheet s, medium shown);

}  // namespace lockmark::report
