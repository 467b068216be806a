// The calls of a channel, as coroutines.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "drivers/etcd/connection/channel_line.hpp"
#include "drivers/etcd/connection/messages.hpp"

namespace lockmark::etcd {
namespace {

bool may_be_an_outcome(trouble t) {
  return t == trouble::none || t == trouble::not_now || t == trouble::unknown ||
         t == trouble::lease_gone || t == trouble::token_ended || t == trouble::watch_lost;
}

std::string describe_failure(std::string_view path, const call_end& end) {
  if (end.ended == call_end::how::answered && end.code != 0) {
    return fmt::format("{} failed: {}", request_of(path), words_of(end.code, end.message));
  }
  return fmt::format("{} the {} stream", end.ended == call_end::how::refused ? "refused" : "closed",
                     request_of(path));
}

}  // namespace

doubt doubt_of(const answer& a) {
  return a.ended == answer::ending::lost ? doubt::connection_lost : doubt::deadline;
}

channel::exchange::~exchange() {
  if (id_ == 0) return;
  line_->calls.erase(id_);
  line_->session.cancel(id_);
  if (line_ != on_.line_ && line_->calls.empty()) line_->close();
  on_.flush_soon();
}

bool channel::exchange::begin(std::string_view path, std::string_view request) {
  if (!on_.open_ && path != login_path) return false;
  path_ = path;
  // A server may refuse any call with a token that has ended, even the one that asks for another.
  const std::string_view token = path == login_path ? std::string_view{} : on_.token_;
  id_ = on_.line_->session.start(path, request, grpc_session::more::none, token);
  if (id_ == 0) {
    on_.lose("accepts no more calls on this connection");
    return false;
  }
  line_ = on_.line_;
  line_->calls.emplace(id_, this);
  ++on_.count_.commands;
  ++on_.count_.round_trips;
  on_.flush_soon();
  return true;
}

answer channel::exchange::raw() const {
  answer said;
  said.ended = answer::ending::lost;
  if (lost_ || end_.ended == call_end::how::broken) return said;
  said.ended = answer::ending::unsent;
  if (end_.ended == call_end::how::refused) return said;
  said.ended = answer::ending::answered;
  said.what = on_.judge(end_);
  if (said.what == trouble::none) said.body = body_;
  return said;
}

answer channel::exchange::result() const {
  on_.check_usable();
  answer said = raw();
  if (said.ok() && messages_ != 1) throw no_server(on_.nonsense(path_));
  if (may_be_an_outcome(said.what)) return said;
  throw no_server(fmt::format("{} {}", on_.name(), complaint()));
}

std::string channel::exchange::complaint() const {
  return complaint_about(judge_status(end_.code, end_.message), request_of(path_), end_.code,
                         end_.message);
}

task<answer> channel::call(std::string_view path, std::string request, call_limits until) {
  answer said;
  backoff delays;
  const time_point start = loop_.now();
  const time_point retry_until = until.connect_by(start);
  for (bool repeated = false;; repeated = true) {
    if (!open_) co_await connected_by(until.queue_until(start));
    if (!open_ || (repeated && loop_.now() >= retry_until)) break;
    if (until.is_exhausted(loop_.now())) {
      note_error("no time was left to send the request");
      break;
    }
    const std::uint64_t used = token_number_;
    said = co_await ask(path, request, until.reply_by(loop_.now()));
    if (said.what == trouble::token_ended) {
      co_await log_in_again(used, retry_until);
    } else if (said.ended != answer::ending::unsent) {
      co_return said;
    } else if (repeated) {
      co_await loop_.sleep_until(std::min(retry_until, loop_.now() + delays.next()));
    }
  }
  said = {};
  co_return said;
}

task<answer> channel::ask(std::string_view path, const std::string& request, time_point deadline) {
  answer said;
  exchange one{*this};
  if (!one.begin(path, request)) co_return said;
  const bool in_time = co_await one.ended_by(deadline);
  if (in_time) {
    said = one.result();
  } else {
    check_usable();
    note_error(fmt::format("did not reply to {} in time", request_of(path)));
    said.ended = answer::ending::silent;
  }
  co_return said;
}

std::int32_t channel::start_talk(std::string_view path, std::string_view first_message, talk& t) {
  if (!open_) return 0;
  const std::int32_t id =
      line_->session.start(path, first_message, grpc_session::more::may_follow, token_);
  if (id == 0) return 0;
  talks_.emplace(id, open_talk{&t, std::string{path}});
  ++count_.commands;
  flush_soon();
  return id;
}

void channel::say(std::int32_t id, std::string_view message) {
  if (!talks_.contains(id)) return;
  line_->session.send(id, message);
  ++count_.commands;
  flush_soon();
}

void channel::end_talk(std::int32_t id) {
  if (talks_.erase(id) == 0) return;
  line_->session.cancel(id);
  flush_soon();
}

std::optional<std::uint32_t> channel::max_streams() const {
  if (!open_) return std::nullopt;
  return line_->session.max_streams();
}

void channel::on_message(line& from, std::int32_t call, std::string_view message) {
  served_ = true;
  if (const auto found = from.calls.find(call); found != from.calls.end()) {
    from.has_replied = true;
    if (++found->second->messages_ == 1) {
      found->second->body_ = message;
    } else {
      bad_news_ = "two replies to one call";
    }
    return;
  }
  if (&from != line_.get()) return;
  const auto found = talks_.find(call);
  if (found == talks_.end() || found->second.listener->on_news(message)) return;
  bad_news_ = "an unexpected message in a stream";
}

void channel::on_end(line& from, std::int32_t call, call_end end) {
  served_ = true;
  const bool answered = end.ended == call_end::how::answered;
  if (const auto found = from.calls.find(call); found != from.calls.end()) {
    exchange& mine = *found->second;
    from.calls.erase(found);
    if (!answered || end.code != 0) note_error(describe_failure(mine.path_, end));
    mine.id_ = 0;
    mine.end_ = std::move(end);
    mine.ended_.set();
    return;
  }
  if (&from != line_.get()) return;
  const auto over = talks_.extract(call);
  if (over.empty()) return;
  note_error(describe_failure(over.mapped().path, end));
  over.mapped().listener->on_over(answered && end.code != 0 ? judge(end) : trouble::unknown);
}

trouble channel::judge(const call_end& end) const {
  const trouble found = judge_status(end.code, end.message);
  // Authentication can be enabled after the channel has connected.
  return found == trouble::needs_login && !where_.user.empty() ? trouble::token_ended : found;
}

std::string channel::nonsense(std::string_view path) const {
  return fmt::format("{}: sent an invalid etcd reply to {}", name(), request_of(path));
}

}  // namespace lockmark::etcd
