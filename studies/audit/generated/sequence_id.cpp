#include "studies/audit/generated/sequence_id.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::audit {
namespace {

constexpr std::size_t most_steps = 40;
constexpr std::size_t most_clients = clients_per_large_session + 1;
constexpr std::size_t most_processes = 3;
constexpr std::uint8_t most_strikes = 3;
constexpr duration longest_span = std::chrono::seconds{30};

template <class T>
struct spelling {
  T value;
  char letter;
  const char* words;
};

constexpr auto pace_spellings = std::to_array<spelling<pace>>(
    {{pace::lasting, 'l', ""}, {pace::expiring, 'e', ""}, {pace::roomy, 'r', ""}});

constexpr auto side_spellings = std::to_array<spelling<side>>({{side::own, 'o', ""},
                                                               {side::rival, 'v', ""},
                                                               {side::reader, 'r', "reads"},
                                                               {side::writer, 'w', "writes"}});

constexpr auto action_spellings = std::to_array<spelling<action>>({
    {action::take, 't', "acquires"},
    {action::probe, 'p', "tries"},
    {action::try_once, 'y', "tries with no wait"},
    {action::guard, 'g', "keeps trying"},
    {action::wait, 'w', "waits"},
    {action::visit, 'v', "waits and then releases"},
    {action::churn, 'u', "acquires and releases repeatedly"},
    {action::finish, 'f', "finishes its call"},
    {action::reacquire, 'a', "acquires without releasing"},
    {action::renew_again, 'd', "renews an old handle"},
    {action::nest, 'n', "acquires again"},
    {action::renew, 'e', "renews"},
    {action::keep, 'k', "keeps renewing"},
    {action::release, 'r', "releases"},
    {action::release_again, 'o', "releases again"},
    {action::cancel, 'c', "cancels"},
    {action::sleep, 's', "a moment passes"},
    {action::outlast, 'x', "a lease passes"},
});

constexpr auto fault_spellings = std::to_array<spelling<fault_kind>>({
    {fault_kind::lost_request, 'q', "loses a request"},
    {fault_kind::lost_reply, 'p', "loses a reply"},
    {fault_kind::late_reply, 'l', "gets a late reply"},
    {fault_kind::delayed_reply, 'd', "is delayed"},
    {fault_kind::reset, 'r', "loses a connection"},
    {fault_kind::close, 'f', "gets an orderly close as the reply"},
    {fault_kind::early_close, 'g', "finds its connection closed"},
    {fault_kind::slow_reply, 'w', "gets a slow reply"},
    {fault_kind::cache_miss, 'm', "is held back and must resend its script"},
    {fault_kind::kill, 'k', "is killed"},
    {fault_kind::pause, 's', "is paused"},
    {fault_kind::cancel, 'c', "cancels the call"},
    {fault_kind::race, 'h', "is held back"},
    {fault_kind::error_reply, 'e', "gets an error"},
    {fault_kind::outage, 'o', "is cut off"},
    {fault_kind::latency, 'y', "has a slow network"},
});

template <class T, std::size_t N>
const spelling<T>& spelling_of(const std::array<spelling<T>, N>& all, T value) {
  return all.at(
      static_cast<std::size_t>(std::ranges::find(all, value, &spelling<T>::value) - all.begin()));
}

template <class T, std::size_t N>
bool read_letter(const std::array<spelling<T>, N>& all, char letter, T& into) {
  const auto found = std::ranges::find(all, letter, &spelling<T>::letter);
  if (found != all.end()) into = found->value;
  return found != all.end();
}

std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (auto at = text.find(separator); at != std::string_view::npos; at = text.find(separator)) {
    parts.push_back(text.substr(0, at));
    text.remove_prefix(at + 1);
  }
  parts.push_back(text);
  return parts;
}

template <class T>
bool read_number(std::string_view text, T& into) {
  return std::from_chars(text.data(), text.data() + text.size(), into).ec == std::errc{};
}

bool read_client(char letter, const sequence& in, std::uint8_t& into) {
  into = static_cast<std::uint8_t>(letter - 'a');
  return into < in.cast.size();
}

bool read_cast(std::string_view text, sequence& into) {
  if (text.size() % 2 != 0 || text.size() < 4 || text.size() > 2 * most_clients) return false;
  for (; !text.empty(); text.remove_prefix(2)) {
    cast_member member{.process = static_cast<std::uint8_t>(text[1] - '0')};
    if (!read_letter(side_spellings, text[0], member.uses)) return false;
    const auto neighbors = std::ranges::count(into.cast, member.process, &cast_member::process);
    if (member.process >= most_processes || neighbors == clients_per_large_session) return false;
    into.cast.push_back(member);
  }
  return true;
}

// ACTION CLIENT [KEY] [m MILLISECONDS]
bool read_step(std::string_view text, sequence& into) {
  step read;
  if (text.size() < 2 || !read_letter(action_spellings, text[0], read.what)) return false;
  if (!read_client(text[1], into, read.client)) return false;
  const std::vector<std::string_view> numbers = split_at(text.substr(2), 'm');
  std::uint32_t ms = 0;
  if (!numbers[0].empty() && !read_number(numbers[0], read.key)) return false;
  if (numbers.size() > 1 && !read_number(numbers[1], ms)) return false;
  read.span = std::chrono::milliseconds{ms};
  if (read.key >= most_clients || read.span > longest_span) return false;
  into.steps.push_back(read);
  return into.steps.size() <= most_steps;
}

