#include "drivers/etcd/connection/watches.hpp"

#include <algorithm>
#include <utility>

namespace lockmark::etcd {
namespace {

constexpr int refused_code = 2;  // a watch that ends has words, and no code

watch_board::ending ending_for(trouble why) {
  const bool temporary = why == trouble::token_ended || why == trouble::needs_login ||
                         why == trouble::watch_lost || why == trouble::not_now ||
                         why == trouble::unknown;
  return temporary ? watch_board::ending::lost : watch_board::ending::refused;
}

}  // namespace

task<watch_board::ending> watch_board::deletion_of(std::string key, revision from,
                                                   duration patience, time_point deadline) {
  if (stream_.failed) channel_.end_talk(std::exchange(stream_, {}).id);
  const std::int64_t id = ++last_id_;
  watch mine{loop_};
  mine.request = watch_request(id, key, from);
  if (stream_.id == 0) {
    stream_.id = channel_.start_talk(watch_path, mine.request, *this);
    if (stream_.id == 0) co_return ending::lost;
    stream_.creating = id;
    stream_.creating_since = loop_.now();
  } else {
    stream_.queued.push_back(id);
  }
  watches_.emplace(id, &mine);
  send_queued();
  while (mine.end == ending::deadline && loop_.now() < deadline) {
    const bool unconfirmed =
        stream_.ids != id_source::client && !mine.server_id && stream_.creating != 0;
    const time_point overdue = unconfirmed ? stream_.creating_since + patience : time_point::max();
    if (loop_.now() >= overdue) fail_stream(ending::unconfirmed);
    co_await mine.news.wait_until(std::min(deadline, overdue));
  }
  watches_.erase(id);
  if (mine.server_id) {
    stream_.by_server_id.erase(*mine.server_id);
    channel_.say(stream_.id, unwatch_request(*mine.server_id));
  }
  co_return mine.end;
}

void watch_board::send_queued() {
  while (stream_.creating == 0 && !stream_.queued.empty()) {
    const auto next = watches_.find(stream_.queued.front());
    stream_.queued.pop_front();
    if (next == watches_.end()) continue;
    channel_.say(stream_.id, next->second->request);
    stream_.creating = next->first;
    stream_.creating_since = loop_.now();
  }
}

void watch_board::on_created(std::int64_t server_id) {
  // Proposed ids start at 1, and a proxy's at 0.
  if (stream_.ids == id_source::unknown) {
    stream_.ids = server_id == stream_.creating ? id_source::client : id_source::server;
  }
  const std::int64_t awaited = std::exchange(stream_.creating, 0);
  const auto found = watches_.find(awaited);
  if (found == watches_.end()) {
    channel_.say(stream_.id, unwatch_request(server_id));  // its client has given up
  } else {
    found->second->server_id = server_id;
    stream_.by_server_id.emplace(server_id, found->second);
  }
  send_queued();
}

bool watch_board::on_news(std::string_view message) {
  const auto news = read_watch_news(message);
  if (!news) return false;
  if (stream_.failed) return true;
  // A refusal does not identify its watch. Its usual cause is the auth token, which a stream keeps
  // from its start, so the whole stream is replaced.
  if (news->created && news->ended && !news->compacted) {
    channel_.note_error("refused a watch: " + words_of(refused_code, news->reason));
    fail_stream(ending_for(judge_status(refused_code, news->reason)));
    return true;
  }
  if (news->created && !stream_.by_server_id.contains(news->id)) on_created(news->id);
  const auto found = stream_.by_server_id.find(news->id);
  if (found == stream_.by_server_id.end()) return true;  // nobody waits any more
  if (!news->deleted && !news->ended) return true;
  if (news->deleted) ++count_.wakeups;
  found->second->end = news->deleted ? ending::deleted : ending::lost;
  found->second->news.set();
  return true;
}

void watch_board::fail_stream(ending how) {
  stream_.failed = true;
  stream_.by_server_id.clear();
  for (const auto& [id, w] : std::exchange(watches_, {})) {
    if (w->end == ending::deadline) w->end = w->server_id ? ending::lost : how;
    w->server_id.reset();
    w->news.set();
  }
}

void watch_board::on_over(trouble why) {
  fail_stream(ending_for(why));
  stream_ = {};
}

}  // namespace lockmark::etcd
