#include "harness/measure/check/history.hpp"

#include "harness/measure/check/event_ring.hpp"

namespace lockmark::check {
namespace {

// The reader usually collects two or three batches at a time.
constexpr std::size_t most_spare_batches = 4;

}  // namespace

void journal::pass_on(const event& e) {
  outlet_->push(e);
}

void journal::publish(std::int64_t complete_until_ns) {
  if (outlet_ != nullptr) return outlet_->promise(complete_until_ns);
  const std::size_t count = noted_.size();
  unread_.fetch_add(count, std::memory_order_relaxed);
  {
    const std::scoped_lock guard(mutex_);
    complete_until_ns_ = complete_until_ns;
    if (count == 0) return;
    published_.push_back(std::exchange(noted_, {}));
    if (!spare_.empty()) {
      noted_ = std::move(spare_.back());
      spare_.pop_back();
    }
  }
  if (noted_.capacity() < count) noted_.reserve(count + (count / 4));
}

std::size_t journal::unread() const {
  if (outlet_ != nullptr) return outlet_->unread();
  return unread_.load(std::memory_order_relaxed) + noted_.size();
}

std::int64_t journal::take(std::deque<std::vector<event>>& to) {
  const std::scoped_lock guard(mutex_);
  for (std::vector<event>& batch : published_) to.push_back(std::move(batch));
  published_.clear();
  return complete_until_ns_;
}

void journal::give_back(std::vector<event> batch) {
  unread_.fetch_sub(batch.size(), std::memory_order_relaxed);
  // The memory of an earlier burst is freed.
  if (batch.size() < batch.capacity() / 4) return;
  batch.clear();
  const std::scoped_lock guard(mutex_);
  if (spare_.size() < most_spare_batches) spare_.push_back(std::move(batch));
}

std::int64_t journal::collect(std::vector<event>& to) {
  std::deque<std::vector<event>> batches;
  const std::int64_t complete_until_ns = take(batches);
  for (std::vector<event>& batch : batches) {
    to.insert(to.end(), batch.begin(), batch.end());
    give_back(std::move(batch));
  }
  return complete_until_ns;
}

}  // namespace lockmark::check
