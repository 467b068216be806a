// Reads a trace from a string.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/job/trace/description.hpp"
#include "harness/job/trace/recording.hpp"

namespace lockmark::trace {

inline line_reader lines_of(std::string text, std::size_t chunk = 4096) {
  auto source = [text = std::move(text), chunk, at = std::size_t{0}]() mutable {
    std::string bytes = text.substr(at, chunk);
    at += bytes.size();
    return bytes;
  };
  return {std::move(source), "t"};
}

// Each request as "MILLISECONDS_SINCE_THE_FIRST KEY HOLD_US;", or the error. Only the ten hottest
// keys have names.
inline std::string rows_in(const std::string& text, const std::string& columns = "",
                           std::size_t chunk = 4096) {
  const auto given = parse_mapping(columns);
  if (!given) return given.error().sentence;
  try {
    const recording recorded(lines_of(text, chunk), *given);
    const summary& trace = recorded.summary();
    spool_reader spool(recorded.spool_path());
    std::string all;
    for (std::uint64_t n = 0; n < trace.rows; ++n) {
      const request r = spool.at(n);
      const auto key = std::ranges::find(trace.hottest, r.key, &hot_key::number);
      all += fmt::format("{} {} {};", r.at.count() / 1'000'000,
                         key == trace.hottest.end() ? "?" : key->name,
                         r.hold ? r.hold->count() / 1000 : -1);
    }
    return all;
  } catch (const usage_error& error) {
    return error.what();
  }
}

// What a command would print, or the error.
inline std::string description_of(const std::string& text, const std::string& columns = "") {
  try {
    return describe_trace("t", recording(lines_of(text), *parse_mapping(columns)).summary(), "1ms");
  } catch (const usage_error& error) {
    return error.what();
  }
}

// The mapping that the error about this trace suggests. Empty if there is none.
inline std::string suggestion_for(const std::string& text) {
  constexpr std::string_view option = "\n  --columns '";
  const std::string error = description_of(text);
  const std::size_t at = error.find(option);
  if (at == std::string::npos) return "";
  return error.substr(at + option.size(), error.size() - at - option.size() - 1);
}

inline std::string rows_as_suggested(const std::string& text) {
  const std::string columns = suggestion_for(text);
  return columns.empty() ? "no suggestion: " + description_of(text) : rows_in(text, columns);
}

}  // namespace lockmark::trace
