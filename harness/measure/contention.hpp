// How much waiting is caused by contention for keys, and which key causes most of it.
#pragma once

#include <cstdint>
#include <initializer_list>

namespace lockmark::run {

struct contention {
  // Attempts that found their key held or wanted by another client, and their total wait. These are
  // estimates if only some keys were checked.
  double contended = 0;
  double contended_wait_ns = 0;
  double uncontended = 0;
  double uncontended_wait_ns = 0;

  // A weighted majority vote (Boyer and Moore). A key with over half of the contended wait wins it.
  std::uint32_t hot_key = 0;
  double hot_key_lead_ns = 0;

  // `weight`: the number of attempts that this one stands for.
  void add(std::uint32_t key, bool was_contended, std::int64_t waited_ns, double weight = 1) {
    const auto wait_ns = static_cast<double>(waited_ns);
    (was_contended ? contended : uncontended) += weight;
    (was_contended ? contended_wait_ns : uncontended_wait_ns) += wait_ns * weight;
    if (!was_contended) return;
    hot_key_lead_ns += key == hot_key ? wait_ns : -wait_ns;
    if (hot_key_lead_ns >= 0) return;
    hot_key = key;
    hot_key_lead_ns = -hot_key_lead_ns;
  }

  // Extrapolates to this many attempts.
  void scale_to(double attempts) {
    if (contended + uncontended <= 0) return;
    const double factor = attempts / (contended + uncontended);
    for (double* sum :
         {&contended, &contended_wait_ns, &uncontended, &uncontended_wait_ns, &hot_key_lead_ns}) {
      *sum *= factor;
    }
  }
};

}  // namespace lockmark::run
