#include "drivers/etcd/connection/channel.hpp"

#include <fmt/format.h>

#include <asio/error.hpp>
#include <utility>

#include "drivers/etcd/connection/channel_line.hpp"
#include "harness/base/async/resolver.hpp"

namespace lockmark::etcd {
namespace {

using namespace std::chrono_literals;

constexpr duration connect_within = 3s;  // with TLS
constexpr duration lookup_within = 1s;   // while other members are left to try
// A connection that lasted no longer counts as a failed attempt.
constexpr duration short_lived = 1s;

}  // namespace

channel::channel(loop& l, scope& tasks, const servers& where, std::size_t first, traffic& count)
    : loop_(l),
      tasks_(tasks),
      where_(where),
      count_(count),
      member_(first % where.hosts.size()),
      poked_(l),
      changed_(l) {}

std::shared_ptr<channel> channel::open(loop& l, scope& tasks, const servers& where,
                                       std::size_t first, traffic& count) {
  const std::shared_ptr<channel> opened(new channel(l, tasks, where, first, count));
  tasks.spawn(pump(opened));
  return opened;
}

void channel::close() {
  closing_ = true;
  lose("closed");
  for (const auto& old : draining_) old->close();
  changed_.wake_all();
  poked_.set();
}

// Waiting for a connection ----------------------------------------------------------------------

void channel::check_usable() const {
  if (!useless_.empty()) throw no_server(useless_);
}

task<bool> channel::connected_by(time_point deadline) {
  while (!open_ && !closing_ && useless_.empty()) {
    if (!co_await changed_.wait_until(deadline)) break;
  }
  check_usable();
  co_return open_;
}

task<bool> channel::connected_at_once(time_point deadline) {
  while (!open_ && !closing_ && useless_.empty() && failed_in_row_ < where_.hosts.size()) {
    if (!co_await changed_.wait_until(deadline)) break;
  }
  check_usable();
  co_return open_;
}

task<void> channel::require_connection(time_point deadline) {
  if (!co_await connected_at_once(deadline)) throw unreachable();
}

no_server channel::unreachable() const {
  if (!last_error_.empty()) return no_server(fmt::format("etcd://{}", last_error_));
  return no_server(fmt::format("{}: did not reply", name()));
}

void channel::note_error(std::string_view what) {
  last_error_ = fmt::format("{}: {}", member(), what);
}

// The pump --------------------------------------------------------------------------------------

task<void> channel::pump(std::shared_ptr<channel> self) {
  backoff between_rounds;
  while (!self->closing_ && self->useless_.empty()) {
    const time_point began = self->loop_.now();
    const bool recycled = co_await self->connect();
    const bool worked = recycled || self->loop_.now() - began > short_lived;
    if (worked) between_rounds.reset();
    self->attempts_ = worked ? 0 : self->attempts_ + 1;
    self->member_ = (self->member_ + 1) % self->where_.hosts.size();
    const bool tried_all = self->attempts_ >= self->where_.hosts.size();
    if (!tried_all || self->closing_) continue;
    self->attempts_ = 0;
    co_await self->poked_.wait_until(self->loop_.now() + between_rounds.next());
  }
}

// One attempt, and the conversation that comes of it. True: the server served calls and then sent
// GOAWAY, as a proxy does that limits the requests per connection.
task<bool> channel::connect() {
  const host_port at = where_.hosts[member_];
  const auto here = std::make_shared<line>(*this, at);
  line_ = here;
  const time_point limit = loop_.now() + connect_within;
  const bool is_last = attempts_ + 1 >= where_.hosts.size();
  const time_point resolved_by = is_last ? limit : loop_.now() + lookup_within;
  // close() cannot cancel a lookup, so it is awaited in steps.
  std::error_code error;
  for (time_point step = loop_.now(); line_ == here && step < resolved_by && loop_.now() >= step;) {
    step = std::min(resolved_by, loop_.now() + 50ms);
    const resolved_host found = co_await resolve_host(loop_, at.host, step);
    error = found.error;
    if (!error) break;
  }
  if (!error && line_ == here) error = co_await here->wire.connect(at.host, at.port, limit);
  if (line_ != here) co_return false;
  if (error) {
    lose(error == std::errc::timed_out ? "did not reply in time" : error.message());
    co_return false;
  }
  tasks_.spawn(see_it_open(shared_from_this(), here, limit));
  flush(here);
  co_await converse(here);
  co_return here->has_replied && !here->session.may_start();
}

task<void> channel::see_it_open(std::shared_ptr<channel> self, std::shared_ptr<line> here,
                                time_point limit) {
  const bool settled = co_await here->settled.wait_until(limit);
  if (!settled && self->line_ == here) self->lose("did not reply in time");
}

task<void> channel::converse(std::shared_ptr<line> here) {
  while (line_ == here) {
    const received got = co_await here->wire.read_some(here->room, time_point::max());
    if (line_ != here) co_return;
    if (got.error) {
      const bool hung_up = got.error == asio::error::eof;
      const bool perhaps_tls = hung_up && !here->introduced && !where_.secure;
      lose(perhaps_tls
               ? "closed the connection immediately; if the server requires TLS, add ?tls=yes"
           : hung_up ? "closed the connection"
                     : got.error.message());
      co_return;
    }
    count_.bytes_in += got.bytes;
    heard_at_ = loop_.now();
    served_ = false;
    const bool sound = here->session.receive({here->room.data(), got.bytes});
    if (!sound || !bad_news_.empty()) {
      const std::string& what = sound ? bad_news_ : here->session.wrong();
      lose(fmt::format("sent an invalid etcd reply: {}", what), rigour::is_final);
      co_return;
    }
    // With every request a server in Go sends a ping, whose answer can wait for what this client
    // has to say: next, if somebody was served, or else with what comes next.
    const bool is_new = here->session.ready() && !std::exchange(here->introduced, true);
    if (is_new) introduced();
    if (served_ || is_new || std::exchange(here->owes, true)) flush_soon();
    if (line_ == here && !here->session.may_start()) {
      note_error("is closing the connection (GOAWAY)");
      for (const auto& [id, t] : talks_) here->session.cancel(id);
      detach();
      draining_.push_back(here);
      tasks_.spawn(drain(shared_from_this(), here));
    }
  }
}

// Reads the replies that the server still owes after its GOAWAY.
task<void> channel::drain(std::shared_ptr<channel> self, std::shared_ptr<line> here) {
  while (!here->calls.empty()) {
    self->flush(here);
    const received got = co_await here->wire.read_some(here->room, time_point::max());
    self->count_.bytes_in += got.bytes;
    if (got.error || !here->session.receive({here->room.data(), got.bytes})) break;
  }
  here->close();
  std::erase(self->draining_, here);
}

void channel::line::close() {
  wire.close();
  settled.set();
  for (const auto& [id, call] : std::exchange(calls, {})) {
    call->id_ = 0;
    call->lost_ = true;
    call->ended_.set();
  }
}

void channel::lose(std::string why, rigour how) {
  if (!line_) return;
  note_error(why);
  if (how == rigour::is_final && (open_ || ++useless_in_row_ >= where_.hosts.size())) {
    useless_ = fmt::format("etcd://{}", last_error_);
  }
  line_->close();
  detach();
}

// Stops using the current connection for streams and new calls.
void channel::detach() {
  line_ = nullptr;
  if (!std::exchange(open_, false)) ++failed_in_row_;
  logging_in_ = false;
  bad_news_.clear();
  for (const auto& [id, t] : std::exchange(talks_, {})) t.listener->on_over(trouble::unknown);
  changed_.wake_all();
}

void channel::distrust(std::string why) {
  lose(std::move(why));
}

void channel::now_open() {
  open_ = true;
  failed_in_row_ = 0;
  useless_in_row_ = 0;
  if (std::exchange(was_open_, true)) ++count_.reconnects;
  changed_.wake_all();
}

// Writing ---------------------------------------------------------------------------------------

// Calls that are made in one turn of the loop share one write.
void channel::flush_soon() {
  if (std::exchange(flush_posted_, true)) return;
  loop_.post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->flush_posted_ = false;
    for (const auto& old : self->draining_) self->flush(old);
    if (const auto here = self->line_) self->flush(here);
  });
}

void channel::flush(const std::shared_ptr<line>& here) {
  if (here->writing) return;
  here->owes = false;
  const std::size_t before = here->out.size();
  here->session.take_output(here->out);
  if (here->out.empty()) return;
  count_.bytes_out += here->out.size() - before;
  std::error_code error;
  const std::size_t written = here->wire.write_now(here->out, error);
  if (error) {
    // A draining connection may still have replies to read.
    if (here == line_) lose(error.message());
    return;
  }
  here->out.erase(0, written);
  if (here->out.empty()) return;
  here->writing = true;
  tasks_.spawn(write_rest(shared_from_this(), here));
}

task<void> channel::write_rest(std::shared_ptr<channel> self, std::shared_ptr<line> here) {
  const std::error_code error = co_await here->wire.write_all(here->out, time_point::max());
  here->out.clear();
  here->writing = false;
  if (!error) {
    self->flush(here);
  } else if (self->line_ == here) {
    self->lose(error.message());
  }
}

}  // namespace lockmark::etcd
