#include "harness/job/trace/vocabulary.hpp"

#include <algorithm>
#include <array>
#include <cctype>

#include "harness/base/strings.hpp"
#include "harness/base/words.hpp"

namespace lockmark::trace {
namespace {

using namespace std::chrono_literals;

// The names of a role, from the most to the least specific. Each is surrounded by spaces.
using synonyms = std::array<std::string_view, 4>;

synonyms synonyms_of(role r) {
  switch (r) {
    case role::time:
      return {" time timestamp ts t at ",
              " datetime start starttime started startedat eventtime requestedat acquiredat "
              "arrival arrivaltime offset epoch unixtime timeutc timestamputc ",
              " date createdat ",
              " timeunix starttimeunix starttimestamp startts startat begin begintime lockedat "
              "acquiretime requesttime logtime "};
    case role::date: return {" date day "};
    case role::start:
      return {" acquiredat acquiretime acquired lockedat grantedat ",
              " start starttime started startedat startat startts starttimestamp starttimeunix "
              "begin begintime "};
    case role::end:
      return {" releasedat releasetime released unlockedat ",
              " end endtime ended endedat endat endts endtimestamp endtimeunix finish finishtime "
              "finished finishedat stop stoptime stoppedat completedat "};
    case role::key:
      return {" key lockkey ", " lock lockname lockid keyname resource resourceid ", " name "};
    case role::hold:
      return {" hold holdtime held heldfor holdduration ", " duration ", " elapsed "};
    case role::event:
      return {" event eventtype eventname action op operation ",
              " msg message body type kind phase command cmd name operationname "};
    case role::owner:
      return {" owner ownerid holder holderid token ",
              " requestid txid transactionid session sessionid thread threadid threadname ",
              " client clientid worker workerid pid ", " host hostname instance pod node "};
    case role::outcome:
      return {" success succeeded ok acquired granted ", " outcome result ", " status "};
    case role::where: return {" metric metricname "};
  }
  return {};
}

constexpr std::array<std::pair<std::string_view, duration>, 5> unit_spellings{
    {{" ns nano nanos nanoseconds nsec ", 1ns},
     {" us micro micros microseconds usec ", 1us},
     {" ms milli millis milliseconds msec ", 1ms},
     {" s sec secs seconds ", 1s},
     {" mins minutes ", 1min}}};

// The size of the micro sign or Greek mu at the start of the text, or 0.
std::size_t micro_sign_size(std::string_view text) {
  return text.starts_with("\u00b5") || text.starts_with("\u03bc") ? 2 : 0;
}

// Lower-case letters and digits only. The micro sign becomes "u".
std::string simplified(std::string_view name) {
  std::string text;
  for (std::size_t i = 0; i < name.size(); ++i) {
    const auto c = static_cast<unsigned char>(name[i]);
    if (micro_sign_size(name.substr(i)) > 0) text += 'u';
    if (c < 0x80 && std::isalnum(c) != 0) text += static_cast<char>(std::tolower(c));
  }
  return text;
}

std::optional<name_match> match_whole_name(std::string_view name, role r) {
  const bool takes_unit = r == role::time || r == role::start || r == role::end || r == role::hold;
  int rank = 0;
  for (const std::string_view known : synonyms_of(r)) {
    if (is_one_of(name, known)) return name_match{.rank = rank, .unit = {}};
    for (std::size_t size = 1; takes_unit && size < name.size(); ++size) {
      if (!is_one_of(name.substr(0, size), known)) continue;
      for (const auto& [spellings, unit] : unit_spellings) {
        if (is_one_of(name.substr(size), spellings)) return name_match{.rank = rank, .unit = unit};
      }
    }
    ++rank;
  }
  return std::nullopt;
}

constexpr std::string_view failure_words =
    " fail failed fails failure timeout timedout timed denied busy error refused rejected unable "
    "cannot not conflict deadlock ";

}  // namespace

std::optional<name_match> match_name(std::string_view name, role r) {
  constexpr std::size_t longest_name = 200;
  for (int dropped = 0; name.size() <= longest_name; ++dropped) {
    if (auto match = match_whole_name(simplified(name), r)) {
      match->rank += dropped * name_match::nesting;
      return match;
    }
    const std::size_t dot = name.find('.');
    if (dot == std::string_view::npos) break;
    name.remove_prefix(dot + 1);
  }
  return std::nullopt;
}

word_list::word_list(std::string_view text) {
  bool in_word = false;
  bool after_lower = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    char c = text[i];
    if (micro_sign_size(text.substr(i)) > 0) {
      c = 'u';
      ++i;
    }
    const bool is_upper = c >= 'A' && c <= 'Z';
    const bool is_lower = c >= 'a' && c <= 'z';
    if ((is_lower && !in_word) || (is_upper && (!in_word || after_lower))) words_.emplace_back();
    in_word = is_upper || is_lower;
    after_lower = is_lower;
    if (in_word) words_.back() += is_upper ? static_cast<char>(c - 'A' + 'a') : c;
  }
}

