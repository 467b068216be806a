// Finds the longest periods of the window without a grant on any key.
#pragma once

#include <cstdint>
#include <vector>

namespace lockmark::run {

struct gap {
  std::int64_t length_ns = 0;
  std::int64_t began_ns = 0;
};

// A period from one grant to another, in which no gap is as long as the resolution.
struct grant_span {
  std::int64_t first_ns = 0;
  std::int64_t last_ns = 0;
  bool operator==(const grant_span&) const = default;
};

inline constexpr std::int64_t span_resolution_ns = 1'000'000;

// Extends the last span, or starts a new one.
inline void add_grant(std::vector<grant_span>& spans, std::int64_t at_ns) {
  if (spans.empty() || at_ns < spans.back().last_ns ||
      at_ns - spans.back().last_ns >= span_resolution_ns) {
    spans.push_back({at_ns, at_ns});
  }
  spans.back().last_ns = at_ns;
}

class gap_finder {
 public:
  void begin(std::int64_t at_ns) { last_grant_ns_ = at_ns; }
  // The next grant in order of time, or the end of the window.
  void grant(std::int64_t at_ns);

  // From now on, some grants are reported late and only as spans.
  void expect_spans() { resolution_ns_ = span_resolution_ns; }
  void add(const grant_span& span);

  // The 32 longest gaps, in no particular order. All spans up to `known_until_ns` were added.
  std::vector<gap> longest(std::int64_t known_until_ns) const;
  // Shorter gaps may be missing.
  std::int64_t resolution_ns() const { return resolution_ns_; }

 private:
  void close_gap(std::int64_t until_ns);
  void join_spans();
  void limit_spans();

  std::vector<gap> longest_;
  std::vector<grant_span> spans_;
  std::int64_t last_grant_ns_ = 0;  // or the beginning of the window
  std::int64_t least_kept_ns_ = 0;
  std::int64_t resolution_ns_ = 0;
};

}  // namespace lockmark::run
