// Trace input from a string.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "harness/trace/input.hpp"

namespace lockmark::trace {

inline line_reader lines_of(std::string text, std::size_t chunk = 4096) {
  auto source = [text = std::move(text), chunk, at = std::size_t{0}]() mutable {
    std::string bytes = text.substr(at, chunk);
    at += bytes.size();
    return bytes;
  };
  return {std::move(source), "t"};
}

}  // namespace lockmark::trace
