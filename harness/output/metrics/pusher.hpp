// Pushes the metrics on show to a Pushgateway, once a second, on a separate thread, so that nothing
// else waits for the gateway; and once more at the end, to stay there.
//
// Uses libcurl, because the Gateway of prometheus-cpp 1.0 waits without limit for a silent one.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "harness/output/metrics/address.hpp"
#include "harness/output/metrics/published.hpp"

namespace lockmark::metrics {

// Takes one sentence for the user, on any thread.
using sentence_sink = std::function<void(const std::string& sentence)>;

class pusher {
 public:
  // Reports once that a gateway refuses the metrics, and once that it takes them again.
  // `results` form a separate group for each `command`, so that the next command does not erase
  // them before Prometheus has scraped the gateway.
  pusher(gateway to, const std::string& command, std::shared_ptr<const published> shown,
         std::shared_ptr<const published> results, sentence_sink say);
  // Pushes a last time; takes at most four seconds if the gateway is silent.
  ~pusher();
  pusher(const pusher&) = delete;
  pusher& operator=(const pusher&) = delete;

 private:
  void work();
  void push_shown(bool is_last);
  void tell(const std::string& failure);

  gateway to_;
  std::string url_;  // of our group
  std::string results_url_;
  std::shared_ptr<const published> shown_;
  std::shared_ptr<const published> results_;
  std::shared_ptr<const families> pushed_results_;
  sentence_sink say_;
  bool failing_ = false;

  std::mutex mutex_;
  std::condition_variable wake_;
  bool closing_ = false;
  std::thread thread_;
};

}  // namespace lockmark::metrics
