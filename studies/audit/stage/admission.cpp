#include "studies/audit/stage/admission.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

namespace lockmark::audit {
namespace {

// A large case has three sessions with nine clients in all. Two more sessions cover the stall
// monitor and the sessions that are closing, and the stress case of a read-write lock needs
// another.
demand demand_of_lanes(const subject& s, std::uint32_t lanes) {
  constexpr std::uint64_t grants_per_audit = 5000;
  const std::uint32_t spare = s.has_reader() || s.has_writer() ? 3 : 2;
  demand load{.instances = 3 * lanes + spare,
              .clients = 3,
              .lease = s.lease,
              .session_timeout = s.session_timeout,
              .wait = s.lease,
              .longest_hold = s.lease,
              .max_grants = grants_per_audit,
              .connections = s.connections};
  // The stand-in is binding only for one connection per instance.
  if (s.is_external && !s.assumed.has(feature::session_timeout)) {
    load.instances *= load.clients;
    load.clients = 1;
  }
  return load;
}

}  // namespace

task<std::uint32_t> admit_lanes(bench& on, housekeeping::stand_in_maker stand_in,
                                std::uint32_t wanted) {
  const subject& s = on.about();
  std::string limit;
  for (std::uint32_t lanes = wanted;; lanes = lanes * 3 / 4) {
    const std::vector<finding> found = co_await housekeeping::check_limits(
        on.l(), on.direct(s.kind), stand_in, demand_of_lanes(s, lanes), patience);
    if (const auto fatal = std::ranges::find_if(found, &finding::fatal); fatal != found.end()) {
      if (lanes == 1) throw usage_error("the audit cannot run here: {}", fatal->sentence);
      if (limit.empty()) limit = fatal->sentence;
      continue;
    }
    if (lanes < wanted) {
      on.remark(fmt::format("--parallel was lowered from {} to {}, because with {}, {}", wanted,
                            lanes, wanted, limit));
    }
    for (const finding& f : found) {
      if (!f.unchecked) on.remark(f.sentence);
    }
    co_return lanes;
  }
}

}  // namespace lockmark::audit
