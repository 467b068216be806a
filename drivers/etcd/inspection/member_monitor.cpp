#include "drivers/etcd/inspection/member_monitor.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "drivers/etcd/connection/required_call.hpp"
#include "drivers/etcd/inspection/metrics_page.hpp"

namespace lockmark::etcd {
namespace {

constexpr duration optional_timeout = std::chrono::seconds{2};
constexpr std::size_t max_members = 32;

member_status status_on(std::string_view page) {
  const auto number = [&](std::string_view name) {
    return static_cast<std::int64_t>(std::min(gauge_in(page, name).value_or(0), 1e18));
  };
  member_status told;
  told.version = labelled_in(page, "etcd_server_version", "server_version");
  const std::string_view id = labelled_in(page, "etcd_server_id", "server_id");
  told.member = 1;  // if the page has no id
  std::from_chars(id.data(), id.data() + id.size(), told.member, 16);
  // The page does not identify another member that leads.
  if (number("etcd_server_has_leader") > 0) {
    told.leader = number("etcd_server_is_leader") > 0 ? told.member : ~told.member;
  }
  told.size = number("etcd_mvcc_db_total_size_in_bytes");
  told.in_use = number("etcd_mvcc_db_total_size_in_use_in_bytes");
  told.at = number("etcd_debugging_mvcc_current_revision");
  const bool unlimited = page.find("\netcd_server_quota_backend_bytes -") != page.npos;
  told.quota = unlimited ? -1 : number("etcd_server_quota_backend_bytes");
  return told;
}

void update(member_report& report, member_status now) {
  const member_status& before = report.status;
  const bool same_size = now.size == before.size && now.in_use == before.in_use;
  const bool comparable = same_size && before.at > 0 && now.at >= before.at;
  report.uncommitted = comparable ? report.uncommitted + (now.at - before.at) : 0;
  if (now.quota == 0) now.quota = before.quota;
  report.status = std::move(now);
}

// The address in "https://host:2379". The text is the server's, so it must not get to name a
// password file or any other URL parameter.
std::optional<host_port> address_in(std::string_view url) {
  if (!url.starts_with("http://") && !url.starts_with("https://")) return std::nullopt;
  const std::string authority{url.substr(url.find("//") + 2)};
  if (authority.find_first_of("?@%/,;=& ") != authority.npos) return std::nullopt;
  const auto parsed = config::parse_target("etcd://" + authority);
  if (!parsed || parsed->hosts.empty()) return std::nullopt;
  return parsed->hosts.front();
}

}  // namespace

time_point optional_deadline(time_point now, time_point deadline) {
  return now + std::min(optional_timeout, (deadline - now) / 2);
}

member_monitor::member_monitor(loop& l, const servers& where, depth wanted)
    : loop_(l), where_(where), depth_(wanted), tasks_(l), probe_ended_(l) {
  for (const host_port& at : where.hosts) add(at);
}

member_monitor::source& member_monitor::add(const host_port& at) {
  sources_.push_back({.where = where_, .report = {lockmark::to_string(at)}});
  sources_.back().where.hosts = {at};
  return sources_.back();
}

void member_monitor::add_listed_members() {
  for (const listed_member& member : std::exchange(listed_, {})) {
    const auto advertised = address_in(member.client_url);
    if (!advertised || sources_.size() >= max_members) continue;
    const auto mapped = where_.nat.find(*advertised);
    const host_port& at = mapped == where_.nat.end() ? *advertised : mapped->second;
    const auto covers = [&](const source& s) {
      return s.where.hosts.front() == at ||
             (s.report.status.member == member.id && s.quota_id == member.id);
    };
    if (std::ranges::none_of(sources_, covers)) add(at).listed_id = member.id;
  }
}

task<void> member_monitor::refresh(time_point deadline, duration patience) {
  const bool first = !sources_.front().probed;
  co_await probe_all(deadline, patience, first);
  const std::size_t known = sources_.size();
  add_listed_members();
  if (first && sources_.size() > known) co_await probe_all(deadline, patience, first);
}

task<void> member_monitor::probe_all(time_point deadline, duration patience, bool first) {
  const time_point soon = std::min(deadline, loop_.now() + patience);
  for (source& s : sources_) {
    if (first && s.probed) continue;
    if (!std::exchange(s.busy, true)) tasks_.spawn(probe(s, deadline));
  }
  // A probe ends by its deadline.
  while (first && !std::ranges::all_of(sources_, &source::probed)) co_await probe_ended_.wait();
  while (loop_.now() < soon && std::ranges::any_of(sources_, &source::busy)) {
    co_await probe_ended_.wait_until(soon);
  }
}

task<void> member_monitor::probe(source& s, time_point deadline) {
  const bool page_only = s.listed_id != 0 || (s.page_works && !s.status_works);
  bool connected = false;
  if (!page_only && !closing_) connected = co_await connect(s, deadline);
  const auto ask = [&](std::string_view path) {
    return optional_call(*s.to, path, "", optional_deadline(loop_.now(), deadline));
  };
  std::optional<member_status> status;
  if (connected) status = read_status(co_await ask(status_path));
  if (status) {
    s.status_works = true;
    if (status->quota != 0) s.quota_id = status->member;
    update(s.report, *status);
  }
  const bool needs_page = !s.probed || !status || s.report.status.quota == 0;
  if (needs_page && (connected || page_only) && !closing_) co_await read_metrics(s, deadline);
  if (connected && s.listings_left > 0 && depth_ != depth::endpoints) {
    const std::string reply = co_await ask(members_path);
    s.listings_left = reply.empty() ? s.listings_left - 1 : 0;
    if (const auto members = read_members(reply)) {
      s.report.is_grpc_proxy = !reply.empty() && members->empty();
      listed_.insert(listed_.end(), members->begin(), members->end());
    }
  }
  if (connected && !s.probed && depth_ == depth::cluster_and_alarms) {
    s.report.raised = read_alarms(co_await ask(alarm_path)).value_or(alarms{});
  }
  s.probed = true;
  s.busy = false;
  probe_ended_.set();
}

task<bool> member_monitor::connect(source& s, time_point deadline) {
  if (!s.to) s.to = channel::open(loop_, tasks_, s.where, 0, uncounted_);
  try {
    co_await s.to->require_connection(deadline);
  } catch (const no_server& why) {
    if (!s.probed) s.report.failure = why.what();
    co_return false;
  }
  s.report.failure.clear();
  s.report.issues_jwts = s.to->has_jwt();
  s.report.max_streams = s.to->max_streams().value_or(s.report.max_streams);
  co_return true;
}

task<void> member_monitor::read_metrics(source& s, time_point deadline) {
  s.page_wire = std::make_unique<transport>(loop_, where_.secure_http1);
  const metrics_page page = co_await fetch_metrics(loop_, *s.page_wire, s.where.hosts.front(),
                                                   optional_deadline(loop_.now(), deadline));
  member_status status = status_on(page.text);
  // A proxy may serve its own metrics, and an advertised address may lead to another server.
  s.page_works = status.size > 0 && (s.listed_id == 0 || s.listed_id == status.member);
  if (!s.page_works) co_return;
  if (!s.probed) s.report.clock_s = seconds_in(page.date);
  if (s.report.status.quota == 0) {
    s.report.status.quota = status.quota;
    s.quota_id = status.member;
  }
  if (!s.status_works || s.report.status.member == status.member)
    update(s.report, std::move(status));
}

std::vector<member_report> member_monitor::endpoints() const {
  std::vector<member_report> reports = all();
  reports.resize(where_.hosts.size());
  return reports;
}

std::vector<member_report> member_monitor::all() const {
  std::vector<member_report> reports;
  reports.reserve(sources_.size());
  for (const source& s : sources_) reports.push_back(s.report);
  return reports;
}

task<void> member_monitor::close() {
  closing_ = true;
  for (const source& s : sources_) {
    if (s.to) s.to->close();
    if (s.page_wire) s.page_wire->close();
  }
  co_await tasks_.join();
}

}  // namespace lockmark::etcd
