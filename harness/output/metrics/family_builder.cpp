#include "harness/output/metrics/family_builder.hpp"

#include <algorithm>
#include <cmath>

#include "harness/base/utf8.hpp"

namespace lockmark::metrics {
namespace {

using prometheus::ClientMetric;

// Label values may come from the command line. Prometheus rejects a whole scrape that is not UTF-8.
std::string utf8(std::string_view text) {
  std::string valid;
  while (!text.empty()) {
    const utf8_character next = take_character(text);
    valid += next.code ? next.bytes : "\ufffd";
  }
  return valid;
}

ClientMetric::Histogram cumulative(const stats::histogram& h) {
  ClientMetric::Histogram all;
  all.sample_count = static_cast<std::uint64_t>(h.count());
  all.sample_sum = static_cast<double>(h.sum_ns()) / 1e9;
  std::uint64_t so_far = 0;
  const auto fill_below = [&](std::int64_t value_ns) {
    while (all.bucket.size() < bucket_bounds_ns.size() &&
           bucket_bounds_ns[all.bucket.size()] < value_ns) {
      const auto bound_ns = static_cast<double>(bucket_bounds_ns[all.bucket.size()]);
      all.bucket.push_back({so_far, bound_ns / 1e9});
    }
  };
  h.for_each_bucket([&](std::int64_t lowest_ns, std::int64_t, std::int64_t count) {
    fill_below(lowest_ns);
    so_far += static_cast<std::uint64_t>(count);
  });
  fill_below(bucket_bounds_ns.back() + 1);
  return all;
}

}  // namespace

label_list lock_labels(const std::string& lock, const std::string& topology,
                       const std::string& scenario) {
  return {{"backend", lock.substr(0, lock.find('/'))},
          {"lock", lock},
          {"topology", topology},
          {"scenario", scenario}};
}

double in_base_units(const report::figure& f, double value) {
  return f.in == report::unit::time ? value / 1e9 : value;
}

double exported_value(const report::figure& f, const report::reading& read) {
  if (!read.value) return std::nan("");
  // An attempt without a grant is slower than any limit.
  if (read.censored && f.in == report::unit::time) return HUGE_VAL;
  return in_base_units(f, *read.value);
}

void family_builder::counter(const char* name, const char* help) {
  select(prometheus::MetricType::Counter, name, help);
}

void family_builder::gauge(const char* name, const char* help) {
  select(prometheus::MetricType::Gauge, name, help);
}

void family_builder::histogram(const char* name, const char* help) {
  select(prometheus::MetricType::Histogram, name, help);
}

void family_builder::add(const label_list& own, const stats::histogram& h) {
  add_series(own).histogram = cumulative(h);
}

void family_builder::add_late(const label_list& own, std::uint64_t count, double sum_ns) {
  ClientMetric::Histogram& h = add_series(own).histogram;
  h.sample_count = count;
  h.sample_sum = sum_ns / 1e9;
}

families family_builder::take() {
  std::erase_if(all_, [](const prometheus::MetricFamily& f) { return f.metric.empty(); });
  return std::move(all_);
}

void family_builder::select(prometheus::MetricType type, const char* name, const char* help) {
  const auto found = std::ranges::find(all_, name, &prometheus::MetricFamily::name);
  selected_ = static_cast<std::size_t>(found - all_.begin());
  if (found != all_.end()) return;
  prometheus::MetricFamily& family = all_.emplace_back();
  family.name = name;
  family.help = help;
  family.type = type;
}

ClientMetric& family_builder::add_series(const label_list& own) {
  ClientMetric& series = all_.at(selected_).metric.emplace_back();
  for (const label_list* group :
       std::initializer_list<const label_list*>{&common_, &subject_, &own}) {
    for (const auto& label : *group) series.label.push_back({label.name, utf8(label.value)});
  }
  return series;
}

}  // namespace lockmark::metrics
