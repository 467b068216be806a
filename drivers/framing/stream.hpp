// Buffers both directions of a connection for a parser, and takes over if the parser gives up.
#pragma once

#include <memory>

#include "drivers/framing/parser.hpp"

namespace lockmark::framing {

std::unique_ptr<framer> make_stream_framer(std::unique_ptr<parser> protocol);

}  // namespace lockmark::framing
