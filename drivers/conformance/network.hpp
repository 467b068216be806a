// A target's servers behind proxies, and the URL that leads to them.
#pragma once

#include <string>

#include "drivers/conformance/proxy.hpp"
#include "harness/faults/proxy/detour.hpp"

namespace lockmark::conformance {

class shaky_network {
 public:
  explicit shaky_network(const std::string& url)
      : hosts_(config::parse_target(url)->hosts), proxies_(hosts_) {
    faults::detours ways;
    for (std::size_t n = 0; n < hosts_.size(); ++n) ways[hosts_[n]] = proxies_.address(n);
    url_ = faults::url_by(url, ways);
  }

  void set(proxy_mode m) { proxies_.set(m); }
  const std::string& url() const { return url_; }

 private:
  std::vector<config::host_port> hosts_;
  proxies proxies_;
  std::string url_;
};

}  // namespace lockmark::conformance
