#include "studies/audit/slow_requests.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/process/interrupts.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/text/text.hpp"
#include "runner/jobs/run_names.hpp"
#include "runner/servers/admins.hpp"
#include "studies/audit/audit_subject.hpp"
#include "studies/audit/stage/request_log.hpp"

namespace lockmark::cli {
namespace {

using audit::request_log;
using audit::timed_message;

std::string time_phrase(duration d) {
  return report::duration_text(d.count());
}

std::string shortened(const std::string& text, std::size_t longest) {
  return text.size() <= longest ? text : text.substr(0, longest - 3) + "...";
}

std::string request_phrase(const timed_message& m) {
  constexpr std::size_t longest = 60;
  return fmt::format("\"{}\" on {}", shortened(m.text, longest), m.server);
}

// Requests to several servers may overlap.
duration time_in_requests(const std::vector<timed_message>& in_order) {
  duration sum{};
  time_point counted_until{};
  for (const timed_message& m : in_order) {
    const time_point end = m.sent + m.took.value_or(duration{});
    sum += std::max(end - std::max(m.sent, counted_until), duration{});
    counted_until = std::max(counted_until, end);
  }
  return sum;
}

std::string explain_call(const request_log& log, std::string_view call, duration took) {
  std::vector<timed_message> requests = log.lone;
  std::erase_if(requests, [call](const timed_message& m) { return m.call != call || !m.took; });
  const std::string whole = fmt::format("of a lone {}'s {}", call, time_phrase(took));
  const duration in_requests = time_in_requests(requests);
  if (requests.empty() || 2 * in_requests < took) {
    return fmt::format("requests take only {} {}; the rest is spent inside the client",
                       time_phrase(in_requests), whole);
  }
  // Requests that are pipelined behind a slow one take as long as it does.
  const duration longest =
      std::ranges::max(requests, {}, &timed_message::took).took.value_or(duration{});
  const timed_message& slowest = *std::ranges::find_if(
      requests, [longest](const timed_message& m) { return m.took >= longest * 19 / 20; });
  if (3 * longest >= 2 * in_requests) {
    return fmt::format("{} takes {} {}", request_phrase(slowest), time_phrase(longest), whole);
  }
  return fmt::format("{} take {} {}; the slowest is {}, with {}",
                     counted(requests.size(), "request"), time_phrase(in_requests), whole,
                     request_phrase(slowest), time_phrase(longest));
}

// Names the step that took most of the time after the release. `usual_ns`: the run's mean delay.
std::string explain_handoff(const request_log& log, double usual_ns) {
  const std::string whole = "one hand-off took " + time_phrase(log.handoff_took);
  if (4 * static_cast<double>(log.handoff_took.count()) < usual_ns) {
    return whole + ", so it does not show the delay";
  }
  const auto release = std::ranges::find(log.handoff, "release", &timed_message::call);
  if (release != log.handoff.end() && 2 * (release->sent - log.release_began) >= log.handoff_took) {
    return fmt::format("{}, because the holder sent {} only {} after its release began", whole,
                       request_phrase(*release), time_phrase(release->sent - log.release_began));
  }
  time_point quiet_since = log.release_began;
  for (const timed_message& m : log.handoff) {
    if (m.call != "acquire") continue;
    const time_point begin = std::max(m.sent, log.release_began);
    const time_point end = m.sent + m.took.value_or(duration{});
    if (2 * (begin - quiet_since) >= log.handoff_took) {
      return fmt::format("{}, and the waiter woke late: it had no traffic for {} before {}", whole,
                         time_phrase(begin - quiet_since), request_phrase(m));
    }
    if (2 * (end - begin) >= log.handoff_took) {
      return fmt::format("{}, and the waiter spent {} in {}", whole, time_phrase(end - begin),
                         request_phrase(m));
    }
    quiet_since = std::max(quiet_since, end);
  }
  const duration after_last = log.release_began + log.handoff_took - quiet_since;
  if (2 * after_last < log.handoff_took) return whole + ", and no single step dominates it";
  return fmt::format("{}, and the waiter's acquire returned {} after its last message", whole,
                     time_phrase(after_last));
}

std::string explain_log(const request_log& log, const run::result& r) {
  const run::cause_kind kind = r.bottleneck ? r.bottleneck->kind : run::cause_kind::none;
  if (log.is_opaque)
    return "the traffic cannot be read, because it is encrypted or its protocol is unknown";
  if (log.lone.empty() && log.failure.empty()) {
    return "the traffic cannot be read, because the client did not use the address of lockmark's "
           "proxy";
  }
  if (log.lone.empty() || (kind == run::cause_kind::late_wake && log.handoff_took == duration{})) {
    return "the requests could not be recorded" + (log.failure.empty() ? "" : ": " + log.failure);
  }
  if (kind == run::cause_kind::late_wake)
    return explain_handoff(log, r.found.waits.handoff_ns / std::max(1.0, r.found.waits.handoffs));
  if (kind == run::cause_kind::slow_release) return explain_call(log, "release", log.release_took);
  return explain_call(log, "acquire", log.acquire_took);
}

std::vector<stored::request> request_records(const std::vector<timed_message>& all,
                                             time_point origin) {
  constexpr std::size_t most_messages = 30;
  constexpr std::size_t longest_text = 120;
  std::vector<stored::request> list;
  for (const timed_message& m : all) {
    if (list.size() == most_messages) break;
    list.push_back(
        {.call = std::string(m.call),
         .at_ns = static_cast<double>((m.sent - origin).count()),
         .duration_ns = m.took.transform([](duration d) { return stored::time_value{d.count()}; }),
         .notification = m.is_notification,
         .server = m.server,
         .text = shortened(m.text, longest_text)});
  }
  return list;
}

// A Sentinel or a cluster names its primaries itself. The run has read their CPU use by address.
void add_discovered_servers(const run::result& r, audit::subject& s) {
  for (const auto& counter : r.server) {
    std::string_view name = counter.first;
    if (take_prefix(name, "cpu_us.") && !name.starts_with('[')) s.hidden_servers.emplace_back(name);
  }
}

std::optional<request_log> log_of(const catalogue& known, resolved_target& where,
                                  const run::result& r) {
  if (!r.has_server) return std::nullopt;
  config::job job = r.job;
  audit::subject s = audit_subject(known, where, job);
  if (s.in_process) return std::nullopt;
  if (config::parse_target(s.target).value().tls.on) return request_log{.is_opaque = true};
  s.new_run_id = [id = new_run_id()] { return id; };
  if (s.hidden_servers.empty()) add_discovered_servers(r, s);
  const admin_maker make_admin = admin_for(where, job, s.new_run_id());
  return audit::log_requests(s, job.rtt, [] { return interrupts() > 0; }, make_admin);
}

}  // namespace

bool should_record_requests(const run::result& r) {
  return r.bottleneck && r.bottleneck->is_in_requests && r.how == run::ending::complete &&
         r.job.faults.empty() && interrupts() == 0;
}

stored::waits_section::requests_section record_requests(const catalogue& known,
                                                        resolved_target& where,
                                                        const run::result& r) {
  const std::optional<request_log> found = log_of(known, where, r);
  const request_log log = found.value_or(request_log{});
  const std::string text =
      found ? explain_log(log, r)
            : "the traffic cannot be read, because the target has no TCP address";
  return {.text = text,
          .lone = log.is_opaque ? std::vector<stored::request>{}
                                : request_records(log.lone, log.lone_began),
          .handoff = request_records(log.handoff, log.release_began)};
}

}  // namespace lockmark::cli
