// Decodes the parameters and rows of the PostgreSQL protocol.
#pragma once

#include <string>
#include <string_view>

#include "harness/base/byte_reader.hpp"

namespace lockmark::framing {

// The values of a Bind or a DataRow, separated by commas. `formats` has the format codes of a Bind.
// Types are not tracked, so a binary value is shown as an integer if it has the form of one.
std::string pg_values(byte_reader& in, std::string_view formats = {});

}  // namespace lockmark::framing
