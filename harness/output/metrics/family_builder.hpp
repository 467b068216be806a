// Assembles metric families, one series at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "harness/output/metrics/families.hpp"
#include "harness/output/rows/figures.hpp"

namespace lockmark::metrics {

using label_list = std::vector<prometheus::ClientMetric::Label>;

label_list lock_labels(const std::string& lock, const std::string& topology,
                       const std::string& scenario);

// Converts nanoseconds to seconds, and leaves other values unchanged.
double in_base_units(const report::figure& f, double value);
// In base units. NaN if it is unknown, and +Inf for a time that is only a lower bound.
double exported_value(const report::figure& f, const report::reading& read);

class family_builder {
 public:
  // Every series gets the `common` labels.
  explicit family_builder(label_list common) : common_(std::move(common)) {}

  // The following series also get these labels, instead of those of an earlier call.
  void set_subject(label_list subject) { subject_ = std::move(subject); }

  // These select the family of the following series, and create it if necessary.
  void counter(const char* name, const char* help);
  void gauge(const char* name, const char* help);
  void histogram(const char* name, const char* help);

  template <typename number>
    requires std::is_arithmetic_v<number>
  void add(const label_list& own, number value) {
    prometheus::ClientMetric& m = add_series(own);
    m.counter.value = m.gauge.value = static_cast<double>(value);
  }
  void add(const label_list& own, const stats::histogram& h);
  // Adds a histogram whose samples are all in the +Inf bucket and took `sum_ns` together.
  void add_late(const label_list& own, std::uint64_t count, double sum_ns);

  // Leaves out the families that have no series.
  families take();

 private:
  void select(prometheus::MetricType type, const char* name, const char* help);
  prometheus::ClientMetric& add_series(const label_list& own);

  label_list common_;
  label_list subject_;
  families all_;
  std::size_t selected_ = 0;
};

}  // namespace lockmark::metrics
