#include "drivers/redis/connection/link.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "drivers/redis/connection/multiplexer.hpp"
#include "drivers/redis/protocol/replies.hpp"
#include "harness/base/async/credentials.hpp"

namespace lockmark::redis {
namespace {

// NAT gateways and cloud load balancers drop idle connections without notice, some after 4 minutes.
constexpr duration longest_idle_time = std::chrono::minutes{3};
// A failure this long after the previous delay starts a new series of delays.
constexpr duration backoff_memory = std::chrono::seconds{1};

struct refused_login : no_server {
  using no_server::no_server;
};

std::error_code too_many_clients() {
  return {EUSERS, std::system_category()};
}

}  // namespace

link::link(loop& l, const target& where, traffic& count, server what)
    : loop_(l),
      stream_(l, where.secure),
      where_(where),
      count_(count),
      at_(where.reached_at(where.hosts.front())),
      what_(what) {
  // open() fails during such a link's delays, so they start short.
  if (where.one_of_several) backoff_ = backoff{std::chrono::microseconds{100}};
}

link::~link() = default;

void link::share(multiplexers& shared) {
  lane_ = std::make_unique<lane>(loop_, shared);
}

bool link::is_open() const {
  return lane_ ? lane_->is_open() : stream_.is_open();
}

// A shared connection always has a reader, which notices when the peer closes it.
bool link::is_idle(time_point now) const {
  if (lane_) return now - lane_->last_received() > longest_idle_time;
  return now - last_received_ >= shortest_idle_timeout;
}

task<received> link::receive(time_point deadline) {
  return lane_ ? lane_->receive(deadline) : stream_.read_some(room_, deadline);
}

void link::close() {
  parser_.reset();
  owed_ = 0;
  troubled_ = true;
  if (lane_) return lane_->close();
  stream_.close();
}

void link::back_off() {
  if (lane_) return lane_->back_off();
  if (where_.how != target::form::single) return;
  const time_point now = loop_.now();
  if (now > retry_at_ + backoff_memory) backoff_.reset();
  retry_at_ = now + backoff_.next();
}

task<void> link::close_if_stale() {
  if (lane_) co_return close();
  if (loop_.now() - last_received_ > longest_idle_time) close();
  while (is_open()) {
    const received got = co_await receive(without_waiting);
    if (got.error == std::errc::operation_would_block) co_return;
    std::error_code error;
    feed(got, time_point::max(), error);
    // Anything but the replies that are due is a notice of disconnection.
    if (owed_ == 0) close();
    for (reply r; owed_ > 0 && parse(r, error);) --owed_;
  }
}

task<std::error_code> link::open(time_point deadline) {
  if (lane_) {
    owed_ = 0;
    const std::error_code error = co_await lane_->open(at_, deadline);
    troubled_ = static_cast<bool>(error);
    co_return error;
  }
  close();
  if (const time_point now = loop_.now(); now < retry_at_) {
    // Waiting for one failed server would delay the requests to the others.
    if (where_.one_of_several) {
      co_return open_error_ ? open_error_ : std::make_error_code(std::errc::not_connected);
    }
    co_await loop_.sleep_until(std::min(retry_at_, now + (deadline - now) / 2));
  }
  open_error_ = co_await open_with_current_password(deadline);
  // A timeout has been a delay already.
  if (open_error_ && open_error_ != std::errc::timed_out) back_off();
  co_return open_error_;
}

task<std::error_code> link::open_with_current_password(time_point deadline) {
  const bool is_sentinel = what_ == server::sentinel;
  const password_source& from = is_sentinel ? where_.sentinel_password_from : where_.password_from;
  const std::string& initial = is_sentinel ? where_.sentinel_password : where_.password;
  std::string password = co_await current_password(loop_, from, initial, deadline);
  std::exception_ptr refusal;
  try {
    co_return co_await connect_and_log_in(password, deadline);
  } catch (const refused_login&) {
    refusal = std::current_exception();
  }
  const password_change change = co_await wait_for_new_password(loop_, from, password, deadline);
  if (change == password_change::unchanged) std::rethrow_exception(refusal);
  if (change == password_change::pending) co_return outdated_password();
  password = co_await current_password(loop_, from, initial, deadline);
  co_return co_await connect_and_log_in(password, deadline);
}

task<std::error_code> link::connect_and_log_in(const std::string& password, time_point deadline) {
  overdue_ = false;
  std::error_code error = co_await stream_.connect(at_.host, at_.port, deadline);
  if (error) co_return error;
  const bool reconnecting = std::exchange(was_open_, true);
  if (reconnecting) ++count_.reconnects;
  error = co_await log_in(password, reconnecting, deadline);
  troubled_ = static_cast<bool>(error);
  if (!error) co_return error;
  close();
  const bool unexplained = error == asio::error::eof || error == std::errc::connection_reset ||
                           error == std::errc::broken_pipe;
  if (where_.secure && unexplained && where_.tls.cert.empty()) co_return closed_after_handshake();
  co_return error;
}

std::size_t link::append_login(std::string& out, const std::string& password) const {
  const bool is_sentinel = what_ == server::sentinel;
  const std::string& user = is_sentinel ? where_.sentinel_user : where_.user;
  std::size_t commands = 1;
  if (!password.empty()) {
    ++commands;
    if (user.empty()) {
      append_command(out, "AUTH", password);
    } else {
      append_command(out, "AUTH", user, password);
    }
  }
  if (where_.db != 0 && !is_sentinel) {
    ++commands;
    append_command(out, "SELECT", where_.db);
  }
  if (is_sentinel || !where_.accepts_setname) {
    append_command(out, "PING");
  } else {
    append_command(out, "CLIENT", "SETNAME", "lockmark");
  }
  return commands;
}

// Always one round trip. The last command, PING or CLIENT SETNAME, may be denied: its reply only
// distinguishes a working connection from one that the server is about to refuse.
task<std::error_code> link::log_in(const std::string& password, bool reconnecting,
                                   time_point deadline) {
  std::string out;
  std::size_t commands = append_login(out, password);
  std::error_code error = co_await write(out, commands, deadline);
  ++count_.round_trips;
  while (!error && commands-- > 0) {
    reply r;
    error = co_await read(r, deadline);
    if (error || !r.is(reply::kind::error)) continue;
    const bool is_full = r.text.starts_with("ERR max number of clients");
    if (is_full && reconnecting) co_return too_many_clients();
    const bool is_refused = is_full || r.is_error("NOAUTH") || r.is_error("DENIED");
    if (commands == 0 && !is_refused) continue;
    close();
    if (is_full) throw no_server(sentence(where_, too_many_clients()));
    if (!is_refused && commands == 1 && where_.db != 0 && what_ == server::redis) {
      throw no_server(
          fmt::format("{} refused SELECT ({}); remove /{} from the URL to use database 0",
                      where_.name(), excerpt(r.text), where_.db));
    }
    throw refused_login(fmt::format("{}{} refused the login: {}", where_.name(),
                                    what_ == server::sentinel ? ": a Sentinel" : "",
                                    excerpt(r.text)));
  }
  co_return error;
}

std::size_t link::begin_write(std::string_view bytes, std::size_t commands,
                              std::error_code& error) {
  if (lane_) {
    if (!lane_->is_open()) {
      error = std::make_error_code(std::errc::not_connected);
      return 0;
    }
    count_.commands += commands;
    lane_->send(bytes, commands);
    return bytes.size();
  }
  const std::size_t written = stream_.write_now(bytes, error);
  if (error) {
    close();
  } else {
    count_.bytes_out += bytes.size();
    count_.commands += commands;
  }
  return written;
}

task<std::error_code> link::finish_write(std::string_view rest, time_point deadline) {
  const std::error_code error = co_await stream_.write_all(rest, deadline);
  if (error) close();
  co_return error;
}

std::error_code link::write_now(std::string_view bytes, std::size_t commands) {
  std::error_code error;
  const std::size_t written = begin_write(bytes, commands, error);
  if (error || written == bytes.size()) return error;
  close();
  return std::make_error_code(std::errc::no_buffer_space);
}

task<std::error_code> link::write(std::string_view bytes, std::size_t commands,
                                  time_point deadline) {
  std::error_code error;
  const std::size_t written = begin_write(bytes, commands, error);
  if (!error && written < bytes.size()) {
    error = co_await finish_write(bytes.substr(written), deadline);
  }
  co_return error;
}

bool link::parse(reply& into, std::error_code& error) {
  if (lane_) return lane_->take(into);
  using state = reply_parser::state;
  const state parsed = parser_.next(into);
  if (parsed == state::malformed) error = std::make_error_code(std::errc::protocol_error);
  if (parsed == state::excessive) error = std::make_error_code(std::errc::message_size);
  if (parsed == state::incomplete && overdue_) error = std::make_error_code(std::errc::timed_out);
  overdue_ = false;
  if (error) close();
  return parsed == state::whole;
}

// A stream that always has bytes never reaches its deadline: a server could send for ever.
void link::feed(const received& got, time_point deadline, std::error_code& error) {
  if (lane_) {
    error = got.error;
    if (error) close();
    return;
  }
  count_.bytes_in += got.bytes;
  if (got.bytes > 0) parser_.feed({room_.data(), got.bytes});
  const time_point now = loop_.now();
  if (got.bytes > 0) last_received_ = now;
  overdue_ = now >= deadline;
  error = got.error;
  if (error) close();
}

task<std::error_code> link::read(reply& into, time_point deadline) {
  std::error_code error;
  while (!parse(into, error) && !error) {
    const received got = co_await receive(deadline);
    feed(got, deadline, error);
  }
  co_return error;
}

task<std::error_code> link::ask(std::string_view bytes, reply& into, time_point deadline) {
  std::error_code error = co_await write(bytes, 1, deadline);
  ++count_.round_trips;
  if (!error) error = co_await read(into, deadline);
  co_return error;
}

std::error_code outdated_password() {
  return {EKEYREJECTED, std::system_category()};
}

std::string predicate(std::error_code error) {
  if (error == std::errc::timed_out) return "did not reply in time";
  if (error == asio::error::eof) return "closed the connection";
  if (error == outdated_password()) return "refused the login, and no new password arrived in time";
  if (error == too_many_clients()) {
    return "refused the login: max number of clients reached; raise maxclients or use fewer "
           "clients";
  }
  if (error == std::errc::protocol_error)
    return "sent data that is not valid in the Redis protocol";
  if (error == std::errc::message_size) {
    return fmt::format("sent a reply that exceeds the limit of {} MiB or {} levels of nesting",
                       reply_limits::size >> 20, reply_limits::depth);
  }
  return fmt::format("cannot be reached: {}", error.message());
}

std::string sentence(const target& where, std::error_code error) {
  return fmt::format("{} {}", where.name(), predicate(error));
}

bool is_no_redis(std::error_code error) {
  return error == std::errc::protocol_error || error == std::errc::message_size;
}

}  // namespace lockmark::redis
