#include "drivers/etcd/inspection/sampler.hpp"

#include <fmt/core.h>

#include <utility>

#include "drivers/etcd/connection/required_call.hpp"
#include "drivers/etcd/inspection/member_monitor.hpp"

namespace lockmark::etcd {
namespace {

void note_status(const member_status& status, server_sample& sample) {
  const auto name_of = [](std::uint64_t member) { return fmt::format("member {:x}", member); };
  sample.id = name_of(status.member);
  if (status.leader != 0) sample.leader = name_of(status.leader);
  sample.name = sample.id;
  sample.epoch = status.term;
  if (status.cluster != 0) sample.cluster = fmt::format("{:x}", status.cluster);
  if (status.is_learner) sample.read_only = "it is a learner";
}

}  // namespace

sampler::sampler(loop& l, std::string url, std::string marker)
    : loop_(l),
      url_(std::move(url)),
      where_(servers_at(url_)),
      marker_(std::move(marker)),
      tasks_(l) {}

sampler::source& sampler::source_for(const sample_request& request) {
  for (source& s : sources_) {
    if (s.host == request.host && s.address == request.address) return s;
  }
  servers one = one_server_at(url_, request.host, request.address);
  sources_.push_back({.address = request.address, .host = request.host, .where = std::move(one)});
  return sources_.back();
}

task<server_sample> sampler::sample(sample_request request) {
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

task<void> sampler::close() {
  for (const source& s : sources_) {
    if (s.to) s.to->close();
  }
  co_await tasks_.join();
}

}  // namespace lockmark::etcd
