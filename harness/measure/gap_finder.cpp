#include "harness/measure/gap_finder.hpp"

#include <algorithm>

namespace lockmark::run {
namespace {

constexpr std::size_t most_gaps = 32;
constexpr std::size_t most_spans = 65'536;

}  // namespace

void gap_finder::grant(std::int64_t at_ns) {
  if (resolution_ns_ == 0) return close_gap(at_ns);
  add_grant(spans_, at_ns);
  limit_spans();
}

void gap_finder::add(const grant_span& span) {
  spans_.push_back(span);
  limit_spans();
}

void gap_finder::close_gap(std::int64_t until_ns) {
  const gap g{until_ns - last_grant_ns_, last_grant_ns_};
  last_grant_ns_ = until_ns;
  if (g.length_ns <= least_kept_ns_) return;
  if (longest_.size() < most_gaps) return longest_.push_back(g);
  *std::ranges::min_element(longest_, {}, &gap::length_ns) = g;
  least_kept_ns_ = std::ranges::min(longest_, {}, &gap::length_ns).length_ns;
}

void gap_finder::join_spans() {
  std::ranges::sort(spans_, {}, &grant_span::first_ns);
  std::size_t kept = 0;
  for (const grant_span span : spans_) {
    if (kept > 0 && span.first_ns - spans_[kept - 1].last_ns < resolution_ns_) {
      spans_[kept - 1].last_ns = std::max(spans_[kept - 1].last_ns, span.last_ns);
    } else {
      spans_[kept++] = span;
    }
  }
  spans_.resize(kept);
}

// Gives up the shortest gaps if there are too many.
void gap_finder::limit_spans() {
  if (spans_.size() < most_spans) return;
  for (join_spans(); resolution_ns_ > 0 && spans_.size() > most_spans / 2; join_spans()) {
    resolution_ns_ *= 2;
  }
}

std::vector<gap> gap_finder::longest(std::int64_t known_until_ns) const {
  if (resolution_ns_ == 0) return longest_;
  gap_finder all = *this;
  all.join_spans();
  for (const grant_span& span : all.spans_) {
    if (span.first_ns > known_until_ns) break;
    if (span.first_ns > all.last_grant_ns_) all.close_gap(span.first_ns);
    all.last_grant_ns_ = std::max(all.last_grant_ns_, span.last_ns);
  }
  return std::move(all.longest_);
}

}  // namespace lockmark::run