bool word_list::has(std::string_view choices) const {
  return std::ranges::any_of(words_, [&](const std::string& w) { return is_one_of(w, choices); });
}

bool word_list::ends_with(std::string_view choices) const {
  return !words_.empty() && is_one_of(words_.back(), choices);
}

std::optional<duration> unit_in_name(std::string_view name) {
  const word_list words(name);
  for (const auto& [spellings, unit] : unit_spellings) {
    if (words.ends_with(spellings) && !words.has(" per ")) return unit;
  }
  return std::nullopt;
}

bool names_a_duration(std::string_view name) {
  const word_list words(name);
  // Some names have no word boundaries, such as "EXECTIME".
  const std::string lower = lower_case(name);
  for (const std::string_view part :
       {"duration", "elapsed", "latency", "millis", "timems", "耗时", "时长", "毫秒"}) {
    if (lower.find(part) != std::string::npos) return true;
  }
  // Unlike "items" and "params".
  const bool ends_with_ms =
      lower.size() > 3 && lower.ends_with("ms") &&
      std::string_view{"aeiours"}.find(lower[lower.size() - 3]) == std::string_view::npos;
  return ends_with_ms || lower.ends_with("time") || unit_in_name(name) ||
         match_name(name, role::hold) || words.has(" dur took taken spent hold held holding rt ") ||
         words.has(" dauer ");
}

bool names_a_wait_or_lease(std::string_view name) {
  const word_list words(name);
  if (words.has(" wait waited waiting queue queued ttl lease timeout expire expires expiry "
                "expiration deadline retry backoff observed ingested "))
    return true;
  // "acquire_to_release_ms" is a hold.
  if (words.has(" hold held holding release released ")) return false;
  const std::string lower = lower_case(name);
  for (const std::string_view part : {"acquir", "acquisition", "wait", "queue"}) {
    if (lower.find(part) != std::string::npos) return true;
  }
  return words.has(" acq obtain blocked blocking contention pending ");
}

event_kind event_kind_of(std::string_view value) {
  constexpr std::size_t longest_message = 200;
  const word_list words(value.substr(0, longest_message));
  if (words.has(failure_words)) return event_kind::failure;
  if (words.has(" released unlocked ")) return event_kind::release;
  if (words.has(" acquired locked obtained granted ")) return event_kind::acquire;
  if (words.has(" acquiring releasing locking unlocking wait waiting requested requesting attempt "
                "attempting trying retry retrying renew renewed extend extended refresh refreshed "
                "expired hold held holding "))
    return event_kind::other_step;
  if (words.has(" release unlock ")) return event_kind::release;
  if (words.has(" acquire obtain grant ") || words.ends_with(" lock trylock "))
    return event_kind::acquire;
  return event_kind::unrelated;
}

bool reports_failure(std::string_view column, std::string_view value) {
  if (value == "0") {
    const auto match = match_name(column, role::outcome);
    return match && match->rank_of_last_part() == 0;
  }
  return is_one_of(lower_case(trimmed(value)), " false f no n ko nil ") ||
         word_list(value).has(failure_words);
}

}  // namespace lockmark::trace
