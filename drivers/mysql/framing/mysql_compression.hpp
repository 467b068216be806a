// MySQL's compressed protocol with zlib, which wraps the packets after the login in frames.
#pragma once

#include <memory>

#include "drivers/framing/parser.hpp"

namespace lockmark::framing {

class compressible_parser : public parser {
 public:
  // Whether the rest of the connection is compressed.
  virtual bool is_compressed() const = 0;
};

// Once compression starts, `packets` gets the decompressed bytes. A message is then the shortest
// run of frames that ends at the end of a packet.
std::unique_ptr<parser> with_mysql_compression(std::unique_ptr<compressible_parser> packets);

}  // namespace lockmark::framing
