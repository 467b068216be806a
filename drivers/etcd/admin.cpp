// Housekeeping on etcd. It never compacts, defragments or disarms an alarm.
//
// The marker of a run is the key "<prefix>lockmark/<run>/.running" under a lease, because etcd ties
// nothing to a connection.
//
// The key ".removed" is written just before the keys of a run are removed, and is removed with
// them. A run that was only suspended finds that deletion in the history.
#include <fmt/format.h>

#include <algorithm>
#include <list>
#include <map>
#include <utility>

#include "drivers/cluster_watch.hpp"
#include "drivers/etcd/backend.hpp"
#include "drivers/etcd/connection/leases.hpp"
#include "drivers/etcd/connection/required_call.hpp"
#include "drivers/etcd/connection/watches.hpp"
#include "drivers/etcd/inspection/keyspace.hpp"
#include "drivers/etcd/inspection/member_monitor.hpp"
#include "drivers/etcd/inspection/quota.hpp"
#include "harness/api/server_admin.hpp"
#include "harness/base/quota_baseline.hpp"
#include "harness/base/run_id.hpp"

namespace lockmark::etcd {
namespace {

constexpr const char* marker_name = ".running";
constexpr const char* removal_note = ".removed";
// A watch has no reply that marks the end of the history. etcd replays it every 100 ms.
constexpr duration replay_within = std::chrono::seconds{2};
constexpr duration brief_wait = std::chrono::milliseconds{250};

void note_status(const member_status& status, server_sample& sample) {
  const auto name_of = [](std::uint64_t member) { return fmt::format("member {:x}", member); };
  sample.id = name_of(status.member);
  if (status.leader != 0) sample.leader = name_of(status.leader);
  sample.name = sample.id;
  sample.epoch = status.term;
  if (status.cluster != 0) sample.cluster = fmt::format("{:x}", status.cluster);
  if (status.is_learner) sample.read_only = "it is a learner";
}

// Identifies the etcd member that a connection reaches; see drivers/cluster_watch.hpp.
//
// Clusters that were restored from one data directory, or started with the same flags, have the
// same cluster id. A survey therefore also looks for the run's marker with a linearizable read.
class sampler final : public server_sampler {
 public:
  static constexpr cluster_rules rules{
      .clients = on_read_only::fail,
      .evidence = "their cluster ids differ, or a key written to one is missing on another",
      .remedy = "Use only the voting members of one cluster",
      .has_lasting_id = true};

  sampler(loop& l, std::string url, std::string marker)
      : loop_(l),
        url_(std::move(url)),
        where_(servers_at(url_)),
        marker_(std::move(marker)),
        tasks_(l) {}

  task<server_sample> sample(sample_request request) override {
    source& s = source_for(request);
    if (s.to && (request.in_survey || !is_costly() || !s.to->connected())) {
      std::exchange(s.to, nullptr)->close();
    }
    if (!s.to) s.to = channel::open(loop_, tasks_, s.where, 0, uncounted_);
    server_sample result;
    const bool up = co_await s.to->connected_at_once(request.deadline);
    if (!up) {
      result.failure = s.to->unreachable().what();
      s.to->close();
      co_return result;
    }
    const time_point halfway = optional_deadline(loop_.now(), request.deadline);
    std::string reply = co_await optional_call(*s.to, status_path, "", halfway);
    if (const auto status = read_status(reply)) note_status(*status, result);
    if (request.in_survey && result.is_writable()) {
      reply = co_await optional_call(*s.to, range_path, get_request(marker_), request.deadline);
      if (const auto marker = read_found(reply)) {
        result.sees_marker = !marker->key.empty();
      } else {
        result.unproven = "a member did not answer a read of the run's marker";
      }
    }
    if (!is_costly()) s.to->close();
    co_return result;
  }

  // A login costs the server a bcrypt hash.
  bool is_costly() const override { return !where_.user.empty(); }

  // Must be called last if sample() was called.
  task<void> close() {
    for (const source& s : sources_) {
      if (s.to) s.to->close();
    }
    co_await tasks_.join();
  }

