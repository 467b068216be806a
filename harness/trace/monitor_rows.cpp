#include "harness/trace/monitor_rows.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <ranges>
#include <span>

#include "harness/base/strings.hpp"
#include "harness/trace/values.hpp"
#include "harness/trace/vocabulary.hpp"

namespace lockmark::trace {
namespace {

// 1772357400.000000 [0 127.0.0.1:56604] "SET" "lock:a" "token" "NX"
struct monitor_line {
  std::uint64_t number = 0;
  std::int64_t time_ns = 0;
  std::string database;
  std::string client;
  std::vector<std::string> words;  // the first is in lower case
};

// Consumes a word in double quotes. Escapes only have to stay distinct, so most are kept.
std::optional<std::string> take_monitor_word(std::string_view& text) {
  if (!text.starts_with('"')) return std::nullopt;
  std::string word;
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') {
      text = trimmed(text.substr(i + 1));
      return word;
    }
    const std::string_view rest = text.substr(i);
    unsigned char byte = 0;
    if (rest.starts_with("\\\"") || rest.starts_with("\\\\")) {
      word += text[++i];
    } else if (rest.starts_with("\\x") && rest.size() > 4 &&
               std::from_chars(&rest[2], &rest[4], byte, 16).ptr == &rest[4]) {
      word += static_cast<char>(byte);
      i += 3;
    } else {
      word += text[i];
    }
  }
  return std::nullopt;
}

bool parse_monitor_line(std::string_view text, monitor_line& to) {
  text = trimmed(text, " +");
  const std::size_t open = text.find(" [");
  const std::size_t close = text.find("] \"", open);
  if (close == std::string_view::npos || !parse_plain_number(text.substr(0, open))) return false;
  const auto time = parse_time(text.substr(0, open), {.unit = std::chrono::seconds{1}});
  const std::string_view source = text.substr(open + 2, close - open - 2);
  const std::size_t space = source.find(' ');
  if (!time || space == std::string_view::npos) return false;
  to.time_ns = time->ns;
  to.database = source.substr(0, space);
  to.client = source.substr(space + 1);
  to.words.clear();
  for (text.remove_prefix(close + 2); !text.empty();) {
    auto word = take_monitor_word(text);
    if (!word) return false;
    to.words.push_back(to.words.empty() ? lower_case(*word) : std::move(*word));
  }
  return true;
}

std::optional<duration> lease_of(std::string_view text, bool in_seconds) {
  const auto number = parse_plain_number(text);
  if (!number || *number > 1e9L) return std::nullopt;
  return std::chrono::milliseconds{static_cast<std::int64_t>(*number * (in_seconds ? 1000 : 1))};
}

class monitor_reader {
 public:
  monitor_reader(reading& file, const row_sink& sink) : file_(&file), sink_(&sink) {}

  // Redis lists the commands of a script after its call, or in some versions before it. They show
  // what the script did, so the call itself counts only if they are missing.
  void add(const monitor_line& line) {
    const std::string& name = line.words.front();
    const bool is_call = name == "eval" || name == "evalsha" || name == "fcall";
    const bool is_in_script = line.client == "lua";
    if (call_ && is_in_script) {
      skip_script_call(*call_);
      follows_call_ = true;
    } else if (call_ && !(is_call && repeats_call(line))) {
      read_script_call(*call_);
    } else if (call_) {
      skip_script_call(*call_);
    }
    call_.reset();
    if (!is_call) {
      read_command(line);
    } else if (precedes_call_) {
      skip_script_call(line);
    } else {
      call_ = line;
    }
    if (!is_in_script) follows_call_ = false;
    precedes_call_ = is_in_script && !follows_call_;
  }

  void finish() {
    if (call_) read_script_call(*call_);
    if (attempts_ > 0) return;
    file_->lines.fail(1,
                      "the Redis MONITOR output has no SET NX or SETNX command; for other kinds "
                      "of locks, log the requests in the application");
  }

 private:
  void skip_script_call(const monitor_line& line) {
    file_->skip("a script call whose commands are listed", line.number);
  }
  void skip_command(const monitor_line& line) { file_->skip("another Redis command", line.number); }

  // A client sends the script's text if the server does not know its hash.
  bool repeats_call(const monitor_line& line) const {
    return call_ && call_->words[0] == "evalsha" && line.words[0] == "eval" &&
           call_->client == line.client &&
           std::ranges::equal(call_->words | std::views::drop(2), line.words | std::views::drop(2));
  }

  void emit(const monitor_line& line, row_kind kind, const std::string& key,
            std::string_view owner = {}, std::optional<duration> lease = {}) {
    if (key.empty()) return file_->skip("no key", line.number);
    const std::string name =
        line.database == "0" ? key : fmt::format("{} (db {})", key, line.database);
    if (kind == row_kind::attempt) ++attempts_;
    (*sink_)({.line = line.number,
              .time_ns = line.time_ns,
              .key = name,
              .hold = lease,
              .kind = kind,
              .owner = owner,
              .client = line.client});
  }

