// The relay has no deadlines. The C client times the connection out, and the handle calls stop().
#include "drivers/zookeeper/connection/relay.hpp"

#include <fcntl.h>

#include <asio/buffer.hpp>
#include <utility>

#include "drivers/zookeeper/connection/frames.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/async/socket_call.hpp"

namespace lockmark::zookeeper {
namespace {

constexpr time_point no_deadline = time_point::max();
constexpr std::size_t length_bytes = 4;
constexpr std::size_t relay_buffer_bytes = 8192;
constexpr std::int64_t max_login_frame = 65536;
constexpr int max_sasl_rounds = 8;
constexpr const char* invalid_login_reply = "the server sent an invalid reply during the login";

}  // namespace

relay::relay(loop& l, server_address server, std::shared_ptr<sasl_client> login)
    : loop_(l),
      address_(std::move(server)),
      login_(std::move(login)),
      server_(l, address_.tls),
      client_(l.context()) {}

task<void> relay::run(std::shared_ptr<relay> self, unique_fd client) {
  if (self->is_stopped_) co_return;
  std::error_code error;
  self->client_.assign(asio::ip::tcp::v4(), ::fcntl(client.get(), F_DUPFD_CLOEXEC, 0), error);
  client.reset();
  const bool is_open = co_await self->open_session();
  scope requests{self->loop_};
  if (is_open) {
    requests.spawn(self->forward_requests());
    co_await self->forward_replies();
  }
  // Not close(), which could discard replies that the client has yet to read.
  self->client_.shutdown(asio::socket_base::shutdown_send, error);
  self->server_.close();
  co_await requests.join();
}

void relay::stop() {
  is_stopped_ = true;
  std::error_code ignored;
  client_.close(ignored);
  server_.close();
}

task<bool> relay::open_session() {
  std::string request;
  std::string reply;
  bool ok = co_await read_from_client(request, length_bytes);
  const auto size = static_cast<std::size_t>(frame_length(request).value_or(0));
  if (ok) ok = co_await read_from_client(request, size);
  if (ok) ok = co_await exchange(request, reply);
  if (ok && login_ && grants_session(reply)) ok = co_await log_in();
  login_.reset();
  if (ok) ok = co_await write_to_client(reply);
  co_return ok;
}

task<bool> relay::log_in() {
  for (int round = 0; round < max_sasl_rounds; ++round) {
    const std::string request = sasl_request(login_->token());
    std::string frame;
    const bool answered = co_await exchange(request, frame);
    if (!answered) co_return false;
    const std::optional<sasl_reply> reply = parse_sasl_reply(frame);
    if (!reply) break;
    // A server that has no SASL, or that tolerates failed logins, reports success without a token.
    if (reply->error != 0 || (!reply->token && !login_->is_complete())) {
      failure_ = {login_->rejection(), true};
      co_return false;
    }
    if (login_->is_complete()) co_return true;
    login_->answer(reply->token.value_or(""));
    failure_ = {login_->error(), true};
    if (failure_) co_return false;
    if (login_->is_complete() && login_->token().empty()) co_return true;
  }
  failure_ = {invalid_login_reply};
  co_return false;
}

task<bool> relay::exchange(const std::string& request, std::string& reply) {
  std::error_code error = co_await server_.write_all(request, no_deadline);
  // After a failed write, there may still be a TLS alert that gives the reason.
  if (!error || is_hang_up(error)) error = co_await read_from_server(reply, length_bytes);
  const std::int64_t size = frame_length(reply).value_or(0);
  if (!error && (size < std::int64_t{length_bytes} || size > max_login_frame)) {
    failure_ = {invalid_login_reply};
    co_return false;
  }
  if (!error) error = co_await read_from_server(reply, static_cast<std::size_t>(size));
  failure_ = explain_error(address_, error);
  co_return !error;
}

// Appends to `bytes` until it has `total` of them.
task<std::error_code> relay::read_from_server(std::string& bytes, std::size_t total) {
  received got;
  std::size_t filled = bytes.size();
  bytes.resize(total);
  while (filled < total && !got.error) {
    got = co_await server_.read_some(std::span(bytes).subspan(filled), no_deadline);
    filled += got.bytes;
  }
  co_return got.error;
}

task<bool> relay::read_from_client(std::string& bytes, std::size_t total) {
  std::error_code error;
  std::size_t filled = bytes.size();
  bytes.resize(total);
  while (filled < total && !error) {
    const std::size_t count =
        co_await read_socket(loop_, client_, asio::buffer(bytes) + filled, error);
    filled += count;
  }
  co_return !error;
}

task<bool> relay::write_to_client(std::string_view bytes) {
  std::error_code error;
  while (!bytes.empty() && !error) {
    const std::size_t count = co_await write_socket(loop_, client_, asio::buffer(bytes), error);
    bytes.remove_prefix(count);
  }
  co_return !error;
}

task<void> relay::forward_requests() {
  std::string room(relay_buffer_bytes, '\0');
  std::error_code error;
  while (!error) {
    const std::size_t count = co_await read_socket(loop_, client_, asio::buffer(room), error);
    written_at_ = loop_.now();
    const std::string_view bytes(room.data(), count);
    if (!error) error = co_await server_.write_all(bytes, no_deadline);
  }
}

task<void> relay::forward_replies() {
  std::string room(relay_buffer_bytes, '\0');
  bool is_open = true;
  while (is_open) {
    const received got = co_await server_.read_some(room, no_deadline);
    read_at_ = loop_.now();
    if (got.error) {
      failure_ = explain_error(address_, got.error);
      break;
    }
    is_open = co_await write_to_client(std::string_view(room.data(), got.bytes));
  }
}

}  // namespace lockmark::zookeeper