 private:
  struct source {
    std::string address;
    std::size_t host = 0;
    servers where;  // with one host
    std::shared_ptr<channel> to{};
  };

  source& source_for(const sample_request& request) {
    for (source& s : sources_) {
      if (s.host == request.host && s.address == request.address) return s;
    }
    servers one = one_server_at(url_, request.host, request.address);
    sources_.push_back({.address = request.address, .host = request.host, .where = std::move(one)});
    return sources_.back();
  }

  loop& loop_;
  const std::string url_;
  const servers where_;
  const std::string marker_;
  scope tasks_;
  traffic uncounted_;
  std::list<source> sources_;
};

class etcd_admin final : public server_admin {
 public:
  etcd_admin(loop& l, const driver_setup& setup)
      : loop_(l),
        where_(servers_at(setup.target)),
        prefix_(setup.run_names.prefix),
        run_(run_prefix(prefix_, setup.run_names.run)),
        tasks_(l),
        members_(l, where_, member_monitor::depth::cluster),
        sampler_(l, setup.target, run_ + marker_name),
        cluster_(l, where_.hosts, sampler_, sampler::rules) {}

  task<void> heartbeat(time_point deadline) override {
    // On a full database, even the marker's write would raise NOSPACE.
    if (!quota_read_) co_await read_quota(loop_.now() + (deadline - loop_.now()) / 2, {});
    if (quota_.stop_reason) co_return;
    // Near the limit, a silent member must not hold up the next quota check.
    if (load_started_ && quota_.recheck_after < heartbeat_interval) {
      deadline = std::min(deadline, loop_.now() + std::max(quota_.recheck_after, brief_wait));
    }
    co_await connect(deadline);
    // The lease expires if the process is paused. The second pass replaces it.
    for (int pass = 0; pass < 2; ++pass) {
      if (marker_ && marker_->over && expired_after_ == 0) expired_after_ = marked_at_;
      if (!marker_ || marker_->over) marker_ = co_await leases_->grant(marker_lifetime, deadline);
      if (!marker_) break;
      const std::string put = put_request(run_ + marker_name, marker_->id);
      const answer said = co_await channel_->call(put_path, put, deadline);
      if (said.ok()) {
        marked_at_ = read_found(said.body).value_or(found{}).at;  // all replies have this header
        co_return cluster_.note_marker();
      }
      if (said.what != trouble::lease_gone) break;
      marker_->over = true;
    }
    throw channel_->unreachable();
  }

  task<removal> check_removal(time_point deadline) override {
    const revision from = std::exchange(expired_after_, 0);
    if (from == 0) co_return removal::none;
    const time_point until = std::min(deadline, loop_.now() + replay_within);
    const watch_board::ending end =
        co_await watches_->deletion_of(run_ + removal_note, from, replay_within, until);
    if (end == watch_board::ending::deadline) co_return removal::none;
    co_return end == watch_board::ending::deleted ? removal::certain : removal::possible;
  }

  task<quota_status> check_quota(time_point deadline) override {
    // The load waits for the first check, so that one waits for a slow server to report its quota.
    const auto has_quota = [](const member_report& m) { return m.status.quota != 0; };
    const bool patient =
        !std::exchange(load_started_, true) && std::ranges::none_of(members_.all(), has_quota);
    const duration patience =
        patient ? deadline - loop_.now() : std::min(quota_.recheck_after, brief_wait);
    co_await read_quota(deadline, patience);
    if (std::ranges::any_of(members_.all(), &member_report::has_status)) co_return quota_;
    co_await connect(deadline);
    const found now = co_await read(get_request(run_ + marker_name), deadline);
    const revision first = quota_baseline("revision of " + where_.name(), now.at);
    co_return quota_of_revisions(now.at - first, bytes_per_grant(run_), where_.quota_share);
  }

  task<cluster_status> inspect_cluster(inspection depth, time_point deadline) override {
    const bool was_marked = marker_ != nullptr;
    cluster_status status = co_await cluster_.inspect_with_marker(*this, depth, deadline);
    if (!was_marked && marker_) {
      co_await leases_->end(marker_, deadline);
      marker_.reset();
    }
    co_return status;
  }

