#include "program/runner/watching.hpp"

#include <fmt/core.h>

#include <cstdio>

#include "harness/config/quantity.hpp"
#include "program/console/terminal.hpp"
#include "program/runner/execute.hpp"

namespace lockmark::cli {
namespace {

// In one write: it may come from another thread, in the middle of a progress bar.
void say(const std::string& sentence) {
  fmt::print(stderr, "{}lockmark: {}\n", screen_of(stderr).in_place ? "\r\033[K" : "", sentence);
}

}  // namespace

std::unique_ptr<metrics::exporter> start_watching(const watching& w) {
  const auto linger = config::parse_duration(w.linger);
  if (!linger) {
    throw usage_error("--metrics-linger: {}", linger.error().sentence);
  }
  if (w.metrics.empty() && w.push.empty()) return nullptr;
  auto exporter =
      std::make_unique<metrics::exporter>(metrics::options{w.metrics, w.push, *linger}, say);
  if (!exporter->url().empty()) say(fmt::format("metrics at {}", exporter->url()));
  return exporter;
}

void end_watching(const metrics::exporter* exporter) {
  if (exporter == nullptr) return;
  std::fflush(stdout);
  exporter->linger(interrupts());
}

}  // namespace lockmark::cli
