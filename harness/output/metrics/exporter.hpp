// Shows runs in progress to Prometheus: by an endpoint that is scraped, by pushing to a
// Pushgateway, or both. Measures nothing.
//
// begin() -> known() -> update() once a second -> end() or forget(), for one run after the other,
// on one thread. None of them waits for a scraper or a gateway.
#pragma once

#include <prometheus/exposer.h>

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "harness/base/time/clock.hpp"
#include "harness/output/metrics/pusher.hpp"
#include "harness/output/metrics/recent_percentiles.hpp"

namespace lockmark::metrics {

struct options {
  std::string listen;    // --metrics, as parse_listen reads it; empty: no endpoint
  std::string push_url;  // --push, as parse_gateway reads it; empty: nothing is pushed
  duration linger{};     // how long the endpoint waits for a last scrape
  std::string listen_option = "--metrics";  // its name in error messages
  std::string command = "run";              // names the group of the results on a Pushgateway
};

class exporter {
 public:
  // The endpoint replies from now on. Throws usage_error.
  exporter(const options& o, sentence_sink say);
  // Closes the endpoint, and pushes a last time.
  ~exporter();
  exporter(const exporter&) = delete;
  exporter& operator=(const exporter&) = delete;

  // "http://127.0.0.1:9464/metrics", with the port in use; empty without an endpoint.
  const std::string& url() const { return url_; }

  // A run is about to begin, or its window has just begun. Replaces the series of the last run.
  void begin(const run::result& known);
  void update(const run::live_view& v);
  // The run is over, with these final figures.
  void end(const run::result& r);
  // The run ended without a result.
  void forget();

  // Replaces the results of the command, which are exported beside the current run.
  void show_results(families results);

  // There is an endpoint, and nothing has ever scraped it.
  bool is_unscraped() const;
  // Waits until the final figures have been scraped, for a limited time or until an interrupt. Does
  // not wait if nothing has scraped so far.
  void linger(const std::atomic<int>& interrupts) const;

 private:
  void listen(const std::string& where, const std::string& option);

  duration linger_;
  sentence_sink say_;
  std::string url_;
  std::shared_ptr<published> published_ = std::make_shared<published>();
  std::shared_ptr<published> results_ = std::make_shared<published>();
  std::optional<prometheus::Exposer> endpoint_;
  recent_percentiles recent_;
  std::optional<pusher> pusher_;
};

}  // namespace lockmark::metrics
