#include "drivers/exec/driver.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <iterator>
#include <thread>

#include "drivers/backends.hpp"
#include "drivers/connection_string.hpp"
#include "drivers/exec/handshake_warnings.hpp"
#include "drivers/exec/library_options.hpp"
#include "drivers/exec/session.hpp"
#include "drivers/exec/tls_checks.hpp"
#include "harness/base/async/cleanup.hpp"
#include "harness/base/async/credentials.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/process/interrupts.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/session_override.hpp"
#include "harness/job/option_secrets.hpp"

namespace lockmark::exec {
namespace {

constexpr std::uint64_t max_listed_keys = 50'000'000;

class exec_driver final : public driver {
 public:
  exec_driver(const driver_setup& setup, recipe what);

  task<description> prepare(loop& l, time_point deadline) override;
  task<std::vector<finding>> preflight(loop&, demand load, time_point) override;
  task<void> wipe(loop& l, time_point deadline) override;
  task<std::unique_ptr<session>> open(loop& l, instance who, time_point deadline) override;
  task<server_counters> counters(loop&, time_point) override { co_return server_counters{}; }
  // A starting program, at worst a Java machine, keeps a core busy.
  std::uint32_t logins_at_once() const override {
    return std::clamp(std::thread::hardware_concurrency(), 1U, logins_in_all);
  }

 private:
  std::string name() const;
  task<config::target> with_current_passwords(loop& l, time_point deadline) const;
  std::vector<std::string> known_secrets(const config::target& server) const;
  std::unique_ptr<link> start(loop& l, const config::target& server,
                              const std::string& instance_id) const;
  task<answer> connect(std::unique_ptr<link>& client, loop& l, const config::target& server,
                       instance who, time_point deadline);
  task<answer> greet(link& client, loop& l, const config::target& server, instance who,
                     bool lists_keys, time_point deadline) const;
  task<std::string> check_transport(loop& l);
  task<std::optional<bool>> asks_for_tls(loop& l, connection_string::dialect backend) const;
  task<void> make_it_connect(link& client, loop& l, config::target server) const;
  task<void> request_wipe(link& client, std::uint64_t id, std::string line,
                          time_point deadline) const;
  task<void> wipe_with(std::unique_ptr<link>& client, loop& l, const config::target& server,
                       time_point deadline);
  std::string name_of(std::uint32_t key) const;
  void check(const answer& ready) const;

