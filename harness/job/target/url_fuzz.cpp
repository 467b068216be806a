// Any text as a URL: split_url throws nothing, and the lenient syntax accepts every strict URL with
// the same login and path.
#include <cassert>
#include <cstdint>

#include "harness/job/target/url.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using lockmark::config::split_url;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  const auto strict = split_url(text);
  const auto lenient = split_url(text, {.lenient = true});
  assert(lenient || !lenient.error().sentence.empty());
  if (!strict) return 0;
  assert(lenient && lenient->user == strict->user && lenient->password == strict->password);
  assert(lenient->path == strict->path);
  return 0;
}
