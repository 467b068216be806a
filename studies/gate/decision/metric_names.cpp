#include "studies/gate/decision/metric_names.hpp"

#include <array>

#include "harness/job/values/quantity.hpp"
#include "harness/output/rows/figures.hpp"

namespace lockmark::gate {
namespace {

struct metric_spellings {
  std::string released;
  std::string option;
  std::string label;
};

std::string letters_of(std::string_view name) {
  std::string letters = config::folded(name);
  std::erase_if(letters, [](char c) { return c == ' ' || c == '-' || c == '_'; });
  return letters;
}

std::string respelled(std::string_view name, std::string metric_spellings::* form) {
  static const std::array pooled{metric_spellings{"pooled_p99", "pooled_p99", "pooled p99"},
                                 metric_spellings{"total_throughput", "total_tps", "total TPS"}};
  const std::string operation(name.substr(0, name.find('.') + 1));
  const std::string bare = letters_of(name.substr(operation.size()));
  for (const metric_spellings& one : pooled) {
    if (bare == letters_of(one.released) || bare == letters_of(one.option))
      return operation + one.*form;
  }
  const report::figure* const f = report::find_figure(bare);
  if (f == nullptr) return std::string(name);
  const metric_spellings found{std::string(f->gate.name.empty() ? f->name : f->gate.name),
                               std::string(f->name), report::metric_label(*f)};
  return operation + found.*form;
}

}  // namespace

std::string label_of(std::string_view metric) {
  return respelled(metric, &metric_spellings::label);
}

std::string option_name_of(std::string_view metric) {
  return respelled(metric, &metric_spellings::option);
}

std::string released_name(std::string_view given) {
  return respelled(given, &metric_spellings::released);
}

}  // namespace lockmark::gate