  driver_setup setup_;
  recipe what_;
  config::target server_;
  // False if prepare() failed, so that no client has reached a server, or if the adapter does not
  // wipe.
  bool needs_wipe_ = true;
  features declared_;                         // in the handshake of prepare()
  std::vector<std::string> warnings_;         // about that handshake
  std::atomic<bool> needs_key_list_ = false;  // the adapter is known to speak only version 1
};

config::target read_target(const std::string& url, const recipe& what) {
  const auto read = config::parse_target(url);
  if (!read) throw usage_error("{}: {}", what.lock, read.error().sentence);
  if (!std::ranges::contains(what.schemes, read->scheme)) {
    throw usage_error("{} does not support {} targets; the supported schemes are {}", what.lock,
                      read->scheme, joined(what.schemes));
  }
  return *read;
}

exec_driver::exec_driver(const driver_setup& setup, recipe what)
    : setup_(setup), what_(std::move(what)), server_(read_target(setup_.target, what_)) {}

std::string exec_driver::name() const {
  if (!what_.program.empty()) return what_.program;
  return fmt::format("{} on {}", what_.lock, server_.redacted());
}

task<config::target> exec_driver::with_current_passwords(loop& l, time_point deadline) const {
  config::target server = server_;
  server.password = co_await current_password(l, server_.password_from, server_.password, deadline);
  server.sentinel_password = co_await current_password(l, server_.sentinel_password_from,
                                                       server_.sentinel_password, deadline);
  co_return server;
}

std::vector<std::string> exec_driver::known_secrets(const config::target& server) const {
  std::vector<std::string> secrets = secrets_in(setup_.target, server);
  // A user's command may contain further secrets.
  secrets.append_range(echoes_of(what_.has_public_argv ? "" : joined(what_.argv, {}, " ")));
  for (const auto& [option, value] : setup_.options) {
    secrets.append_range(config::secrets_in_option(option, value));
  }
  return secrets;
}

std::unique_ptr<link> exec_driver::start(loop& l, const config::target& server,
                                         const std::string& instance_id) const {
  return std::make_unique<link>(l, what_.argv, name(), known_secrets(server), setup_.client_log,
                                instance_id);
}

// The same name as that of the backend's built-in locks.
std::string exec_driver::name_of(std::uint32_t key) const {
  const key_space& keys = setup_.run_names.keys;
  return backends::of<&backend::keys_are_paths>(server_.scheme) ? keys.path(key) : keys.name(key);
}

// A large key space is not listed unless the adapter turns out to need the list. That adapter is
// then started again.
task<answer> exec_driver::connect(std::unique_ptr<link>& client, loop& l,
                                  const config::target& server, instance who, time_point deadline) {
  const key_space& keys = setup_.run_names.keys;
  const duration within = deadline - l.now();
  if (keys.is_large() && !needs_key_list_) {
    answer ready = co_await greet(*client, l, server, who, false, deadline);
    if (ready.takes_names) co_return ready;
    if (keys.size() > max_listed_keys) {
      throw usage_error(
          "{}: an adapter for protocol version 1 needs a list of all keys, which is limited to {}; "
          "use fewer keys, or update the adapter to version 2 (see "
          "docs/reference/adapter-protocol.md)",
          name(), max_listed_keys);
    }
    needs_key_list_ = true;
    co_await client->end();
    client = start(l, server, who.id);
  }
  co_return co_await greet(*client, l, server, std::move(who), true, l.now() + within);
}

task<answer> exec_driver::greet(link& client, loop& l, const config::target& server, instance who,
                                bool lists_keys, time_point deadline) const {
  const key_space& keys = setup_.run_names.keys;
  std::vector<std::string> listed;
  const std::uint64_t count = lists_keys ? keys.size() : 1;
  for (std::uint32_t key = 0; key < count; ++key) listed.push_back(keys.name(key));
  const duration to_build = who.id == "prepare" ? what_.build_within : duration{};
  const bool is_cleanup = who.id == "wipe";
  const greeting g{
      .url = server.hosts.empty() ? setup_.target : connection_string::library_url(server),
      .server = server,
      .lock = what_.lock,
      .run = setup_.run_names.run,
      .keys = listed,
      .key_count = keys.size(),
      .prefix = key_prefix(server_.scheme, setup_.run_names.run, setup_.run_names.prefix),
      .options = setup_.options,
      .who = std::move(who),
      .within = deadline - l.now()};
  std::string hello = hello_line(g);
  const duration within = what_.hello_within + to_build;
  const start_options how{.is_interruptible = !is_cleanup, .advice = what_.slow_start_advice};
  answer ready = co_await client.greet(std::move(hello), within, how);
  check(ready);
  co_return ready;
}

features named_by(const answer& ready) {
  features said;
  for (const std::string& name : ready.features) said = said | feature_named(name);
  return said;
}

// A secret such as "lease" must not change the features that the checks rely on.
std::string features_text(const answer& ready, const link& client) {
  std::vector<std::string> names;
  for (const std::string& name : ready.features) {
    const bool is_known = !feature_named(name).empty() || name == "watchdog" || name == "cancel" ||
                          name == "validity" || name == "no timeout";
    names.push_back(is_known ? name : client.without_secrets(name));
  }
  return names.empty() ? "none" : fmt::format("{}", fmt::join(names, ", "));
}

// The features that a client announces must include all that the lock's row promises.
void exec_driver::check(const answer& ready) const {
  if (ready.features.empty()) return;
  const features missing = what_.has.without(named_by(ready));
  if (missing.empty()) return;
  throw usage_error("{}: the job needs features that the adapter does not declare: {}", name(),
                    to_string(missing));
}

// Many libraries connect only at their first call. The adapter is expected to fail.
task<void> exec_driver::make_it_connect(link& client, loop& l, config::target server) const {
  constexpr duration within = std::chrono::seconds{5};
  instance only_client{.id = "prepare", .clients = 1};
  try {
    const answer ready =
        co_await greet(client, l, server, std::move(only_client), false, l.now() + within);
    const request one{.lease = within};
    const std::string key = ready.takes_names ? name_of(0) : "";
    std::string line = call_line(operation::acquire, 1, one, duration{}, within, key);
    const auto said = co_await client.ask(1, std::move(line), l.now() + within);
    if (!said || !said->ending->done()) co_return;
    line = call_line(operation::release, 2, one, within, within, key);  // it has its own address
    co_await client.ask(2, std::move(line), l.now() + within);
  } catch (const interrupted_error&) {
    throw;
  } catch (const std::runtime_error&) {
    co_return;  // its next start, with the real server, reports any other cause
  }
}

// Empty if the adapter does not connect to the address that it is given.
task<std::optional<bool>> exec_driver::asks_for_tls(loop& l,
                                                    connection_string::dialect backend) const {
  link client(l, what_.argv, name(), known_secrets(server_));
  const decoy_client adapter{
      .connect = [&](config::target decoy) { return make_it_connect(client, l, std::move(decoy)); },
      .stop = [&client] { client.fail("has shown its transport"); }};
  const auto end = [&client] { return client.end(); };
  co_return co_await with_cleanup(asks_decoy_for_tls(l, backend, server_, adapter), end);
}

// Returns the value of session_fact::transport, or nothing if the target does not settle it.
task<std::string> exec_driver::check_transport(loop& l) {
  const config::tls_access& tls = server_.tls;
  const auto backend = backends::of<&backend::dialect>(server_.scheme);
  const bool negotiates = config::find_scheme(server_.scheme)->negotiates_tls;
  const bool is_turned_off = negotiates && tls.explicit_mode && !tls.on && !tls.preferred;
  if (backend == nullptr || (!tls.on && !is_turned_off)) co_return "";
  std::optional<bool> asks = tls.on;
  const bool is_users_adapter = !what_.may_have.empty();
  if (is_users_adapter && !server_.hosts.front().is_unix_socket()) {
    asks = co_await asks_for_tls(l, backend());
  }
  if (!asks && !negotiates) co_return "";  // the server's port accepts only TLS
  if (!asks) {
    warnings_.emplace_back(
        "the adapter did not connect to the address that lockmark gave it, so lockmark cannot tell "
        "whether it uses TLS");
    co_return "unknown";
  }
  if (tls.on && !*asks) {
    throw usage_error(
        "{}: the target uses TLS, but the adapter connects in plain text; pass setup.tls and "
        "setup.tls_verify to its library{}",
        name(), negotiates ? ", or use sslmode=disable in the target" : "");
  }
  if (!*asks) co_return session_fact::plain_text;
  co_return tls.on ? session_fact::with_tls : "TLS if the server offers it";
}

task<description> exec_driver::prepare(loop& l, time_point deadline) {
  const time_point began = l.now();
  needs_wipe_ = false;  // nothing exists yet, and a refused server must not get the cleanup's login
  warnings_ = co_await check_certificate_names(l, server_);
  const std::string transport = co_await check_transport(l);
  deadline += l.now() - began;
  const config::target server = co_await with_current_passwords(l, deadline);
  auto client = start(l, server, "prepare");
  std::exception_ptr failure;
  description about;
  try {
    instance nobody{.id = "prepare", .clients = 0};
    const answer ready = co_await connect(client, l, server, std::move(nobody), deadline);
    about = ready.about;
    for (auto& [key, text] : about) text = client->without_secrets(text);
    about.emplace_back("client.version", title_without_secrets(ready.text, known_secrets(server)));
    if (what_.shows_label && !ready.label.empty()) {
      about.emplace_back("client.label",
                         quoted_line(title_without_secrets(ready.label, known_secrets(server))));
    }
    declared_ = named_by(ready);
    needs_wipe_ = ready.wipes;
    // On an unknown server, nothing is assumed about an adapter that declares no features.
    if (!ready.features.empty() || server_.scheme == "tcp") {
      about.emplace_back("client.features", features_text(ready, *client));
    }
    // These must come from the validated fields, not from the adapter's free-form "about".
    std::erase_if(about, [](const auto& fact) {
      return fact.first == "client.protocol" || fact.first == "client.fixed_lease_ms" ||
             fact.first == session_fact::transport;
    });
    if (!transport.empty()) about.emplace_back(session_fact::transport, transport);
    about.emplace_back("client.protocol", fmt::to_string(ready.protocol));
    if (ready.fixed_lease) {
      about.emplace_back("client.fixed_lease_ms", fmt::to_string(ready.fixed_lease->count()));
    }
    if (!what_.may_have.empty()) {
      warnings_.append_range(handshake_warnings(ready, setup_.options, what_.argv));
    }
  } catch (const no_server& e) {
    const bool is_unverified = !transport.empty() && server_.tls.on && !server_.tls.verify;
    const char* const hint = "; the target uses TLS without verification (setup.tls_verify)";
    failure = is_unverified ? std::make_exception_ptr(no_server(std::string(e.what()) + hint))
                            : std::current_exception();
    needs_wipe_ = false;
  } catch (...) {
    failure = std::current_exception();
    needs_wipe_ = false;
  }
  co_await client->end();
  if (failure) std::rethrow_exception(failure);
  co_return about;
}

task<std::vector<finding>> exec_driver::preflight(loop&, demand load, time_point) {
  const features missing = load.needs.without(declared_);
  std::vector<finding> found;
  for (const std::string& text : warnings_) {
    found.push_back({false, fmt::format("{}: {}", name(), text)});
  }
  if (const auto warning = retries_cut_short(what_.lock, setup_.options, load.wait)) {
    found.push_back({false, *warning});
  }
  if (!what_.may_have.empty() && !missing.empty()) {
    found.push_back(
        {true, fmt::format("{}: the job needs features that the adapter does not declare: {}",
                           name(), to_string(missing))});
  }
  co_return found;
}

task<void> exec_driver::request_wipe(link& client, std::uint64_t id, std::string line,
                                     time_point deadline) const {
  const auto said = co_await client.ask(id, std::move(line), deadline);
  if (said && said->ending->done()) co_return;
  if (client.dead()) throw no_server(client.sentence());
  throw no_server(client.sentence("could not remove the run's data from the server"));
}

task<void> exec_driver::wipe_with(std::unique_ptr<link>& client, loop& l,
                                  const config::target& server, time_point deadline) {
  instance nobody{.id = "wipe", .clients = 0};
  const answer ready = co_await connect(client, l, server, std::move(nobody), deadline);
  const time_point until = std::max(deadline, l.now() + std::chrono::seconds{1});
  if (!ready.takes_names) {
    std::string line = call_line(operation::wipe, 1, request{}, until - l.now(), duration{});
    co_await request_wipe(*client, 1, std::move(line), until);
  }
  std::uint64_t cursor = 0;
  for (std::uint64_t id = 1; ready.takes_names; ++id) {
    constexpr std::size_t batch = 1000;
    std::vector<std::string> names;
    for (const std::uint32_t key : setup_.run_names.keys.next_to_clean(cursor, batch))
      names.push_back(name_of(key));
    if (names.empty() && id > 1) break;
    std::string line = wipe_line(id, names, until - l.now());
    co_await request_wipe(*client, id, std::move(line), until);
  }
}

task<void> exec_driver::wipe(loop& l, time_point deadline) {
  if (!needs_wipe_) co_return;
  const config::target server = co_await with_current_passwords(l, deadline);
  auto client = start(l, server, "wipe");
  const auto end = [&client] { return client->end(); };
  co_await with_cleanup(wipe_with(client, l, server, deadline), end);
}

task<std::unique_ptr<session>> exec_driver::open(loop& l, instance who, time_point deadline) {
  const time_point by = std::min(deadline, l.now() + who.login_within);  // one program, one login
  const config::target server = co_await with_current_passwords(l, deadline);
  auto client = start(l, server, who.id);
  const auto end = [&client] { return client->end(); };
  const answer ready = co_await with_cleanup_on_error(connect(client, l, server, who, by), end);
  key_namer namer;
  if (ready.takes_names) namer = [this](std::uint32_t key) { return name_of(key); };
  const bool runs_cycles = ready.protocol >= protocol_with_cycles;
  const bool renews =
      !what_.may_have.has(feature::renewable) || named_by(ready).has(feature::renewable);
  co_return std::make_unique<exec_session>(l, std::move(client), renews, who,
                                           setup_.run_names.keys.size(), std::move(namer),
                                           runs_cycles);
}

}  // namespace

std::unique_ptr<driver> make_driver(const driver_setup& setup, recipe what) {
  return std::make_unique<exec_driver>(setup, std::move(what));
}

}  // namespace lockmark::exec
