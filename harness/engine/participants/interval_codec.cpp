#include "harness/engine/participants/interval_codec.hpp"

#include <stdexcept>

#include "harness/base/byte_reader.hpp"
#include "harness/job/values/load_limits.hpp"

namespace lockmark::run {
namespace {

using histogram = stats::histogram;

// Numbers in groups of seven bits, lowest first; the eighth bit says that more follow.
class interval_encoder {
 public:
  void number(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) byte(value | 0x80);
    byte(value);
  }
  void count(std::int64_t value) { number(static_cast<std::uint64_t>(value)); }
  void pass(std::uint64_t value) { number(value); }
  void pass(std::int64_t value) { count(value); }
  void pass(std::uint32_t value) { number(value); }
  void pass(bool value) { number(value ? 1 : 0); }
  void text(std::string_view value) {
    number(value.size());
    bytes_ += value;
  }
  bool at_end() const { return false; }
  std::string take() { return std::move(bytes_); }

 private:
  void byte(std::uint64_t value) {
    bytes_.push_back(static_cast<char>(static_cast<unsigned char>(value)));
  }
  std::string bytes_;
};

class interval_decoder {
 public:
  explicit interval_decoder(std::string_view bytes) : in_(bytes) {}

  bool at_end() const { return in_.empty(); }
  std::uint64_t number() {
    std::uint64_t value = 0;
    for (int shift = 0; shift < 64 && !in_.empty(); shift += 7) {
      const std::uint8_t next = in_.byte();
      value |= static_cast<std::uint64_t>(next & 0x7f) << shift;
      if (next < 0x80) return value;
    }
    throw std::runtime_error(
        "a participant's measurement record is truncated in the middle of a number");
  }
  std::int64_t count() { return static_cast<std::int64_t>(number()); }
  void pass(std::uint64_t& value) { value = number(); }
  void pass(std::int64_t& value) { value = count(); }
  void pass(std::uint32_t& value) { value = static_cast<std::uint32_t>(number()); }
  void pass(bool& value) { value = number() != 0; }
  std::string_view text() {
    const std::string_view value = in_.take(number());
    if (!in_.ok()) {
      throw std::runtime_error(
          "a participant's measurement record is truncated in the middle of a string");
    }
    return value;
  }

