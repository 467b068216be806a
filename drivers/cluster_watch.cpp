#include "drivers/cluster_watch.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "harness/base/async/resolver.hpp"
#include "harness/base/lists.hpp"

namespace lockmark {
namespace {

// A balancer that picks one of two servers at random hides the second once in 4,096 surveys.
constexpr unsigned thorough_connections = 13;
constexpr unsigned few_connections = 4;
constexpr duration sample_timeout = std::chrono::seconds{2};
constexpr duration min_poll_timeout = std::chrono::seconds{1};
constexpr duration between_surveys = std::chrono::milliseconds{200};
constexpr duration wait_for_poll = std::chrono::milliseconds{250};
constexpr unsigned polls_per_recheck = 5;  // of a defect

std::string role_key(const server_sample& sample) {
  return fmt::format("{}\n{}\n{}", sample.host, sample.id, sample.read_only);
}

}  // namespace

cluster_watch::cluster_watch(loop& l, std::vector<host_port> hosts, server_sampler& sampler,
                             cluster_rules rules)
    : loop_(l),
      hosts_(std::move(hosts)),
      sampler_(sampler),
      rules_(rules),
      background_(l),
      polled_(l) {}

task<cluster_status> cluster_watch::inspect(inspection depth, time_point deadline) {
  if (depth == inspection::thorough) {
    co_await background_.join();
    first_reply_by_ = deadline;
    co_await survey(thorough_connections, deadline);
    if (!unreachable_.empty()) throw no_server(unreachable_);
  } else if (background_.size() == 0) {
    polled_.clear();
    background_.spawn(poll());
    const time_point soon = std::min(deadline, loop_.now() + wait_for_poll);
    co_await polled_.wait_until(soon);
  }
  cluster_status latest = status_;
  status_.primaries.clear();  // unknown until the next poll ends
  co_return latest;
}

task<cluster_status> cluster_watch::inspect_with_marker(server_admin& admin, inspection depth,
                                                        time_point deadline) {
  if (depth == inspection::quick) co_return co_await inspect(depth, deadline);
  const time_point halfway = deadline - (deadline - loop_.now()) / 2;
  has_marker_ = false;
  try {
    co_await admin.heartbeat(deadline);
  } catch (const no_server&) {
    if (loop_.now() > halfway) throw;  // otherwise the survey may find the cause
  }
  co_await background_.join();
  co_await survey(thorough_connections, deadline, has_marker_);
  co_return status_;
}

// The new leader is seen both before and after the old one, so a failover cannot pass for a split.
task<cluster_status> cluster_watch::inspect_with_connection(
    std::function<task<server_sample>()> own, inspection depth, time_point deadline) {
  cluster_status status = co_await inspect(depth, deadline);
  if (status.is != cluster_status::defect::none || former_leaders_.empty()) co_return status;
  server_sample kept = co_await own();
  if (!kept.is_writable() || !former_leaders_.contains(kept.id)) {
    former_leaders_.clear();
    co_return status;
  }
  kept.cluster = kept.id;
  std::vector<server_sample> samples = co_await sample_all(1, deadline);
  const cluster_status compared = judge(std::move(samples), std::move(kept));
  if (compared.is == cluster_status::defect::split) status = compared;
  status.primaries.clear();  // the old leader still leads
  co_return status;
}

cluster_status cluster_watch::judge(std::vector<server_sample> samples,
                                    std::optional<server_sample> witness) const {
  cluster_status status = judge_samples(samples, rules_);
  if (!witness || status.is != cluster_status::defect::none) return status;
  witness->host = hosts_.size();
  witness->address = "an earlier connection";
  samples.push_back(std::move(*witness));
  const cluster_status with_witness = judge_samples(samples, rules_);
  return with_witness.is == cluster_status::defect::split ? with_witness : status;
}

task<void> cluster_watch::close() {
  closing_ = true;
  co_await background_.join();
}

task<void> cluster_watch::sample_address(round& r, sample_request request) {
  host_port at = hosts_[request.host];
  if (!request.address.empty()) at.host = request.address;
  unsigned failures = 0;
  for (unsigned n = 0; n < r.connections && !closing_; ++n) {
    const time_point began = loop_.now();
    const bool has_enough = began >= r.hurry_at || sampler_.is_costly();
    if (n > 0 && (began >= r.deadline || (n >= few_connections && has_enough))) break;
    request.deadline = std::min(began + sample_timeout, r.deadline);
    if (n == 0 && hosts_.size() == 1 && request.address.empty()) {
      request.deadline = std::max(request.deadline, first_reply_by_);
    }
    server_sample found;
    try {
      found = co_await sampler_.sample(request);
    } catch (const no_server& error) {
      found.failure = error.what();
      found.may_retry = false;
    } catch (const usage_error& error) {
      found.failure = error.what();
      found.may_retry = false;
    }
    found.host = request.host;
    found.address = lockmark::to_string(at);
    if (found.failure.empty() && request.in_survey) {
      slowest_ = std::max(slowest_, loop_.now() - began);
    }
    request.is_repeat = request.is_repeat || found.is_writable();
    failures = found.failure.empty() ? 0 : failures + 1;
    if (n == 0 && request.in_survey && loop_.now() >= r.deadline && found.unproven.empty()) {
      found.unproven = fmt::format("{} was too slow for more than one connection", found.address);
    }
    r.samples.push_back(found);
    if (!found.may_retry || failures == 2) break;  // one failure may be a balancer's dead server
  }
}

task<void> cluster_watch::sample_host(round& r, std::size_t host) {
  time_point limit = std::min(loop_.now() + sample_timeout, r.deadline);
  if (hosts_.size() == 1) limit = std::max(limit, first_reply_by_);
  resolved_host found = co_await resolve_host(loop_, hosts_[host].host, limit);
  if (found.error) {
    server_sample failed;
    failed.host = host;
    failed.address = lockmark::to_string(hosts_[host]);
    failed.failure = fmt::format("{}: {}", failed.address, found.error.message());
    r.samples.push_back(std::move(failed));
    co_return;
  }
  if (found.addresses.size() == 1) found.addresses.front().clear();
  scope tasks{loop_};
  for (const std::string& address : found.addresses) {
    const sample_request request{.host = host, .address = address, .in_survey = r.connections > 1};
    tasks.spawn(sample_address(r, request));
  }
  co_await tasks.join();
}

task<std::vector<server_sample>> cluster_watch::sample_all(unsigned connections,
                                                           time_point deadline) {
  const time_point halfway = deadline - (deadline - loop_.now()) / 2;
  round r{.connections = connections, .hurry_at = halfway, .deadline = deadline};
  scope tasks{loop_};
  for (std::size_t host = 0; host < hosts_.size(); ++host) tasks.spawn(sample_host(r, host));
  co_await tasks.join();
  if (connections > 1) co_await sampler_.end_survey();
  std::ranges::stable_sort(r.samples, {}, &server_sample::host);
  co_return std::move(r.samples);
}

task<void> cluster_watch::survey(unsigned connections, time_point deadline, bool expects_marker) {
  std::optional<server_sample> witness = witness_;
  if (expects_marker && !witness) witness.emplace();
  if (expects_marker) witness->sees_marker = true;
  const time_point halfway = deadline - (deadline - loop_.now()) / 2;
  std::vector<server_sample> samples = co_await sample_all(connections, halfway);
  cluster_status found = judge(samples, witness);
  if (found.is != cluster_status::defect::none && !closing_) {
    const time_point again_at = std::min(loop_.now() + between_surveys, deadline);
    co_await loop_.sleep_until(again_at);
    samples = co_await sample_all(connections, deadline);
    const std::string suspicion = std::exchange(found, judge(samples, witness)).reason;
    if (found.is == cluster_status::defect::none) {
      found.unproven = "only one of two checks found that " + suspicion;
    }
  }
  for (const server_sample& sample : samples) {
    if (sample.failure.empty()) known_.insert(role_key(sample));
    if (rules_.has_lasting_id && !witness_ && !sample.cluster.empty()) {
      witness_ = server_sample{.name = sample.name, .cluster = sample.cluster};
    }
  }
  const std::vector<std::string> failures = distinct(samples, &server_sample::failure);
  const bool has_answer =
      std::ranges::any_of(failures, [](const auto& why) { return why.empty(); });
  unreachable_ = has_answer ? "" : joined(failures, {}, "; ");
  first_reply_by_ = {};
  status_ = std::move(found);
  polls_since_survey_ = 0;
  note_primary(samples);
}

task<void> cluster_watch::poll() {
  const duration timeout = std::clamp(2 * slowest_, min_poll_timeout, sample_timeout);
  const time_point poll_by = loop_.now() + timeout;
  const std::vector<server_sample> samples = co_await sample_all(1, poll_by);
  if (needs_survey(samples) && !closing_) {
    const time_point survey_by = loop_.now() + 2 * timeout;
    co_await survey(few_connections, survey_by);
  } else {
    note_primary(samples);
  }
  polled_.set();
}

bool cluster_watch::needs_survey(const std::vector<server_sample>& samples) {
  bool is_new = false;
  for (const server_sample& sample : samples) {
    if (sample.failure.empty() && known_.insert(role_key(sample)).second) is_new = true;
  }
  if (is_new) return true;
  if (status_.is != cluster_status::defect::none) return ++polls_since_survey_ >= polls_per_recheck;
  // Without epochs, another leader may be a second one behind a balancer.
  const server_sample* report = leader_report(samples);
  if (report != nullptr && report->epoch == 0 && report->leader != leader_) return true;
  return judge(samples, witness_).is != cluster_status::defect::none;
}

void cluster_watch::note_primary(const std::vector<server_sample>& samples) {
  status_.primaries.clear();
  const server_sample* report = leader_report(samples);
  if (report == nullptr || report->epoch < epoch_ || status_.is == cluster_status::defect::split) {
    return;
  }
  if (!leader_.empty()) former_leaders_.insert(leader_);
  leader_ = report->leader;
  former_leaders_.erase(leader_);
  epoch_ = report->epoch;
  const auto itself = std::ranges::find(samples, leader_, &server_sample::id);
  const std::string name = itself == samples.end() ? leader_ : describe_sample(*itself);
  status_.primaries[""] = names_.try_emplace(leader_, name).first->second;
}

std::string lock_claims::cluster_of(const std::string& id, bool got_lock) {
  const std::size_t earlier = holders_.count(id);
  if (!got_lock) return earlier > 0 ? id : "";
  holders_.insert(id);
  return earlier == 0 ? id : fmt::format("{} (clone {})", id, earlier);
}

}  // namespace lockmark
