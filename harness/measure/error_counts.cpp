#include "harness/measure/error_counts.hpp"

#include <algorithm>
#include <utility>

#include "harness/base/redact.hpp"
#include "harness/base/utf8.hpp"

namespace lockmark::run {
namespace {

std::string printable_error(std::string_view raw) {
  std::string line = without_logins(raw);
  std::ranges::replace_if(line, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, ' ');
  if (line.size() > error_counts::max_text_bytes) {
    // Prefer to cut between words: half a password would escape redact().
    constexpr std::size_t room = error_counts::max_text_bytes - 3;
    line.resize(leading_bytes(line, std::min(room, line.rfind(' ', room))).size());
    line += "...";
  }
  line.erase(line.find_last_not_of(' ') + 1);
  return line.empty() ? "unknown error" : line;
}

}  // namespace

void error_counts::add(std::string_view text, std::uint64_t count, error_origin origin) {
  std::string line = printable_error(text);
  auto at = std::ranges::find(texts, line, &entry::text);
  if (at == texts.end()) {
    if (texts.size() == max_texts) {
      unlisted += texts.back().count;
      texts.pop_back();
    }
    at = texts.insert(texts.end(), {std::move(line), 0, origin});
  }
  if (origin == error_origin::no_reply) at->origin = origin;  // a driver may use the same text
  at->count += count;
  for (; at != texts.begin() && (at - 1)->count < at->count; --at) std::iter_swap(at - 1, at);
}

void error_counts::merge(const error_counts& other) {
  for (const entry& e : other.texts) add(e.text, e.count, e.origin);
  unlisted += other.unlisted;
  failed_renewals += other.failed_renewals;
  failed_ns += other.failed_ns;
  hung_clients += other.hung_clients;
}

void error_counts::redact(const std::vector<std::string>& secrets) {
  for (const entry& e : std::exchange(texts, {})) {
    add(e.from_driver() ? without_secrets(e.text, secrets) : e.text, e.count, e.origin);
  }
}

std::uint64_t error_counts::total() const {
  std::uint64_t sum = unlisted;
  for (const entry& e : texts) sum += e.count;
  return sum;
}

}  // namespace lockmark::run