 private:
  byte_reader in_;
};

void pass_numbers(auto& bytes, auto&... each) {
  (bytes.pass(each), ...);
}

void pass(interval_encoder& out, const histogram& h) {
  const auto counts = h.counts();
  std::uint64_t used = 0;
  for (std::size_t i = h.unused_counts(); i < h.used_counts(); ++i) used += counts[i] != 0 ? 1 : 0;
  out.number(used);
  if (used == 0) return;
  std::size_t before = 0;
  for (std::size_t i = h.unused_counts(); i < h.used_counts(); ++i) {
    if (counts[i] == 0) continue;
    out.number(i - before);
    out.count(counts[i]);
    before = i;
  }
  const histogram::exact e = h.exactly();
  out.count(e.min_ns);
  out.count(e.max_ns);
  out.number(static_cast<std::uint64_t>(e.sum_ns >> 64));
  out.number(static_cast<std::uint64_t>(e.sum_ns));
  out.count(e.clamped_low);
  out.count(e.clamped_high);
}

void pass(interval_decoder& in, histogram& h) {
  const std::uint64_t used = in.number();
  if (used == 0) return;
  std::size_t at = 0;
  for (std::uint64_t i = 0; i < used; ++i) {
    at += in.number();
    h.add_at_index(at, in.count());
  }
  histogram::exact e;
  e.min_ns = in.count();
  e.max_ns = in.count();
  e.sum_ns = static_cast<__int128>(in.number()) << 64;
  e.sum_ns |= in.number();
  e.clamped_low = in.count();
  e.clamped_high = in.count();
  h.set_exact(e);
}

void pass(interval_encoder& out, const std::optional<histogram>& h) {
  out.pass(h.has_value());
  if (h) pass(out, *h);
}

void pass(interval_decoder& in, std::optional<histogram>& h) {
  if (in.number() != 0) pass(in, h ? *h : h.emplace());
}

void pass(interval_encoder& out, const error_counts& errors) {
  pass_numbers(out, errors.unlisted, errors.failed_renewals, errors.failed_ns, errors.hung_clients);
  out.number(errors.texts.size());
  for (const error_counts::entry& e : errors.texts) {
    out.text(e.text);
    out.number(e.count);
    out.number(static_cast<std::uint64_t>(e.origin));
  }
}

void pass(interval_decoder& in, error_counts& errors) {
  pass_numbers(in, errors.unlisted, errors.failed_renewals, errors.failed_ns, errors.hung_clients);
  for (std::uint64_t n = in.number(); n > 0; --n) {
    const std::string_view cause = in.text();
    const std::uint64_t count = in.number();
    errors.add(cause, count, static_cast<error_origin>(in.number()));
  }
}

template <class Each>
void pass_list(interval_encoder& out, const std::vector<Each>& all, auto pass_one) {
  out.number(all.size());
  for (const Each& each : all) pass_one(each);
}

template <class Each>
void pass_list(interval_decoder& in, std::vector<Each>& all, auto pass_one) {
  for (std::uint64_t n = in.number(); n > 0; --n) pass_one(all.emplace_back());
}

// Later counters are at the end of a record, so that the parts of earlier versions remain readable.
constexpr counter last_leading_counter = counter::holds_stopped;

template <class Bytes, class Tally>
void pass_counts(Bytes& bytes, Tally& counts, counter last) {
  for (const counter_info& c : counters_through(last)) bytes.pass(counts[c.id]);
}

template <class Bytes, class Unchecked>
void pass_unchecked(Bytes& bytes, Unchecked& u) {
  pass_numbers(bytes, u.grants, u.in_flight_ns, u.longest_wait_ns);
  pass_list(bytes, u.clients, [&](auto& c) {
    pass_numbers(bytes, c.number, c.grants, c.failed, c.failed_wait_ns);
    pass_list(bytes, c.responses, [&](auto& b) { pass_numbers(bytes, b.value_ns, b.count); });
  });
  pass_list(bytes, u.grant_spans, [&](auto& s) { pass_numbers(bytes, s.first_ns, s.last_ns); });
  pass_list(bytes, u.finished,
            [&](auto& f) { pass_numbers(bytes, f.due_ns, f.took_ns, f.granted, f.count); });
  pass_list(bytes, u.dirty_keys, [&](auto& key) { bytes.pass(key); });
}

template <class Bytes, class Interval>
void pass_steps_and_operations(Bytes& bytes, Interval& i) {
  std::uint64_t operations = i.operations.size();
  pass_numbers(bytes, i.deadlock_victims, i.work_pool_wait_ns, operations);
  if constexpr (!std::is_const_v<Interval>) {
    if (operations > config::max_operations) {
      throw std::runtime_error("a participant's measurement record has too many operations");
    }
    i.operations.resize(operations);
  }
  for (std::size_t n = 0; n < operations; ++n) {
    pass(bytes, i.operations[n].response);
    pass_counts(bytes, i.operations[n].counts, counter::dropped);
  }
}

// Extends the lists that precede it, so that the parts of earlier versions remain readable.
template <class Bytes, class Interval>
void pass_waits(Bytes& bytes, Interval& i) {
  const auto failures = [&bytes](auto& times) {
    pass(bytes, times.refused);
    pass(bytes, times.others);
  };
  for (auto* each : {&i.failed_response, &i.failed_service}) {
    failures(each->times);
    pass_numbers(bytes, each->in_doubt_ns);
  }
  pass(bytes, i.overruns);
  pass_numbers(bytes, i.late_grants, i.longest_uncounted.value_ns, i.longest_uncounted.censored);
  for (auto& o : i.operations) {
    failures(o.failed);
    pass_numbers(bytes, o.longest_uncounted.value_ns, o.longest_uncounted.censored);
  }
  for (auto& c : i.unchecked.clients) {
    pass_numbers(bytes, c.waited_ns);
    for (auto* buckets : {&c.refusals, &c.other_failures}) {
      pass_list(bytes, *buckets, [&](auto& b) { pass_numbers(bytes, b.value_ns, b.count); });
    }
  }
  for (auto& f : i.unchecked.finished) pass_numbers(bytes, f.refused);
}

template <class Bytes, class Interval>
void pass_writes(Bytes& bytes, Interval& i) {
  auto& w = i.writes;
  for (auto& n : w.endings.counts) bytes.pass(n);
  pass_list(bytes, w.finished, [&](auto& f) {
    pass_numbers(bytes, f.whole.due_ns, f.whole.took_ns, f.whole.granted, f.whole.refused,
                 f.is_commit);
  });
  for (auto& o : i.operations) {
    for (auto& n : o.writes.counts) bytes.pass(n);
  }
  for (auto* times : {&w.operation, &w.calls, &w.failed.refused, &w.failed.others})
    pass(bytes, *times);
  pass_numbers(bytes, w.retries, w.pool_wait_ns, w.commits, w.last_commit_ns, w.acknowledged_rows,
               w.doubtful_rows);
  pass(bytes, w.conflicts);
}

template <class Bytes, class Interval>
void pass_roles(Bytes& bytes, Interval& i) {
  bool has_roles = !i.roles.empty();
  bytes.pass(has_roles);
  if (!has_roles) return;
  if constexpr (!std::is_const_v<Interval>) i.of_role(false);
  for (auto& role : i.roles) {
    pass(bytes, role.response);
    pass_counts(bytes, role.counts, counter::dropped);
    pass(bytes, role.failed.refused);
    pass(bytes, role.failed.others);
    pass_numbers(bytes, role.longest_uncounted.value_ns, role.longest_uncounted.censored);
  }
}

template <class Bytes, class Visit>
void pass_numbers_of_visit(Bytes& bytes, Visit& v) {
  std::int64_t unused = 0;  // the parts that earlier versions saved have a number here
  pass_numbers(bytes, v.instance, v.since_ns, v.calls.acquires, v.calls.acquire_ns,
               v.calls.releases, unused, v.calls.silent_ns);
}

void pass(interval_encoder& out, const node_visits& visits) {
  out.number(visits.size());
  for (const auto& [start, visit] : visits) {
    out.text(visit.server);
    pass_numbers_of_visit(out, visit);
  }
}

void pass(interval_decoder& in, node_visits& visits) {
  for (std::uint64_t n = in.number(); n > 0; --n) {
    node_visit visit{.server = std::string(in.text())};
    pass_numbers_of_visit(in, visit);
    add_visit(visits, visit);
  }
}

// Each one costs the memory of a histogram, however short its record is.
constexpr std::uint64_t most_recorded_nodes = 4096;

template <class Bytes, class Node>
void pass_node(Bytes& bytes, Node& node) {
  pass(bytes, node.latency);
  pass_numbers(bytes, node.errors, node.longest_failure_ns);
}

void pass(interval_encoder& out, const totals_by_node& nodes) {
  out.number(nodes.size());
  for (const auto& [address, node] : nodes) {
    out.text(address);
    pass_node(out, node);
  }
}

void pass(interval_decoder& in, totals_by_node& nodes) {
  const std::uint64_t count = in.number();
  if (count > most_recorded_nodes)
    throw std::runtime_error("a participant's measurement record has too many nodes");
  for (std::uint64_t n = 0; n < count; ++n) pass_node(in, nodes[std::string(in.text())]);
}

// The same numbers in the same order, for both directions.
template <class Bytes, class Interval>
void pass_all(Bytes& bytes, Interval& i) {
  pass_numbers(bytes, i.start_ns, i.end_ns);
  for (std::size_t s = 0; s < static_cast<std::size_t>(series::pool_wait); ++s)
    pass(bytes, i.durations[s]);
  pass_counts(bytes, i.counts, last_leading_counter);
  auto& t = i.sent;
  pass_numbers(bytes, t.commands, t.round_trips, t.bytes_out, t.bytes_in, t.wakeups, t.reconnects,
               t.pipe_ns, t.late_renewals);
  pass_list(bytes, i.freezes, [&](auto& f) { pass_numbers(bytes, f.from_ns, f.for_ns, f.worker); });
  // The parts that earlier versions saved end at one of these two points.
  if (bytes.at_end()) return;
  pass(bytes, i.errors);
  if (bytes.at_end()) return;
  pass(bytes, i[series::pool_wait]);
  bytes.pass(i.scheduled);
}
static_assert(sizeof(traffic) == 8 * sizeof(std::uint64_t), "a number of traffic is forgotten");

// The parts that earlier versions saved end before one of the later sections.
template <class Bytes, class Interval>
void pass_record(Bytes& bytes, Interval& i) {
  pass_all(bytes, i);
  if (!bytes.at_end()) pass_unchecked(bytes, i.unchecked);
  if (!bytes.at_end()) pass_steps_and_operations(bytes, i);
  if (!bytes.at_end()) pass_waits(bytes, i);
  if (!bytes.at_end()) pass_writes(bytes, i);
  if (!bytes.at_end()) {
    pass_roles(bytes, i);
    pass(bytes, i.visits);
  }
  if (!bytes.at_end()) pass(bytes, i.nodes);
  if (!bytes.at_end()) pass(bytes, i[series::thread_lag]);
  for (const counter_info& c : counters_after(last_leading_counter)) {
    if (!bytes.at_end()) bytes.pass(i.counts[c.id]);
  }
}

}  // namespace

std::string encode(const interval& whole) {
  interval_encoder out;
  pass_record(out, whole);
  return out.take();
}

void decode(std::string_view bytes, interval& into) {
  interval_decoder in(bytes);
  pass_record(in, into);
  if (!in.at_end())
    throw std::runtime_error("a participant's measurement record has unexpected trailing data");
}

}  // namespace lockmark::run
