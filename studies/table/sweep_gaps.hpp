// Records the evidence that the values of a sweep lack, so that such a value cannot pass.
#pragma once

#include "studies/table/table_record.hpp"

namespace lockmark::cli {

// Gives every lock a row for each value. A row is UNDECIDED until all its runs have been made, and
// INVALID if none of them is valid. A table without a sweep stays unchanged. The result is for
// output only, and must not be saved in the index.
table_record with_sweep_gaps(table_record table);

}  // namespace lockmark::cli
