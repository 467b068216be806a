#include "drivers/server_sample.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "harness/base/lists.hpp"

namespace lockmark {
namespace {

using sample_list = std::vector<server_sample>;

// Sorted, so that the text does not depend on the order in which a balancer chose its servers.
template <class Filter, class Text>
std::set<std::string> sorted_texts(const sample_list& samples, Filter wanted, Text text) {
  std::set<std::string> texts;
  for (const server_sample& sample : samples) {
    if (wanted(sample)) texts.insert(text(sample));
  }
  return texts;
}

bool have_no_member_in_common(const server_sample& a, const server_sample& b) {
  if (a.members.empty() || b.members.empty()) return false;
  return std::ranges::none_of(a.members, [&](const auto& one) { return b.members.contains(one); });
}

bool do_not_share_locks(const server_sample& a, const server_sample& b) {
  if (!a.is_writable() || !b.is_writable()) return false;
  if (a.sees_marker && b.sees_marker && *a.sees_marker != *b.sees_marker) return true;
  if (have_no_member_in_common(a, b)) return true;
  return !a.cluster.empty() && !b.cluster.empty() && a.cluster != b.cluster;
}

std::string split_reason(const sample_list& samples, const cluster_rules& rules) {
  const auto is_involved = [&](const server_sample& a) {
    return std::ranges::any_of(samples, [&](const auto& b) { return do_not_share_locks(a, b); });
  };
  const std::set<std::string> servers = sorted_texts(samples, is_involved, describe_sample);
  if (servers.empty()) return "";
  return fmt::format(
      "the target leads to several servers that do not share their locks, {}{}: {}. {}",
      servers.size() == 1 ? "all at " : "", joined(servers, {}, " and "), rules.evidence,
      rules.remedy);
}

std::string read_only_reason(const sample_list& samples, const cluster_rules& rules,
                             bool all_answered) {
  const bool has_writer = std::ranges::any_of(samples, &server_sample::is_writable);
  const auto is_obstacle = [&](const server_sample& sample) {
    if (sample.read_only.empty()) return false;
    if (rules.clients == on_read_only::fail) return true;
    if (!has_writer) return all_answered;
    const auto shares_host = [&](const server_sample& other) {
      return other.host == sample.host && other.is_writable();
    };
    return rules.clients == on_read_only::try_next_host &&
           std::ranges::any_of(samples, shares_host);
  };
  const auto clause = [](const server_sample& sample) {
    return fmt::format("{} is read-only ({})", describe_sample(sample), sample.read_only);
  };
  const std::string servers = joined(sorted_texts(samples, is_obstacle, clause), {}, "; ");
  if (servers.empty()) return "";
  return fmt::format("{}: {}. {}",
                     has_writer ? "the target leads to several servers, and some are read-only"
                                : "the target has no writable server",
                     servers, rules.remedy);
}

}  // namespace

std::string describe_sample(const server_sample& sample) {
  if (sample.name.empty() || sample.name == sample.address) return sample.address;
  return fmt::format("{} via {}", sample.name, sample.address);
}

cluster_status judge_samples(const sample_list& samples, const cluster_rules& rules) {
  // A name such as localhost often has an address on which nothing listens.
  const auto is_of_dead_host = [&](const server_sample& sample) {
    return std::ranges::none_of(samples, [&](const server_sample& other) {
      return other.host == sample.host && other.failure.empty();
    });
  };
  std::set<std::string> doubts =
      sorted_texts(samples, is_of_dead_host, [](const auto& sample) { return sample.failure; });
  cluster_status status;
  status.reason = split_reason(samples, rules);
  if (!status.reason.empty()) {
    status.is = cluster_status::defect::split;
    return status;
  }
  status.reason = read_only_reason(samples, rules, doubts.empty());
  if (!status.reason.empty()) {
    status.is = cluster_status::defect::read_only;
    return status;
  }
  for (const server_sample& sample : samples) {
    if (sample.is_writable() && !sample.unproven.empty()) doubts.insert(sample.unproven);
    if (!sample.failure.empty() && !sample.may_retry) doubts.insert(sample.failure);
    if (sample.sees_marker == false) doubts.emplace("the run's marker could not be written");
  }
  status.unproven = joined(doubts, {}, "; ");
  return status;
}

const server_sample* leader_report(const sample_list& samples) {
  const server_sample* latest = nullptr;
  bool disputed = false;
  for (const server_sample& sample : samples) {
    if (sample.leader.empty() || !sample.is_writable()) continue;
    if (latest == nullptr || sample.epoch > latest->epoch) {
      latest = &sample;
      disputed = false;
    } else if (sample.epoch == latest->epoch && sample.leader != latest->leader) {
      disputed = true;
    }
  }
  return disputed ? nullptr : latest;
}

}  // namespace lockmark
