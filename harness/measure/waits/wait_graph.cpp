#include "harness/measure/waits/wait_graph.hpp"

#include <utility>

#include "harness/api/outcome.hpp"

namespace lockmark::waits {
namespace {

// A cycle that ends with a grant was real only if it lasted until something expired.
constexpr std::int64_t least_wait_for_expiry_ns = 100'000'000;
// Bounds the recursion. A longer cycle is not found.
constexpr std::size_t longest_cycle = 256;

}  // namespace

void wait_graph::see(const check::event& e) {
  using enum check::event_kind;
  client_state& c = clients_[e.client];
  if (e.kind == began) {
    c = {.waits = true, .shared = e.shared, .key = e.key, .suspected = {}};
    if (e.step > 1 && permits_ > 0) search_from(e);
  } else if (e.kind == granted) {
    end_wait(e, least_wait_for_expiry_ns);
    holders_[e.key].push_back({e.client, e.shared});
  } else if (e.kind == refused && static_cast<refusal>(e.token) == refusal::deadlock) {
    end_wait(e, 0);
  } else if (e.kind == ended) {
    // An external client reports the server's abort as an error.
    const bool was_refused = static_cast<check::answer>(e.token) == check::answer::refused;
    end_wait(e, was_refused ? least_wait_ns_ : 0);
  } else if (e.kind == released || e.kind == died) {
    std::erase_if(holders_[e.key], [&](const holder& h) { return h.client == e.client; });
  }
}

void wait_graph::search_from(const check::event& began) {
  std::vector<std::uint32_t>& path = path_;
  path.clear();
  ++searches_;
  if (!leads_to(began.client, began.client, path)) return;
  ++searches_;
  if (permits_ > 1 && has_way_out(began.client)) return;

  const auto suspected = std::make_shared<suspected_cycle>();
  suspected->cycle.at_ns = began.at_ns;
  std::uint32_t held = clients_[path.back()].key;
  for (const std::uint32_t client : path) {
    client_state& c = clients_[client];
    suspected->cycle.members.push_back({client, std::exchange(held, c.key), c.key});
    c.suspected = suspected;
  }
}

// If so, `path` ends with the clients from `client` to the one that waits for `start`.
bool wait_graph::leads_to(std::uint32_t client, std::uint32_t start,
                          std::vector<std::uint32_t>& path) {
  client_state& c = clients_[client];
  if (!c.waits || std::exchange(c.visited_in, searches_) == searches_) return false;
  const auto* const holders = holders_.find(c.key);
  if (holders == nullptr || path.size() == longest_cycle) return false;
  path.push_back(client);
  for (const holder& h : *holders) {
    if (h.shared && c.shared) continue;
    if (h.client == start || leads_to(h.client, start, path)) return true;
  }
  path.pop_back();
  return false;
}

// Whether the client depends on a semaphore with a free permit, or on a holder that can go on.
bool wait_graph::has_way_out(std::uint32_t client) {
  for (std::vector<std::uint32_t> left{client}; !left.empty();) {
    client_state& c = clients_[left.back()];
    left.pop_back();
    if (std::exchange(c.visited_in, searches_) == searches_) continue;
    const auto* const holders = holders_.find(c.key);
    if (!c.waits || holders == nullptr || holders->size() < permits_) return true;
    for (const holder& h : *holders) left.push_back(h.client);
  }
  return false;
}

// Counts the client's cycle if it has lasted for `least_ns`. Otherwise the cycle is over, and only
// an abort that is reported later can still prove it.
void wait_graph::end_wait(const check::event& e, std::int64_t least_ns) {
  client_state& c = clients_[e.client];
  c.waits = false;
  const std::shared_ptr<suspected_cycle> suspected = std::exchange(c.suspected, nullptr);
  if (!suspected || suspected->is_counted || e.cut) return;
  const bool has_lasted = !suspected->is_over && e.at_ns - suspected->cycle.at_ns >= least_ns;
  suspected->is_over = true;
  if (!has_lasted && least_ns > 0) return;
  suspected->is_counted = true;
  if (found_.cycles++ == 0 || suspected->cycle.members.size() < found_.shortest.members.size()) {
    found_.shortest = suspected->cycle;
  }
}

}  // namespace lockmark::waits
