#include "drivers/zookeeper/inspection/sampler.hpp"

#include <fmt/core.h>

#include <cstdlib>
#include <utility>

#include "drivers/zookeeper/connection/four_letter.hpp"
#include "drivers/zookeeper/inspection/control_session.hpp"

namespace lockmark::zookeeper {

sampler::sampler(loop& l, const servers& where, std::string root, std::string marker)
    : loop_(l), where_(where), root_(std::move(root)), marker_(std::move(marker)) {}

task<server_sample> sampler::sample(sample_request request) {
  servers one = where_;
  one.hosts.assign(1, where_.hosts[request.host]);
  if (!request.address.empty()) one.hosts.front().host = request.address;
  server_sample result;
  // If srvr preceded every session, round-robin over two servers would send all sessions to one.
  if (!request.is_repeat) {
    const time_point halfway = request.deadline - (request.deadline - loop_.now()) / 2;
    co_await ask_role(one, result, halfway);
  }
  if (request.in_survey && result.is_writable()) {
    co_await look_for_marker(one, result, request.deadline);
  }
  co_return result;
}

// A server or proxy may deny srvr and still accept sessions.
task<void> sampler::ask_role(const servers& one, server_sample& result, time_point deadline) {
  const std::vector<word_answer> answers = co_await ask_all(loop_, one.hosts, "srvr", deadline);
  const word_answer& srvr = answers.front();
  if (!srvr.accepted) result.failure = fmt::format("{}: {}", one.name(), srvr.failure);
  if (srvr.text.find("not currently serving requests") != std::string::npos) {
    result.failure = one.name() + ": the server is starting or has no quorum";
  }
  auto fields = fields_in(srvr.text, ": ");
  const std::string mode = fields["Mode"];
  if (mode == "read-only") result.read_only = "it lost its quorum and is in read-only mode";
  if (mode.empty()) co_return;
  result.id = fmt::format("{} {}", to_string(one.hosts.front()), mode);
  if (mode == "standalone") co_return;
  result.epoch = std::strtoull(fields["Zxid"].c_str(), nullptr, 16) >> 32U;
  if (where_.hosts.size() == 1) {
    // The address may be a balancer's, and a follower does not name its leader.
    result.leader = fmt::format("the leader of epoch {}", result.epoch);
  } else if (mode == "leader") {
    result.leader = result.id;
  }
}

task<void> sampler::look_for_marker(const servers& one, server_sample& result,
                                    time_point deadline) {
  control_session control(loop_, one, root_, marker_lifetime);
  try {
    co_await control.connect(deadline);
    reply last = co_await control.zk()->sync(marker_, deadline);
    if (last.ok()) last = co_await control.zk()->exists(marker_, nullptr, deadline);
    if (last.ok() || last.ended == status::no_node) {
      result.sees_marker = last.ok();
    } else {
      result.failure = control.explain(last, "read " + marker_);
    }
  } catch (const no_server& error) {
    result.failure = error.what();
  }
  result.may_retry = result.failure.empty();
  co_await control.close(deadline);
}

}  // namespace lockmark::zookeeper