// "b" for a brief fault, "x" and the number of strikes, or "e" and the index of an error.
bool read_fault_option(std::string_view text, fault& into) {
  if (take_prefix(text, "x")) {
    return can_repeat(into.what) && read_number(text, into.strikes) && into.strikes <= most_strikes;
  }
  if (take_prefix(text, "e"))
    return into.what == fault_kind::error_reply && read_number(text, into.error);
  into.is_brief = true;
  return text == "b" && outlasts_lease(into.what);
}

// KIND-CLIENT-FROM-UNTIL-REQUEST[-OPTION]..., where request 0 means that it strikes before the
// step.
bool read_fault(std::string_view text, sequence& into) {
  const std::vector<std::string_view> parts = split_at(text, '-');
  fault read;
  std::uint32_t request = 0;
  if (parts.size() < 5 || parts[0].size() != 1 || parts[1].size() != 1) return false;
  if (!read_letter(fault_spellings, parts[0][0], read.what)) return false;
  if (!read_client(parts[1][0], into, read.client) || !read_number(parts[2], read.from) ||
      !read_number(parts[3], read.until) || !read_number(parts[4], request)) {
    return false;
  }
  for (std::size_t n = 5; n < parts.size(); ++n) {
    if (!read_fault_option(parts[n], read)) return false;
  }
  if (request > 0) read.at = request_point{"", request};
  const bool needs_no_request = read.what == fault_kind::kill || read.what == fault_kind::pause ||
                                read.what == fault_kind::outage || read.what == fault_kind::latency;
  const bool follows_others = into.faults.empty() || into.faults.back().until <= read.from;
  into.faults.push_back(read);
  return (request > 0 || needs_no_request) && follows_others && read.from < read.until &&
         read.until <= into.steps.size();
}

// A letter for the process, and a number for each of its clients after the first.
std::string name_in_trace(const sequence& generated, std::uint8_t client) {
  const std::uint8_t process = generated.cast.at(client).process;
  const auto processes = distinct(generated.cast, &cast_member::process);
  const auto letter =
      static_cast<char>('A' + (std::ranges::find(processes, process) - processes.begin()));
  const auto earlier = std::ranges::count(generated.cast.begin(), generated.cast.begin() + client,
                                          process, &cast_member::process);
  return earlier == 0 ? std::string{letter} : fmt::format("{}{}", letter, earlier + 1);
}

}  // namespace

std::string id_of(const sequence& generated) {
  std::string id =
      fmt::format("{}{}.", sequence_prefix, spelling_of(pace_spellings, generated.timing).letter);
  for (const cast_member& member : generated.cast) {
    id += fmt::format("{}{}", spelling_of(side_spellings, member.uses).letter, member.process);
  }
  char separator = '.';
  for (const step& s : generated.steps) {
    id += fmt::format("{}{}{}{}", separator, spelling_of(action_spellings, s.what).letter,
                      static_cast<char>('a' + s.client), s.key == 0 ? "" : std::to_string(s.key));
    if (s.span > duration{}) id += fmt::format("m{}", s.span / std::chrono::milliseconds{1});
    separator = '-';
  }
  for (const fault& f : generated.faults) {
    id += fmt::format(".{}-{}-{}-{}-{}", spelling_of(fault_spellings, f.what).letter,
                      static_cast<char>('a' + f.client), f.from, f.until,
                      f.at ? f.at->occurrence : 0);
    if (f.is_brief) id += "-b";
    if (f.strikes > 1) id += fmt::format("-x{}", f.strikes);
    if (f.error > 0) id += fmt::format("-e{}", f.error);
  }
  return id;
}

std::optional<sequence> sequence_with_id(std::string_view id) {
  if (!id.starts_with(sequence_prefix)) return std::nullopt;
  const std::vector<std::string_view> parts = split_at(id, '.');
  sequence read{.needs_its_faults = false};
  if (parts.size() < 4 || parts[1].size() != 1) return std::nullopt;
  if (!read_letter(pace_spellings, parts[1][0], read.timing) || !read_cast(parts[2], read)) {
    return std::nullopt;
  }
  for (const std::string_view text : split_at(parts[3], '-')) {
    if (!read_step(text, read)) return std::nullopt;
  }
  for (std::size_t n = 4; n < parts.size(); ++n) {
    if (!read_fault(parts[n], read)) return std::nullopt;
  }
  // Each sequence has one spelling.
  if (id_of(read) != id) return std::nullopt;
  return read;
}

std::string description_of(const sequence& generated) {
  std::string text;
  for (std::size_t n = 0; n < generated.steps.size(); ++n) {
    const step& s = generated.steps[n];
    text += n == 0 ? "" : ", ";
    if (s.what != action::sleep && s.what != action::outlast) {
      text += fmt::format("{} ", name_in_trace(generated, s.client));
    }
    text += spelling_of(action_spellings, s.what).words;
    if (s.key != 0) text += fmt::format(" (key {})", s.key + 1);
    for (const fault& f : generated.faults) {
      if (f.from != n) continue;
      text += fmt::format(" ({} {}{})", name_in_trace(generated, f.client),
                          spelling_of(fault_spellings, f.what).words,
                          f.strikes > 1 ? fmt::format(", {} times", f.strikes) : "");
    }
  }
  return text;
}

}  // namespace lockmark::audit
