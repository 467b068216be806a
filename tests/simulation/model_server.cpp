#include "tests/simulation/model_server.hpp"

#include <algorithm>

namespace lockmark::simulation {

using faults::link_mode;

model_server::model_server(scheduler& time, const json& settings, std::uint64_t seed,
                           std::uint64_t& served)
    : time_(time),
      rtt_(seconds_in(settings.at("rtt"))),
      service_(seconds_in(settings.at("service"))),
      coherency_(settings.value("coherency", 0.0)),
      cold_requests_(settings.value("cold_requests", 0.0)),
      served_(served),
      order_(settings.at("order")),
      quota_(settings.at("quota")),
      shards_(settings.value("shards", 1)),
      fails_over_without_gap_(settings.value("fails_over_without_gap", false)),
      permits_(settings.value("permits", 1)),
      prefers_readers_(settings.value("readers", "") == "first"),
      binds_connections_(settings.value("binds_connections", false)),
      session_timeout_(seconds_in(settings.value("session_timeout", 0.0))),
      client_cpu_time_(seconds_in(settings.value("client_cpu", 0.0))),
      nodes_(settings.value("nodes", 1)),
      routes_keys_(settings.value("routes_keys", false)),
      bad_node_(settings.value("bad_node", json())),
      work_(settings.value("work", json::array())),
      defect_(settings.at("defect")),
      defect_kind_(defect_.is_null() ? "" : defect_.at("kind")),
      random_(seed, 1),
      defect_random_(seed, 2) {}

call& model_server::send(call next) {
  call& c = calls_.emplace_back(std::move(next));
  participants_[c.client] = c.participant;
  const bool was_cut = links_[c.participant].was_cut || links_[everyone].was_cut;
  if (link_is(c, link_mode::cut) || is_down(c.node)) {
    time_.at(time_.now() + rtt_, [&c] { finish(c, refusal::unavailable); });
  } else if (was_cut && strikes("no_reconnect", c)) {
    const duration failing = std::chrono::milliseconds{50};
    time_.at(time_.now() + failing, [&c] { finish(c, doubt::connection_lost); });
  } else {
    travel(c, [this, &c] {
      busy_until_ = std::max(busy_until_, time_.now()) + service_time();
      time_.at(after_work(busy_until_), [this, &c] {
        --queued_;
        execute(c);
      });
    });
  }
  return c;
}

std::string model_server::address_of(std::uint32_t node) const {
  return nodes_ == 1 ? "" : "node" + std::to_string(node) + ".invalid:1";
}

bool model_server::is_down(std::uint32_t node) const {
  return window_ && bad_node_.contains("down") && bad_node_.at("node") == node;
}

// The bad node is always slow, or stalls once.
duration model_server::node_delay(const call& c) const {
  if (bad_node_.is_null() || bad_node_.at("node") != c.node || bad_node_.contains("down"))
    return {};
  if (bad_node_.contains("delay")) return seconds_in(bad_node_.at("delay"));
  const duration age = time_.now() - window_.value_or(time_.now());
  const duration end = seconds_in(bad_node_.at("end"));
  return age >= seconds_in(bad_node_.at("start")) && age < end ? end - age : duration{};
}

duration model_server::service_time() {
  constexpr double cold_penalty = 3;
  const double cold =
      cold_requests_ > 0 ? std::exp(-static_cast<double>(served_++) / cold_requests_) : 0;
  const double factor = (1 + (coherency_ * queued_++)) * (1 + (cold_penalty * cold));
  return std::chrono::duration_cast<duration>(factor * service_);
}

// Work with a period stalls the server. Other work is a step of every request.
time_point model_server::after_work(time_point at) {
  ++requests_;
  for (const json& work : work_) {
    const duration length = seconds_in(work.at("length"));
    if (work.at("delays") == false) continue;
    const duration done =
        work.contains("every") ? at.time_since_epoch() % seconds_in(work.at("every")) : duration{};
    at += std::max(duration{}, length - done);
  }
  return at;
}

server_counters model_server::counters() const {
  server_counters all{{"cpu_us.model", requests_}};  // its service time is a throttle
  for (const json& work : work_) {
    if (work.at("name").is_null()) continue;
    const bool stalls = work.contains("every");
    report_work(
        all, {.kind = stalls ? work_kind::other_clients : work_kind::log_sync,
              .effect = stalls ? work_effect::stalls_server : work_effect::delays_writes,
              .name = work.at("name"),
              .events = stalls ? static_cast<std::uint64_t>(time_.now().time_since_epoch() /
                                                            seconds_in(work.at("every")))
                               : requests_,
              .each_us = static_cast<std::uint64_t>(seconds_in(work.at("length")).count() / 1000)});
  }
  return all;
}

bool model_server::link_is(const call& c, link_mode mode) {
  return links_[c.participant].mode == mode ||
         (links_[everyone].mode == mode && c.asked.key % shards_ == 0);
}

void model_server::travel(call& c, std::function<void()> arrive) {
  const auto way = std::chrono::duration_cast<duration>(rtt_ * (0.45 + (random_.uniform01() / 10)));
  time_.at(time_.now() + way + node_delay(c) + links_[c.participant].delay + links_[everyone].delay,
           [this, &c, next = std::move(arrive)] { deliver(c, next); });
}

void model_server::deliver(call& c, std::function<void()> arrive) {
  if (c.is_disconnected) return;
  if (!link_is(c, link_mode::stall)) return arrive();
  stalled_.emplace_back(&c, std::move(arrive));
}

void model_server::reply(call& c, outcome<nothing> how) {
  travel(c, [&c, how] { finish(c, how); });
}

void model_server::finish(call& c, outcome<nothing> how) {
  if (!c.on_reply) return;
  c.reply = how;
  std::exchange(c.on_reply, {})();
}

void model_server::set_link(std::uint32_t participant, link_mode mode, duration delay) {
  link_state& link = links_[participant];
  link = {mode, delay, link.was_cut || mode == link_mode::cut};
  for (call& c : calls_) {
    if (!link_is(c, link_mode::cut)) continue;
    c.is_disconnected = true;
    time_.at(time_.now(), [&c] { finish(c, doubt::connection_lost); });
  }
  for (auto& [c, arrive] : std::exchange(stalled_, {})) deliver(*c, std::move(arrive));
  if (has_sessions() && mode == link_mode::cut)
    time_.at(time_.now() + session_timeout_, [this, participant] { end_sessions_of(participant); });
}

void model_server::end_sessions_of(std::uint32_t participant) {
  if (links_[participant].mode != link_mode::cut) return;
  const auto is_its = [&](std::uint32_t client) { return participants_[client] == participant; };
  for (auto& [key, lock] : locks_) {
    std::erase_if(lock.waiters, [&](const call* c) { return is_its(c->client); });
    std::erase_if(lock.sharers, [&](const auto& sharer) { return is_its(sharer.first); });
    lock.owner&& is_its(*lock.owner) ? free_key(key) : wake_waiters(key);
  }
}

void model_server::lose_data() {
  locks_.clear();
}

bool model_server::strikes(std::string_view kind, call& c) {
  if (kind != defect_kind_ || !window_) return false;
  const duration age = time_.now() - *window_;
  if (age < seconds_in(defect_.at("start")) || age >= seconds_in(defect_.at("end"))) return false;
  const json subject = defect_.at("scope") == "key" ? c.asked.key : c.client;
  if (defect_.at("scope") != "all" && std::ranges::count(defect_.at("victims"), subject) == 0) {
    return false;
  }
  if (defect_random_.uniform01() >= defect_.at("rate").get<double>()) return false;
  c.was_wronged = true;
  return true;
}

// A token bucket that holds a quarter of a second's worth.
bool model_server::exceeds_quota() {
  if (quota_ == 0) return false;
  const time_point now = time_.now();
  if (quota_used_until_ > now + std::chrono::milliseconds{250}) return true;
  quota_used_until_ = std::max(quota_used_until_, now) + duration{std::llround(1e9 / quota_)};
  return false;
}

void model_server::execute(call& c) {
  if (strikes("hang", c)) {
    return time_.at(window_.value_or(time_point{}) + seconds_in(defect_.at("end")),
                    [this, &c] { execute(c); });
  }
  if (c.what == operation::acquire) return acquire(c);
  lock_state& lock = locks_[c.asked.key];
  if (lock.sharers.contains(c.client)) {
    if (c.what == operation::renew) return share_with(c);
    lock.sharers.erase(c.client);
    reply(c, nothing{});
    return wake_waiters(c.asked.key);
  }
  if (lock.owner != c.client) return reply(c, refusal::not_owner);
  c.what == operation::renew ? lease_to(c) : release(c);
}

void model_server::acquire(call& c) {
  if (strikes("error", c)) return reply(c, doubt::connection_lost);
  if (strikes("unavailable", c)) return reply(c, refusal::unavailable);
  if (exceeds_quota()) {
    c.was_wronged = true;
    return reply(c, refusal::busy);
  }
  const bool polls = order_ == "poll";
  if (strikes("refuse", c)) {
    if (polls) return reply(c, refusal::busy);
    return time_.at(c.asked.deadline, [this, &c] { reply(c, refusal::deadline); });
  }
  lock_state& lock = locks_[c.asked.key];
  const bool may_pass = lock.waiters.empty() || !is_sharer(c) || prefers_readers_;
  if ((has_room_for(c) && may_pass) || strikes("two_holders", c)) return lease_to(c);
  c.was_wronged = c.was_wronged || lock.is_leaked;
  if (polls) return reply(c, refusal::busy);
  lock.waiters.push_back(&c);
  time_.at(c.asked.deadline, [this, &c] {
    if (std::erase(locks_[c.asked.key].waiters, &c) == 0) return;
    reply(c, refusal::deadline);
    wake_waiters(c.asked.key);
  });
}

void model_server::release(call& c) {
  lock_state& lock = locks_[c.asked.key];
  if (strikes("leak", c) || strikes("stuck", c)) {
    leak(c.asked.key);
    if (defect_kind_ == "stuck") lock.expires = time_point::max();
    return reply(c, nothing{});
  }
  strikes("lose", c) ? reply(c, refusal::not_owner) : reply(c, nothing{});
  free_key(c.asked.key);
}

bool model_server::has_room_for(const call& c) {
  const lock_state& lock = locks_[c.asked.key];
  return !lock.owner && (c.asked.shared || lock.sharers.size() < permits_);
}

void model_server::share_with(call& c) {
  const time_point expires = has_sessions() ? time_point::max() : time_.now() + c.asked.lease;
  locks_[c.asked.key].sharers[c.client] = expires;
  reply(c, nothing{});
  if (has_sessions()) return;
  time_.at(expires, [this, key = c.asked.key] {
    std::erase_if(locks_[key].sharers, [this](const auto& s) { return s.second <= time_.now(); });
    wake_waiters(key);
  });
}

void model_server::lease_to(call& c) {
  if (is_sharer(c)) return share_with(c);
  const std::uint32_t key = c.asked.key;
  lock_state& lock = locks_[key];
  lock.owner = c.client;
  c.token = ++grants_;
  if (has_sessions()) return reply(c, nothing{});
  lock.expires = time_.now() + c.asked.lease;
  if (defect_kind_ == "long_lease") {
    const time_point due = std::exchange(lock.expires, lock.expires + seconds_in(defect_.at("by")));
    time_.at(due, [this, key, expires = lock.expires] {
      if (locks_[key].owner && locks_[key].expires == expires) leak(key);
    });
  }
  time_.at(lock.expires, [this, key] {
    if (locks_[key].owner && locks_[key].expires <= time_.now()) free_key(key);
  });
  reply(c, nothing{});
}

void model_server::leak(std::uint32_t key) {
  locks_[key].is_leaked = true;
  for (call* waiter : locks_[key].waiters) waiter->was_wronged = true;
}

void model_server::free_key(std::uint32_t key) {
  lock_state& lock = locks_[key];
  lock.owner.reset();
  lock.is_leaked = false;
  wake_waiters(key);
}

void model_server::wake_waiters(std::uint32_t key) {
  lock_state& lock = locks_[key];
  if (lock.owner) return;
  // Like a ZooKeeper node, a place in a fair queue outlives its connection.
  if (order_ != "fifo")
    std::erase_if(lock.waiters, [](const call* c) { return c->is_disconnected; });
  while (!lock.waiters.empty() && !lock.owner) {
    call* next = lock.waiters.front();
    if (order_ == "lifo") next = lock.waiters.back();
    if (order_ == "random") next = lock.waiters[random_.below(lock.waiters.size())];
    const auto reader =
        std::ranges::find_if(lock.waiters, [](const call* c) { return c->asked.shared; });
    if (prefers_readers_ && reader != lock.waiters.end()) next = *reader;
    if (!has_room_for(*next)) return;
    std::erase(lock.waiters, next);
    lease_to(*next);
  }
}

// The columns are those of record.Call.
json model_server::record() const {
  constexpr std::array names{"acquire", "renew", "release"};
  const auto seconds = [this](time_point t) { return to_seconds(t - window_.value_or(t)); };
  json rows = json::array();
  for (const call& c : calls_) {
    const std::string_view ending = c.reply.done()      ? "done"
                                    : c.reply.refused() ? name_of(c.reply.why_refused())
                                                        : "doubt";
    rows.push_back({names.at(static_cast<std::size_t>(c.what)), c.client, c.asked.key,
                    seconds(c.sent), c.returned ? json(seconds(*c.returned)) : json(),
                    seconds(c.asked.deadline), c.asked.joins, ending, c.was_wronged});
  }
  return rows;
}

}  // namespace lockmark::simulation
