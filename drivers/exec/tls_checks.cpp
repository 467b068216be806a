#include "drivers/exec/tls_checks.hpp"

#include <fmt/format.h>
#include <sys/socket.h>

#include <array>
#include <asio/ip/tcp.hpp>
#include <cerrno>
#include <chrono>
#include <memory>
#include <string_view>
#include <system_error>
#include <utility>

#include "harness/api/driver.hpp"
#include "harness/base/async/cleanup.hpp"
#include "harness/base/async/fd_watch.hpp"
#include "harness/base/async/lanes.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/async/tls.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/unique_fd.hpp"
#include "harness/job/target/proxied.hpp"
#include "harness/job/target/scheme.hpp"

namespace lockmark::exec {
namespace {

constexpr duration handshake_within = std::chrono::seconds{5};

// Null if the files cannot be read here. The adapter may know their format.
std::shared_ptr<const tls_context> context_for(const config::target& t) {
  tls_settings settings;
  settings.ca = t.tls.ca;
  settings.server_name = t.tls.server_name;
  settings.proxied = config::proxied_servers(t);
  try {
    return std::make_shared<tls_context>(settings);
  } catch (const std::runtime_error&) {
    return nullptr;
  }
}

task<std::error_code> try_handshake(loop& l, std::shared_ptr<const tls_context> context,
                                    host_port at) {
  tls_stream stream(l, std::move(context));
  co_return co_await stream.connect(at.host, at.port, l.now() + handshake_within);
}

// Listens on 127.0.0.1 and offers TLS as the backend's servers do. It reads the first bytes of one
// connection, and passes nothing on.
class decoy_server {
 public:
  // Throws no_server if there is no free port.
  decoy_server(loop& l, connection_string::dialect backend)
      : loop_(l),
        backend_(backend),
        listener_(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
    asio::ip::tcp::endpoint at(asio::ip::address_v4::loopback(), 0);
    auto size = static_cast<socklen_t>(at.size());
    if (!listener_ || ::bind(listener_.get(), at.data(), size) != 0 ||
        ::listen(listener_.get(), SOMAXCONN) != 0 ||
        ::getsockname(listener_.get(), at.data(), &size) != 0) {
      throw no_server(fmt::format("checking the adapter's TLS needs a port on 127.0.0.1: {}",
                                  std::generic_category().message(errno)));
    }
    address_ = {.host = "127.0.0.1", .port = at.port()};
  }

  // The target, with the decoy in place of its servers.
  config::target in_place_of(config::target real) const {
    real.hosts = {address_};
    real.nat.clear();
    real.query.erase(config::proxy_parameter);
    real.query.erase("hostaddr");
    return real;
  }

  // Waits for a client's first bytes and then calls `on_request`, unless stop() comes first.
  task<void> serve(std::function<void()> on_request) {
    while (!is_stopped_ && !asked_for_tls_) {
      co_await wait_for_input(listener_.get());
      unique_fd client(::accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
      if (client) co_await read_request(std::move(client));
    }
    if (asked_for_tls_) on_request();
  }

  void stop() {
    is_stopped_ = true;
    if (waiting_ != nullptr) waiting_->interrupt();
  }

  // Empty if no client has sent anything.
  std::optional<bool> was_asked_for_tls() const { return asked_for_tls_; }

 private:
  task<void> wait_for_input(int socket) {
    if (is_stopped_) co_return;
    fd_watch watch(loop_, socket);
    waiting_ = &watch;
    co_await watch.wait(fd_watch::readable, time_point::max());
    waiting_ = nullptr;
  }

  // A client that only checks the port closes its connection without sending anything.
  task<void> read_request(unique_fd client) {
    constexpr std::size_t enough_to_tell = 8;
    ::send(client.get(), backend_.tls_offer.data(), backend_.tls_offer.size(), MSG_NOSIGNAL);
    std::array<char, enough_to_tell> bytes{};
    std::string request;
    while (request.size() < enough_to_tell) {
      co_await wait_for_input(client.get());
      const ssize_t size = ::recv(client.get(), bytes.data(), bytes.size(), 0);
      if (size > 0) {
        request.append(bytes.data(), static_cast<std::size_t>(size));
      } else if (size == 0 || errno != EAGAIN || is_stopped_) {
        break;
      }
    }
    if (!request.empty()) asked_for_tls_ = backend_.asks_for_tls(request);
  }

  loop& loop_;
  connection_string::dialect backend_;
  unique_fd listener_;
  host_port address_;
  fd_watch* waiting_ = nullptr;
  bool is_stopped_ = false;
  std::optional<bool> asked_for_tls_;
};

}  // namespace

task<std::vector<std::string>> check_certificate_names(loop& l, config::target servers) {
  std::vector<std::string> warnings;
  const bool verifies_names = servers.tls.on && servers.tls.verify && servers.tls.verify_name;
  if (!verifies_names || config::find_scheme(servers.scheme)->negotiates_tls) co_return warnings;
  const auto context = context_for(servers);
  if (!context) co_return warnings;

  const auto handshake = [&](std::size_t i) {
    return try_handshake(l, context, servers.reached_at(servers.hosts[i]));
  };
  const std::vector<std::error_code> errors = co_await gather(l, servers.hosts.size(), handshake);
  for (std::size_t i = 0; i < errors.size(); ++i) {
    const std::string host = to_string(config::server_behind(servers, servers.hosts[i]));
    if (is_name_mismatch(errors[i])) throw usage_error("{}: {}", host, errors[i].message());
    if (errors[i] != std::errc::timed_out) continue;
    warnings.push_back(fmt::format(
        "{} did not finish a TLS handshake in time, so lockmark has not checked its certificate",
        host));
  }
  co_return warnings;
}

task<std::optional<bool>> asks_decoy_for_tls(loop& l, connection_string::dialect backend,
                                             config::target real, decoy_client client) {
  decoy_server decoy(l, backend);
  scope serving(l);
  serving.spawn(decoy.serve(client.stop));
  const auto stop_serving = [&] {
    decoy.stop();
    return serving.join();
  };
  co_await with_cleanup(client.connect(decoy.in_place_of(std::move(real))), stop_serving);
  co_return decoy.was_asked_for_tls();
}

}  // namespace lockmark::exec