  // Reads the first key of each directory and skips the others.
  task<std::vector<stored_run>> list_runs(time_point deadline) override {
    co_await connect(deadline);
    const std::string root = root_prefix(prefix_);
    std::vector<stored_run> runs;
    for (std::string from = root;;) {
      const found next = co_await read(next_key_request(root, from), deadline);
      if (!next.key.starts_with(root) || next.key < from) co_return runs;
      const std::size_t slash = next.key.find('/', root.size());
      if (slash == std::string::npos) {
        from = next.key + '\0';
        continue;
      }
      const std::string id = next.key.substr(root.size(), slash - root.size());
      from = end_of(run_prefix(prefix_, id));
      if (!is_run_id(id)) continue;
      stored_run run = co_await describe_run(id, deadline);
      runs.push_back(std::move(run));
    }
  }

  // The run's leases expire by themselves.
  task<void> remove_run(std::string id, time_point deadline) override {
    if (!is_run_id(id)) throw usage_error("{} is not the id of a lockmark run", id);
    co_await connect(deadline);
    co_await read_quota(optional_deadline(loop_.now(), deadline), {});
    if (!quota_.stop_reason) {
      const std::string put = put_request(run_prefix(prefix_, id) + removal_note, 0);
      co_await channel_->call(put_path, put, deadline);
    }
    co_await delete_prefix(loop_, *channel_, run_prefix(prefix_, id), deadline);
  }

  task<void> close(time_point deadline) override {
    if (channel_) {
      co_await leases_->end_all(deadline);
      channel_->close();
    }
    co_await members_.close();
    co_await cluster_.close();
    co_await sampler_.close();
    co_await tasks_.join();
  }

 private:
  task<void> connect(time_point deadline) {
    if (!channel_) {
      channel_ = channel::open(loop_, tasks_, where_, 0, uncounted_);
      leases_ = std::make_unique<lease_keeper>(loop_, tasks_, *channel_, uncounted_);
      watches_ = std::make_unique<watch_board>(loop_, *channel_, uncounted_);
    }
    co_await channel_->require_connection(deadline);
  }

  task<found> read(std::string request, time_point deadline) {
    return required_range(loop_, *channel_, std::move(request), deadline);
  }

  task<void> read_quota(time_point deadline, duration patience) {
    co_await members_.refresh(deadline, patience);
    quota_ = quota_of(with_budgets(members_.all(), where_.quota_share), bytes_per_grant(run_));
    quota_read_ = true;
  }

  task<stored_run> describe_run(std::string id, time_point deadline) {
    const std::string keys = run_prefix(prefix_, id);
    const found newest = co_await read(newest_key_request(keys), deadline);
    const found marker = co_await read(get_request(keys + marker_name), deadline);
    // The newest revision falls as the leases of a dead run expire, which is not activity.
    revision& highest = highest_revision_[id];
    highest = std::max(highest, newest.modified);
    stored_run run;
    run.id = id;
    run.contents =
        fmt::format("{} key{} under {}", newest.count, newest.count == 1 ? "" : "s", keys);
    run.marker = marker.key.empty() ? run_marker::absent : run_marker::unexpired;
    run.activity = std::to_string(highest);
    co_return run;
  }

  loop& loop_;
  const servers where_;
  const std::string prefix_;
  const std::string run_;
  traffic uncounted_;
  scope tasks_;
  member_monitor members_;
  sampler sampler_;
  cluster_watch cluster_;
  std::shared_ptr<channel> channel_;
  std::unique_ptr<lease_keeper> leases_;
  std::unique_ptr<watch_board> watches_;
  std::shared_ptr<lease> marker_;
  quota_status quota_;
  bool quota_read_ = false;
  bool load_started_ = false;
  revision marked_at_ = 0;      // by the latest heartbeat
  revision expired_after_ = 0;  // that revision when the marker expired; 0 if it has not
  std::map<std::string, revision> highest_revision_;  // by run id
};

}  // namespace

std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup) {
  return std::make_unique<etcd_admin>(l, setup);
}

}  // namespace lockmark::etcd
