#include "harness/engine/agents/refusals.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace lockmark::agents {
namespace {

constexpr std::size_t max_refusals = 1'000;
constexpr std::size_t max_in_summary = 3;
constexpr std::size_t max_name_bytes = 80;

std::string printable_name(const std::string& name) {
  std::string shown = name.substr(0, max_name_bytes);
  std::ranges::replace_if(shown, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  return shown;
}

}  // namespace

void refusals::add(const std::string& name, const std::string& host, const std::string& reason) {
  const std::string caller = name.empty() ? "a caller" : "agent " + printable_name(name);
  const std::string sentence = fmt::format("{} at {} was refused: {}", caller, host, reason);
  const std::scoped_lock guard(mutex_);
  if (sentences_.size() >= max_refusals || std::ranges::count(sentences_, sentence) > 0) return;
  sentences_.push_back(sentence);
  tell_(sentence);
}

std::vector<std::string> refusals::summary() const {
  const std::scoped_lock guard(mutex_);
  if (sentences_.size() <= max_in_summary) return sentences_;
  std::vector<std::string> latest(sentences_.end() - max_in_summary, sentences_.end());
  latest.push_back(fmt::format("{} refusals in all", sentences_.size()));
  return latest;
}

}  // namespace lockmark::agents
