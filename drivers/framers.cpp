// Chooses the protocol parser for a URL scheme.
#include "drivers/backends.hpp"
#include "drivers/framing/bursts.hpp"
#include "drivers/framing/framing.hpp"
#include "drivers/framing/stream.hpp"

namespace lockmark::framing {

framer_factory for_scheme(std::string_view scheme) {
  // Clients of a "rediss" target start with a ClientHello, unless the proxy terminates TLS.
  const auto make = backends::of<&backend::make_parser>(scheme);
  return [make] { return make ? make_stream_framer(make()) : make_burst_framer(); };
}

}  // namespace lockmark::framing
