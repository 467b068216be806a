// A call throws only if something has disturbed it, and a client survives a transient fault.
#include <fmt/format.h>

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// A call that fails sooner has not been waiting for anything.
constexpr duration prompt_failure = 200ms;
// A shorter timeout can pass before the first request.
constexpr duration usable_timeout = 10ms;

bool error_mentions(const call_record& c, std::initializer_list<std::string_view> words) {
  const std::string text = lower_case(c.error);
  return std::ranges::any_of(words, [&text](auto word) { return text.find(word) != text.npos; });
}

// Libraries throw if a client releases a lock that it has lost, or acquires one that it has not
// released. They may also reject a timeout that is too short to use.
bool is_misuse(const evidence& e, const call_record& c, const hold* held) {
  if (c.what != operation::acquire) return held == nullptr || held->certain_until < c.began;
  if (c.is_try() ? c.error.empty() : c.wait < usable_timeout) return true;
  if (held == nullptr) return false;
  if (held->is_certain_at(c.began)) return !e.lock.is_reentrant;
  return std::ranges::none_of(e.h.calls, [&](const call_record& other) {
    return other.what == operation::release && other.client == c.client && other.key == c.key &&
           other.began > held->since() && other.began < c.began && other.is_definite();
  });
}

// Another client that stalls in a transaction can keep the call waiting until it times out.
bool is_explained_by_fault(const evidence& e, const call_record& c) {
  const bool may_have_waited = c.error.empty() || c.ended - c.began >= prompt_failure;
  return std::ranges::any_of(e.h.faults, [&](const fault_record& f) {
    if (f.began >= c.ended) return false;
    if (f.hits(c.process)) return true;
    return f.ended > c.began && f.what != disruption::exit && may_have_waited;
  });
}

// A timeout that ends during a request leaves the outcome unknown, so an error is the true result.
bool is_cut_off_by_timeout(const evidence& e, const call_record& c) {
  return c.what == operation::acquire && e.lock.has_timeout && !c.is_try() &&
         c.ended - c.began >= c.wait * 9 / 10;
}

// A server may abort one of two contending transactions. A library whose acquire otherwise works
// may pass that error on, or the one at its timeout.
bool is_like_refusal(const evidence& e, const call_record& c) {
  if (c.what != operation::acquire || e.lock.follows_conventions) return false;
  if (error_mentions(c, {"deadlock found", "deadlock detected", "could not serialize",
                         "serialization failure", "restarting transaction"})) {
    return true;
  }
  if (!c.error.empty() && !is_cut_off_by_timeout(e, c)) return false;
  return std::ranges::any_of(e.h.calls, [&c](const call_record& other) {
    return other.client == c.client && other.was_kept_out();
  });
}

// An adapter's line breaks arrive escaped.
std::string error_line_of(const call_record& c) {
  return c.error.substr(0, c.error.find("\\x0a"));
}

violation thrown_by(const call_record& c) {
  const duration took = c.ended - c.began;
  violation v{rule::error,
              fmt::format("{} throws without any fault: {}", name_of(c.what), error_line_of(c)),
              fmt::format("gets an exception after {}, although nothing has disturbed the call",
                          in_milliseconds(took)),
              c.client,
              c.ended,
              &c};
  v.is_immediate = took < std::min(prompt_failure, c.wait / 2);
  v.may_be_slowness =
      took >= prompt_failure && error_mentions(c, {"timeout", "timed out", "deadline"});
  return v;
}

}  // namespace

std::string kind_of_error(std::string_view text) {
  std::vector<std::string> words = words_in(text.substr(0, text.find_first_of(":\\")), " ");
  const auto is_value = [](const std::string& word) {
    return word.find_first_of("0123456789") != word.npos;
  };
  if (words.size() > 1) std::erase_if(words, is_value);
  return joined(words, {}, " ");
}

void judge_error(const evidence& e, const call_record& c, const hold* held, judgement& found) {
  if (found.count(rule::error) > 0 || is_explained_by_fault(e, c)) return;
  if (c.what == operation::acquire && !c.is_try() && c.wait < usable_timeout && !c.error.empty()) {
    found.note = fmt::format("with a timeout of {}, acquire throws: {}", in_milliseconds(c.wait),
                             error_line_of(c));
    found.note_about = note_topic::short_timeout;
  }
  if (is_like_refusal(e, c) || is_misuse(e, c, held)) return;
  if (!c.error.empty() && is_cut_off_by_timeout(e, c)) {
    found.doubt = thrown_by(c).finding +
                  "; if this reports the timeout, the adapter must return a refusal instead";
  } else if (!c.error.empty() && !e.h.former_victims.contains(c.process)) {
    found.violations.push_back(thrown_by(c));
  } else if (found.doubt.empty()) {
    found.doubt = c.error.empty() ? std::string(name_of(c.what)) + " fails without any fault"
                                  : thrown_by(c).finding;
  }
}

// A client may stop on purpose when it can have lost a lock.
void check_crashes(const evidence& e, judgement& found) {
  const auto crashed = std::ranges::find_if(e.h.calls, &call_record::has_crashed);
  if (crashed == e.h.calls.end()) return;
  if (fault_before_end(e.h, *crashed) == nullptr && !e.h.former_victims.contains(crashed->process))
    return;
  const bool may_have_lost_lock = std::ranges::any_of(e.holds, [&](const hold& held) {
    return held.grant->process == crashed->process && held.exposed_by != nullptr &&
           held.certain_until < held.given_up_at;
  });
  if (may_have_lost_lock) return;
  const char* const remark =
      fault_before_end(e.h, *crashed) != nullptr
          ? ""
          : "its fault was in an earlier case, so this case alone will not repeat the crash\n";
  found.violations.push_back({rule::recovery, "the client's process crashes after a fault",
                              remark + crashed->error, crashed->client, e.h.now});
}

}  // namespace lockmark::audit
