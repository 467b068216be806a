#include "studies/audit/stage/bench.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <stdexcept>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/job/target/proxied.hpp"
#include "studies/audit/model/checker.hpp"

namespace lockmark::audit {
namespace {

constexpr std::uint64_t large_key_count = 100'000'000;

// Whether a keepalive of this process renews a hold. Otherwise it is the heartbeat of a session,
// or it would change the numbers of another call's requests by chance.
bool is_renewing(const subject& s, const actor& in) {
  return in.renewals_in_progress > 0 || (s.renews_itself && in.calls_in_progress == 0);
}

// The URL's hosts come first, in their order.
std::vector<host_port> servers_of(const subject& s) {
  const config::target target = config::parse_target(s.target).value();
  std::vector<host_port> all = target.hosts;
  for (const auto& [announced, reached] : target.nat) all.push_back(reached);
  for (const std::string& name : s.hidden_servers) {
    const auto colon = name.rfind(':');
    const auto port = static_cast<std::uint16_t>(std::stoul(name.substr(colon + 1)));
    all.push_back(target.reached_at({name.substr(0, colon), port}));
  }
  return distinct(all);
}

}  // namespace

bench::bench(loop& l, subject s, std::uint32_t keys, std::uint32_t lanes)
    : loop_(l),
      about_(std::move(s)),
      keys_(keys),
      lanes_(lanes),
      background_(l),
      may_open_(l),
      has_free_lane_(l) {
  for (const auto& [name, value] : about_.options) {
    if (options_of(about_.kind, about_.options).contains(name)) continue;
    throw std::logic_error(fmt::format("{} has no option {}", about_.kind.name, name));
  }
  names_ = {about_.new_run_id(),
            key_space::numbered(about_.large_key_space ? large_key_count : keys), about_.prefix};
  for (std::uint32_t key = 0; key < keys; ++key) names_.keys.dirty().add(key);
  direct_ = make_driver(about_.kind, about_.target);
  if (about_.has_writer()) other_half_ = make_driver(about_.writer, about_.target);
  if (about_.has_reader()) other_half_ = make_driver(about_.reader, about_.target);
}

task<void> bench::prepare() {
  server_ = co_await direct_->prepare(loop_, loop_.now() + patience);
  if (other_half_) co_await other_half_->prepare(loop_, loop_.now() + patience);
  if (!about_.is_external) co_return;
  adopt_handshake(about_, server_);
  const std::vector<finding> found = co_await direct_->preflight(loop_, {}, loop_.now() + patience);
  for (const finding& f : found) {
    if (f.fatal) throw usage_error(f.sentence);
    if (!f.unchecked) remark(f.sentence);
  }
}

task<std::vector<std::string>> bench::wipe() {
  co_await direct_->wipe(loop_, loop_.now() + 4 * patience);
  if (other_half_) co_await other_half_->wipe(loop_, loop_.now() + 4 * patience);
  if (!about_.leftovers) co_return std::vector<std::string>{};
  co_return about_.leftovers(about_.target, names_);
}

task<void> bench::enter_lane() {
  while (enforces_lanes_ && busy_lanes_ >= lanes_) {
    co_await has_free_lane_.wait_until(time_point::max());
  }
  ++busy_lanes_;
}

void bench::leave_lane() {
  --busy_lanes_;
  has_free_lane_.wake_one();
}

std::uint32_t bench::next_keys(std::uint32_t count) {
  if (next_key_ + count > keys_) next_key_ = 0;
  return std::exchange(next_key_, next_key_ + count);
}

void bench::note_crash(const std::string& error) {
  if (!about_.has_worked) return abort(error);
  about_.has_crashed = true;
  stray_errors.try_emplace(fault_free_crash, fault_free_crash);
}

void bench::remark(const std::string& text) {
  if (std::ranges::count(remarks_, text) == 0) remarks_.push_back(text);
}

driver& bench::direct(const lock_kind& kind) {
  return &kind == &about_.kind || !other_half_ ? *direct_ : *other_half_;
}

std::unique_ptr<driver> bench::make_driver(const lock_kind& kind, const std::string& url) const {
  return kind.make({url, names_, options_of(kind, about_.options), about_.client_log});
}

std::unique_ptr<message_proxy> bench::make_proxy() const {
  return std::make_unique<message_proxy>(loop_, servers_of(about_), about_.framing);
}

std::string bench::url_through(const message_proxy& proxy) const {
  std::string url = faults::url_by(about_.target, proxy.addresses());
  const config::target target = config::parse_target(url).value();
  // An adapter that reads only the URL learns the server's name from this parameter.
  const bool needs_name = about_.kind.name.starts_with("exec/") && target.tls.on &&
                          target.tls.verify && target.tls.server_name.empty();
  if (!needs_name || config::proxied_servers(target).empty()) return url;
  return url + "&server-name=" + config::certificate_name(target, target.hosts.front());
}

bool bench::is_worn(const actor& which) const {
  return limits_reuse_ && which.loans >= (which.profile.is_shared ? lanes_ : 2);
}

borrowed_client bench::find_idle(const session_profile& profile,
                                 const std::vector<const actor*>& avoid) {
  for (const auto& candidate : pool_) {
    if (candidate->profile != profile || candidate->is_spoiled || is_worn(*candidate)) continue;
    const auto free = std::ranges::find(candidate->taken, false);
    if (free == candidate->taken.end() || std::ranges::count(avoid, candidate.get()) > 0) continue;
    *free = true;
    ++candidate->loans;
    return {candidate, static_cast<std::uint32_t>(free - candidate->taken.begin())};
  }
  return {};
}

task<borrowed_client> bench::borrow(session_profile profile, std::uint32_t clients,
                                    std::vector<const actor*> avoid) {
  // A shared process that is starting will have room for this party, too.
  while (true) {
    if (is_stopping()) throw no_server("the audit was stopped");
    borrowed_client idle = find_idle(profile, avoid);
    if (idle.in) co_return idle;
    const bool must_wait = profile.is_shared && is_opening_shared_;
    // Many cases wait for a shared process, so it does not queue behind the others.
    if (!must_wait && (profile.is_shared || opening_ < direct_->logins_at_once())) break;
    co_await may_open_.wait_until(time_point::max());
  }
  const auto unused = std::ranges::find_if(
      pool_, [](const auto& other) { return !other->profile.is_shared && !other->taken.front(); });
  const auto is_exclusive = [](const auto& other) { return !other->profile.is_shared; };
  const std::uint32_t enough = about_.is_serial ? 4 * lanes_ : lanes_ * 3 / 2;
  if (unused != pool_.end() && std::ranges::count_if(pool_, is_exclusive) >= enough)
    retire(*unused);

  ++opening_;
  is_opening_shared_ = is_opening_shared_ || profile.is_shared;
  std::shared_ptr<actor> opened;
  std::exception_ptr failure;
  try {
    opened = co_await open(profile, clients);
  } catch (...) {
    failure = std::current_exception();
  }
  --opening_;
  is_opening_shared_ = is_opening_shared_ && !profile.is_shared;
  may_open_.wake_all();
  if (failure) std::rethrow_exception(failure);
  opened->taken.front() = true;
  pool_.push_back(opened);
  borrowed_client first{opened, 0};
  co_return first;
}

task<std::shared_ptr<actor>> bench::open(session_profile profile, std::uint32_t clients) {
  if (about_.is_external && !about_.is_serial)
    clients = (profile.is_large ? clients_per_large_session : clients_per_session) +
              (profile.is_shared ? lanes_ : 0);
  auto made = std::make_shared<actor>();
  made->profile = profile;
  made->taken.resize(profile.is_shared ? clients : 1);
  if (!about_.in_process) {
    made->proxy = make_proxy();
    made->proxy->on_message = [in = made.get()](std::uint64_t connection, const wire_message& m) {
      for (const auto& [client, observe] : in->observers) observe(connection, m);
    };
    made->proxy->annotate = [this, in = made.get()](wire_message& m) {
      if (m.name == keepalive_name && !is_renewing(about_, *in)) m.role = wire_role::background;
      const std::optional<std::uint32_t> key = hashes_.key_in(m, in->acquiring);
      if (!key) return;
      m.hashed_key = names_.keys.name(*key);
      m.text += fmt::format(" (for {})", m.hashed_key);
    };
    made->through_proxy = make_driver(*profile.kind, url_through(*made->proxy));
  }
  instance who;
  who.number = opened_++;
  who.id = fmt::format("{}i{}", names_.run, who.number);
  who.clients = std::max(clients, about_.min_clients);
  who.session_timeout = profile.session_timeout;
  who.lease = profile.lease;
  who.connections = about_.connections;
  driver& opener = made->through_proxy ? *made->through_proxy : direct(*profile.kind);
  const time_point began = loop_.now();
  made->open = co_await opener.open(loop_, std::move(who), loop_.now() + patience);
  fastest_start_ = std::min(fastest_start_, loop_.now() - began);
  if (about_.is_external) made->external = dynamic_cast<external_session*>(made->open.get());
  if (made->external == nullptr) co_return made;
  made->external->wait_for_late_replies();
  const auto tell = [in = made.get()](std::optional<std::uint32_t> client, std::uint32_t key) {
    for (const auto& [first, observe] : in->loss_observers) observe(client, key);
  };
  made->external->on_lost = tell;
  made->external->on_session_lost = [tell] { tell(std::nullopt, 0); };
  co_return made;
}

task<void> bench::give_back(borrowed_client used, bool is_reusable) {
  actor& in = *used.in;
  in.observers.erase(used.client);
  in.loss_observers.erase(used.client);
  if (!in.profile.is_shared) in.observers.clear();
  if (in.external == nullptr) {
    std::erase(pool_, used.in);
    co_await close(used.in);
  } else if (is_reusable && !in.is_spoiled) {
    in.taken.at(used.client) = false;
    if (is_worn(in) && std::ranges::count(in.taken, true) == 0) retire(used.in);
  } else if (!in.profile.is_shared) {
    retire(used.in);
  }
}

void bench::retire(std::shared_ptr<actor> which) {
  std::erase(pool_, which);
  background_.spawn(close(std::move(which)));
}

task<void> bench::close(std::shared_ptr<actor> which) {
  if (which->external != nullptr && (which->calls_in_progress > 0 || which->is_spoiled)) {
    which->external->send_signal(SIGKILL);
  }
  which->is_spoiled = true;
  // A built-in driver ends every call by its deadline.
  while (which->calls_in_progress > 0) co_await loop_.sleep_for(std::chrono::milliseconds{10});
  const std::unique_ptr<session> closing = std::move(which->open);
  which->external = nullptr;
  if (!closing) co_return;
  try {
    co_await closing->close();
    if (which->through_proxy) {
      which->proxy->set(proxy_mode::pass);
      co_await which->through_proxy->tidy(loop_, loop_.now() + about_.tolerance);
    }
  } catch (const no_server&) {
    co_return;  // the client was killed, or the case has already reported its failure
  }
}

task<void> bench::close_sessions() {
  while (!pool_.empty()) retire(pool_.back());
  co_await background_.join();
}

}  // namespace lockmark::audit
