// Medians. The three definitions differ only for an even number of values.
#pragma once

#include <vector>

namespace lockmark::stats {

// The mean of the two middle values, or 0 for an empty list. The list need not be sorted.
double median(std::vector<double> values);

// These return an element of a sorted list that is not empty. Use them if the result must be a
// value that was observed, or if the elements have no mean, like runs and censored latencies.
template <class T>
const T& lower_median(const std::vector<T>& sorted) {
  return sorted[(sorted.size() - 1) / 2];
}
template <class T>
const T& upper_median(const std::vector<T>& sorted) {
  return sorted[sorted.size() / 2];
}

}  // namespace lockmark::stats
