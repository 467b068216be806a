// Obtains a channel's auth token, and replaces it when the server rejects it.
#include <algorithm>

#include "drivers/etcd/connection/channel_line.hpp"
#include "drivers/etcd/connection/messages.hpp"
#include "harness/base/async/credentials.hpp"

namespace lockmark::etcd {
namespace {

// The server hashes the password for each login, and many instances log in at the same time.
constexpr duration login_timeout = std::chrono::seconds{10};
// Logins that follow each other more closely than this back off.
constexpr duration login_burst = std::chrono::milliseconds{500};

}  // namespace

void channel::introduced() {
  line_->settled.set();
  if (where_.user.empty() || !token_.empty()) return now_open();
  logging_in_ = true;
  tasks_.spawn(log_in(shared_from_this(), line_));
}

task<void> channel::log_in(std::shared_ptr<channel> self, std::shared_ptr<line> here,
                           bool is_repeated) {
  if (self->open_ && self->loop_.now() < self->logged_in_at_ + login_burst) {
    co_await self->loop_.sleep_for(self->login_delays_.next());
  } else {
    self->login_delays_.reset();
  }
  const servers& where = self->where_;
  const time_point limit = self->loop_.now() + login_timeout;
  const std::string password =
      co_await current_password(self->loop_, where.password_from, where.password, limit);
  if (self->line_ != here) co_return;
  exchange login{*self};
  const std::string request = login_request(where.user, password);
  if (!login.begin(login_path, request)) co_return;
  const bool in_time = co_await login.ended_by(limit);
  if (self->line_ != here) co_return;
  if (!in_time) {
    self->lose("did not reply to Authenticate in time");
    co_return;
  }
  const answer said = login.raw();
  if (said.what == trouble::bad_login && !is_repeated) {
    const password_change change =
        co_await wait_for_new_password(self->loop_, where.password_from, password, limit);
    if (self->line_ != here) co_return;
    if (change == password_change::changed) co_return self->tasks_.spawn(log_in(self, here, true));
    if (change == password_change::pending) co_return self->lose(login.complaint());
  }
  const auto token = said.ok() ? read_token(said.body) : std::nullopt;
  if (!token && said.what != trouble::no_login) {
    const bool for_good = said.ended == answer::ending::answered && !said.refused() &&
                          said.what != trouble::unknown && said.what != trouble::token_ended;
    const std::string why =
        said.ok() ? "replied to Authenticate without a token" : login.complaint();
    self->lose(why, for_good ? rigour::is_final : rigour::may_be_another);
    co_return;
  }
  self->token_ = token.value_or("");
  ++self->token_number_;
  self->logged_in_at_ = self->loop_.now();
  self->logging_in_ = false;
  if (self->open_) {
    self->changed_.wake_all();
  } else {
    self->now_open();
  }
}

task<void> channel::log_in_again(std::uint64_t rejected, time_point deadline) {
  // A client certificate needs no token, but a change of roles can still reject a call in flight.
  if (where_.user.empty()) {
    co_await loop_.sleep_until(std::min(deadline, loop_.now() + login_delays_.next()));
    co_return;
  }
  if (open_ && !logging_in_ && token_number_ == rejected) {
    logging_in_ = true;
    tasks_.spawn(log_in(shared_from_this(), line_));
  }
  bool in_time = true;
  while (in_time && logging_in_ && token_number_ == rejected)
    in_time = co_await changed_.wait_until(deadline);
}

}  // namespace lockmark::etcd
