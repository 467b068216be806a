// Limits the nesting of JSON from outside, because copying or printing a deeply nested value would
// overflow the stack. The JSON library's parser callback could do that too, but it makes an array
// of objects take quadratic time.
#pragma once

#include <cstddef>
#include <string_view>

namespace lockmark {

// Whether more than `levels` arrays and objects are open at some point of the text.
inline bool is_nested_deeper(std::string_view json, int levels) {
  int depth = 0;
  bool is_in_string = false;
  for (std::size_t i = 0; i < json.size() && depth <= levels; ++i) {
    const char c = json[i];
    if (c == '\\') ++i;
    if (c == '"') is_in_string = !is_in_string;
    if (is_in_string) continue;
    if (c == '[' || c == '{') ++depth;
    if (c == ']' || c == '}') --depth;
  }
  return depth > levels;
}

}  // namespace lockmark
