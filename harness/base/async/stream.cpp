#include "harness/base/async/stream.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <asio/buffer.hpp>
#include <cerrno>
#include <utility>

#include "harness/base/async/resolver.hpp"
#include "harness/base/async/socket_call.hpp"

namespace lockmark {

using asio::ip::tcp;

namespace {

// Asio reports errno in a category of its own, which std::errc does not know.
std::error_code plain(std::error_code error) {
  if (error.category() != asio::error::get_system_category()) return error;
  return {error.value(), std::system_category()};
}

}  // namespace

void stream::alarm::start(time_point deadline) {
  rang_ = false;
  if (deadline != time_point::max()) stream_.loop_.add_timer(*this, deadline);
}

void stream::alarm::fire() {
  rang_ = true;
  std::error_code ignored;
  stream_.socket_.cancel(ignored);
}

std::error_code stream::alarm::explain(std::error_code error) const {
  return error && rang_ ? std::make_error_code(std::errc::timed_out) : plain(error);
}

task<std::error_code> stream::connect_to(tcp::endpoint where, time_point deadline) {
  close();
  std::error_code error;
  const socket::endpoint_type peer{where};
  writing_.start(deadline);
  const auto start = [this, &peer](auto done) { socket_.async_connect(peer, done); };
  co_await socket_call(loop_, error, start);
  writing_.stop();
  if (error) co_return writing_.explain(error);
  socket_.set_option(tcp::no_delay{true}, error);
  if (!error) socket_.non_blocking(true, error);
  co_return plain(error);
}

// A Unix socket connects at once, or fails with EAGAIN while the server's backlog is full. No event
// reports free room, and Asio would mistake EAGAIN for a connection in progress.
task<std::error_code> stream::connect_to_path(std::string path, time_point deadline) {
  close();
  sockaddr_un peer{};
  peer.sun_family = AF_UNIX;
  if (path.size() >= sizeof peer.sun_path)
    co_return std::make_error_code(std::errc::filename_too_long);
  path.copy(peer.sun_path, path.size());
  std::error_code error;
  socket_.open({AF_UNIX, 0}, error);
  if (!error) socket_.non_blocking(true, error);
  const auto* const address = reinterpret_cast<const sockaddr*>(&peer);
  while (!error && ::connect(socket_.native_handle(), address, sizeof peer) != 0) {
    if (errno != EAGAIN) {
      error = {errno, std::system_category()};
    } else if (loop_.now() >= deadline) {
      error = std::make_error_code(std::errc::timed_out);
    } else {
      const time_point retry = loop_.now() + std::chrono::milliseconds(2);
      co_await loop_.sleep_until(std::min(retry, deadline));
    }
  }
  if (error) close();
  co_return plain(error);
}

task<std::error_code> stream::connect(std::string host, std::uint16_t port, time_point deadline) {
  if (host.starts_with('/')) co_return co_await connect_to_path(std::move(host), deadline);
  resolved_host found = co_await resolve_host(loop_, std::move(host), deadline);
  std::error_code error = found.error;
  address_attempts attempts(loop_, std::move(found.addresses), port, deadline);
  while (attempts.next()) {
    const tcp::endpoint peer(asio::ip::make_address(attempts.address(), error), port);
    if (!error) error = co_await connect_to(peer, attempts.connect_by());
    if (!error || error == std::errc::operation_canceled) break;
    if (error == std::errc::timed_out) attempts.was_silent();
  }
  if (error) close();
  co_return error;
}

std::size_t stream::write_now(std::string_view bytes, std::error_code& error) {
  std::size_t written = 0;
  while (written < bytes.size() && !error) {
    written += socket_.write_some(asio::buffer(bytes.substr(written)), error);
  }
  if (error == asio::error::would_block) error.clear();
  error = plain(error);
  return written;
}

task<std::error_code> stream::write_all(std::string_view bytes, time_point deadline) {
  std::error_code error;
  bytes.remove_prefix(write_now(bytes, error));
  if (bytes.empty() || error) co_return error;
  writing_.start(deadline);
  // The deadline may come while a part that was written at once waits to be told of: it then finds
  // nothing to cancel.
  while (!bytes.empty() && !error && !writing_.rang()) {
    const std::size_t written = co_await write_socket(loop_, socket_, asio::buffer(bytes), error);
    bytes.remove_prefix(written);
  }
  writing_.stop();
  if (!bytes.empty() && !error) co_return std::make_error_code(std::errc::timed_out);
  co_return writing_.explain(error);
}

// Asio 1.22 tries to read before it waits; for a client that has just sent a request that is one
// empty recv(2) of 0.2 us per reply. Waiting first costs an epoll_ctl(2) each, which is more.
task<received> stream::read_some(std::span<char> room, time_point deadline) {
  received got;
  const asio::mutable_buffer into{room.data(), room.size()};
  if (deadline == without_waiting) {
    got.bytes = socket_.read_some(into, got.error);
    got.error = plain(got.error);
    co_return got;
  }
  reading_.start(deadline);
  got.bytes = co_await read_socket(loop_, socket_, into, got.error);
  reading_.stop();
  got.error = reading_.explain(got.error);
  co_return got;
}

void stream::close() {
  std::error_code ignored;
  socket_.close(ignored);
}

}  // namespace lockmark
