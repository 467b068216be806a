#include "harness/job/trace/monitor/monitor_rows.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <span>

#include "harness/base/strings.hpp"
#include "harness/job/trace/monitor/key_groups.hpp"
#include "harness/job/trace/monitor/monitor_line.hpp"
#include "harness/job/trace/monitor/script_effects.hpp"
#include "harness/job/trace/values.hpp"
#include "harness/job/trace/vocabulary.hpp"

namespace lockmark::trace {
namespace {

// Passes on the lock commands of a log, one line at a time.
//
// Redis lists the commands of a script after its call, or in some versions before it. They show
// what the script did, so the call itself counts only in a log that lists no such commands.
class monitor_reader {
 public:
  monitor_reader(reading& file, const row_sink& sink) : file_(&file), sink_(&sink) {}

  void add(const monitor_line& line) {
    if (line.client == "lua") return add_script_command(line);
    const bool is_call = line.is("eval evalsha fcall");
    const bool is_explained = end_script(is_call ? &line : nullptr);
    end_call(is_call && repeats_call(line));
    if (!is_call) return read_command(line);
    has_calls_ = true;
    call_ = line;
    is_call_explained_ = is_explained;
  }

  void finish() {
    end_script(nullptr);
    end_call(false);
    file_->ignored_groups = groups_.find_unrelated(file_->lines);
  }

 private:
  // These two end a script in a log whose calls were filtered out.
  static constexpr std::size_t longest_script = 10'000;
  static constexpr duration longest_command = std::chrono::microseconds{500};

  void skip_command(const monitor_line& line) { file_->skip("another Redis command", line.number); }

  void add_script_command(const monitor_line& line) {
    const bool follows_pause = !has_calls_ && !commands_.empty() &&
                               duration{line.time_ns - commands_.back().time_ns} > longest_command;
    if (follows_pause || commands_.size() == longest_script) end_script(nullptr);
    lists_commands_ = true;
    commands_.push_back(line);
  }

  // How many keys and arguments of the script's commands come from this call.
  std::ptrdiff_t words_from(const monitor_line& call) const {
    return std::ranges::count_if(
        commands_ | std::views::transform(&monitor_line::words) | std::views::join,
        [&call](const std::string& word) { return call.position_of(word).has_value(); });
  }

  // Reads the listed commands. Returns whether they belong to the call that follows them.
  bool end_script(const monitor_line* next) {
    if (commands_.empty()) return false;
    const bool is_of_next =
        next != nullptr &&
        (!call_ || words_from(*next) + (is_call_explained_ ? 1 : 0) > words_from(*call_));
    const monitor_line* const call = is_of_next ? next : call_ ? &*call_ : nullptr;
    is_call_explained_ = is_call_explained_ || !is_of_next;
    const script_effects effects = scripts_.effects_of(call, commands_);
    for (const lock_effect& effect : effects.on_locks)
      emit(commands_.front(), effect, lock_source::script);
    if (effects.writes_other_data) groups_.count_unknown_script(commands_.front().number);
    for (std::size_t n = effects.on_locks.size(); n < commands_.size(); ++n)
      skip_command(commands_[n]);
    commands_.clear();
    return is_of_next;
  }

  void end_call(bool is_repeated) {
    if (call_ && (lists_commands_ || is_repeated)) {
      file_->skip("a script call whose commands are listed", call_->number);
    } else if (call_) {
      read_script_call(*call_);
    }
    call_.reset();
  }

  // A client sends the script's text if the server does not know its hash.
  bool repeats_call(const monitor_line& line) const {
    return call_ && call_->is("evalsha") && line.is("eval") && call_->client == line.client &&
           std::ranges::equal(call_->words | std::views::drop(2), line.words | std::views::drop(2));
  }

  void emit(const monitor_line& line, const lock_effect& effect, lock_source source) {
    if (effect.key.empty()) return file_->skip("no key", line.number);
    const std::string name = line.database == "0"
                                 ? std::string(effect.key)
                                 : fmt::format("{} (db {})", effect.key, line.database);
    (*sink_)({.line = line.number,
              .time_ns = line.time_ns,
              .key = name,
              .hold = effect.lease,
              .kind = effect.kind,
              .owner = effect.owner,
              .client = effect.client,
              .group = groups_.count(effect.key, effect.kind, source, line.number)});
  }

  void read_command(const monitor_line& line) {
    const std::vector<std::string>& words = line.words;
    const auto found = [&](row_kind kind, std::string_view key, std::string_view owner) {
      emit(line, {kind, key, owner, line.client, lease_set_by(line)}, lock_source::command);
    };
    if (sets_if_absent(line)) return found(row_kind::attempt, words[1], words[2]);
    if (line.is("expire pexpire") && words.size() >= 3)
      return found(row_kind::renewal, words[1], {});
    if (line.is("delex delifeq cad") && words.size() >= 3)
      return found(row_kind::release, words[1], words.back());
    if (!line.is("del unlink getdel") || words.size() < 2) return skip_command(line);
    for (std::size_t i = 1; i < words.size(); ++i) found(row_kind::release, words[i], {});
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
    const auto found = [&](row_kind kind) {
      emit(line, {kind, words[3], owner, line.client, lease}, lock_source::unlisted_script);
    };
    const word_list script(line.is("eval") ? std::string_view{words[1]} : "");
    if (script.has(" nx setnx ")) return found(row_kind::attempt);
    if (script.has(" del unlink ")) return found(row_kind::release);
    if (lease) return found(row_kind::renewal);
    if (script.has(" call pcall ")) return skip_command(line);
    found(row_kind::release);
  }

  reading* file_;
  const row_sink* sink_;
  script_reader scripts_;
  key_groups groups_;
  std::optional<monitor_line> call_;    // the latest one, until another line from a client follows
  std::vector<monitor_line> commands_;  // of the current script
  bool is_call_explained_ = false;      // commands have been found for call_
  bool has_calls_ = false;
  bool lists_commands_ = false;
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
  file.read_as.time = "the first SET NX, SETNX or locking script of each request";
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
