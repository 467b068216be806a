// The callers that a coordinator has turned away, and why.
#pragma once

#include <functional>
#include <mutex>
#include <string>
#include <vector>

namespace lockmark::agents {

// Thread-safe. Anyone who can reach the port can be refused, so the list has a fixed maximum size.
class refusals {
 public:
  explicit refusals(std::function<void(const std::string&)> tell) : tell_(std::move(tell)) {}

  // Reports the refusal unless it is a repetition. `name` is untrusted and may be empty.
  void add(const std::string& name, const std::string& host, const std::string& reason);
  // The latest few, for an error message.
  std::vector<std::string> summary() const;

 private:
  const std::function<void(const std::string&)> tell_;
  mutable std::mutex mutex_;
  std::vector<std::string> sentences_;
};

}  // namespace lockmark::agents