  void read_set(const monitor_line& line) {
    const std::vector<std::string>& words = line.words;
    bool is_attempt = false;
    std::optional<duration> lease;
    for (std::size_t i = 3; i < words.size(); ++i) {
      const std::string option = lower_case(words[i]);
      if (option == "nx") is_attempt = true;
      if ((option == "px" || option == "ex") && i + 1 < words.size())
        lease = lease_of(words[i + 1], option == "ex");
    }
    if (!is_attempt) return skip_command(line);
    emit(line, row_kind::attempt, words[1], words[2], lease);
  }

  void read_command(const monitor_line& line) {
    const std::vector<std::string>& words = line.words;
    const std::string& name = words.front();
    if (name == "set" && words.size() > 3) return read_set(line);
    if (name == "setnx" && words.size() == 3)
      return emit(line, row_kind::attempt, words[1], words[2]);
    if ((name == "expire" || name == "pexpire") && words.size() >= 3)
      return emit(line, row_kind::renewal, words[1], {}, lease_of(words[2], name == "expire"));
    if ((name == "delex" || name == "delifeq" || name == "cad") && words.size() >= 3)
      return emit(line, row_kind::release, words[1], words.back());
    if ((name != "del" && name != "unlink" && name != "getdel") || words.size() < 2)
      return skip_command(line);
    for (std::size_t i = 1; i < words.size(); ++i) emit(line, row_kind::release, words[i]);
  }

  // The usual scripts take the owner's token, and a renewal also takes the new lease.
  void read_script_call(const monitor_line& line) {
    const std::vector<std::string>& words = line.words;
    const auto keys = words.size() > 3 ? parse_plain_number(words[2]) : std::nullopt;
    if (!keys || *keys < 1 || *keys > static_cast<long double>(words.size() - 3))
      return skip_command(line);
    const auto arguments = std::span{words}.subspan(3 + static_cast<std::size_t>(*keys));
    const std::string_view owner = arguments.empty() ? std::string_view{} : arguments[0];
    const auto lease = arguments.size() > 1 ? lease_of(arguments[1], false) : std::nullopt;
    const word_list script(line.words[0] == "eval" ? std::string_view{words[1]} : "");
    if (script.has(" nx setnx ")) return emit(line, row_kind::attempt, words[3], owner, lease);
    if (script.has(" del unlink ")) return emit(line, row_kind::release, words[3], owner);
    if (lease) return emit(line, row_kind::renewal, words[3], owner, lease);
    if (script.has(" call pcall ")) return skip_command(line);
    emit(line, row_kind::release, words[3], owner);
  }

  reading* file_;
  const row_sink* sink_;
  std::optional<monitor_line> call_;  // of a script, until the next line shows what it did
  bool follows_call_ = false;         // the current commands belong to the call before them
  bool precedes_call_ = false;
  std::uint64_t attempts_ = 0;
};

}  // namespace

bool looks_like_monitor(const std::vector<std::string>& head) {
  constexpr std::size_t lines_to_try = 10;
  monitor_line unused;
  return std::ranges::any_of(head | std::views::take(lines_to_try), [&](const std::string& line) {
    return parse_monitor_line(line, unused);
  });
}

void read_monitor_rows(reading& file, const row_sink& sink) {
  const auto names_column = [&](role r) { return file.given.names(r); };
  if (std::ranges::any_of(all_roles, names_column))
    file.lines.fail(1, "Redis MONITOR output has no columns to map; remove --columns");
  file.read_as.format = "Redis MONITOR output";
  file.read_as.time = "the first SET NX or SETNX of each request";
  file.read_as.key = "the key of that command";
  file.read_as.hold = "from the grant to the DEL, UNLINK or script that releases the key";
  monitor_reader reader(file, sink);
  monitor_line parsed_line;
  std::string text;
  while (const auto piece = file.lines.next_piece()) {
    // Cached values can make a line very long, but lock commands are short.
    if (text.size() < line_reader::max_line_bytes) text += *piece;
    if (!file.lines.line_ended() && !file.lines.peek(1).empty()) continue;
    parsed_line.number = file.lines.number();
    if (parse_monitor_line(text, parsed_line)) {
      reader.add(parsed_line);
    } else if (!trimmed(text).empty() && trimmed(text, " +") != "OK") {
      file.skip(file.lines.line_ended() ? "not a Redis command" : cut_off_reason,
                parsed_line.number);
    }
    text.clear();
  }
  reader.finish();
}

}  // namespace lockmark::trace
