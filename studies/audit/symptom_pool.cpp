#include "studies/audit/symptom_pool.hpp"

namespace lockmark::audit {
namespace {

constexpr std::size_t least_occasions = 3;
// One unnoticed stall can fail several cases at once, so failures this close count once.
constexpr duration same_occasion = std::chrono::seconds{1};
// A long search meets more accidents, so it needs more occasions.
constexpr std::size_t attempts_per_accident = 500;

}  // namespace

void symptom_pool::add(const std::string& case_id, const attempt& done, time_point ended) {
  ++attempts_;
  if (done.is != verdict::fail || done.may_be_slowness) return;
  sightings& seen = by_cause_[done.cause];
  seen.cases.insert(case_id);
  if (seen.occasions > 0 && ended < seen.last + same_occasion) return;
  seen.last = ended;
  ++seen.occasions;
  const std::size_t needed = least_occasions + attempts_ / attempts_per_accident;
  if (seen.cases.size() > 1 && seen.occasions >= needed) confirm(done.cause);
}

}  // namespace lockmark::audit
