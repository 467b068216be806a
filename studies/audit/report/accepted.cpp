#include "studies/audit/report/accepted.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "studies/audit/model/checker.hpp"

namespace lockmark::audit {
namespace {

bool is_case_pattern(std::string_view word) {
  if (word.ends_with(".N")) word.remove_suffix(1);
  return word.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-*?[]") == word.npos;
}

// "error" for both "error" and "error:KeyError".
std::string_view rule_in(std::string_view word) {
  return word.substr(0, word.find(':'));
}

bool is_rule_word(std::string_view word) {
  return !word.ends_with(':') &&
         rule_in(word).find_first_not_of("abcdefghijklmnopqrstuvwxyz-") == word.npos;
}

// The broken rules. A rule that errors broke appears once with each of their kinds.
std::vector<std::string> words_of(const case_result& c) {
  std::vector<std::string> words;
  for (const std::string& rule : c.shown.rules) {
    const std::size_t before = words.size();
    for (const auto& [cause, seen] : c.shown.errors) {
      if (name_of(seen.broken) == rule) words.push_back(fmt::format("{}:{}", rule, seen.kind));
    }
    if (words.size() == before) words.push_back(rule);
  }
  return distinct(words);
}

// A word of the file can be a glob pattern, for an error whose message varies.
bool has_word(const accepted_line& line, std::string_view word) {
  return matches_any(line.rules, word);
}

// A rule alone stands for every error.
bool lists(const accepted_line& line, std::string_view word) {
  return has_word(line, word) || has_word(line, rule_in(word));
}

bool names_case(const accepted_line& line, const case_result& c) {
  if (matches_glob(line.pattern, c.id)) return true;
  if (!c.replay_id.empty() && matches_glob(line.pattern, c.replay_id)) return true;
  const std::size_t number = c.id.find_last_not_of("0123456789") + 1;
  return line.pattern.ends_with(".N") && number < c.id.size() &&
         matches_glob(line.pattern, c.id.substr(0, number) + "N");
}

// How the lines that name a failed case apply to it.
struct acceptance {
  bool is_named = false;
  bool accepts_any = false;
  bool accepts_any_error = false;
  std::vector<std::string> unlisted_rules{};
};

// The errors of one client strike different cases in each audit. So a case that may throw one of
// them may also throw those that the file lists for other cases.
acceptance acceptance_of(const case_result& c, const std::vector<accepted_line>& lines) {
  const std::vector<std::string> words = words_of(c);
  acceptance found{.unlisted_rules = words};
  const auto is_in_file = [&lines](const std::string& word) {
    return std::ranges::any_of(lines, [&word](const auto& any) { return has_word(any, word); });
  };
  for (const accepted_line& line : lines) {
    if (!names_case(line, c)) continue;
    found.is_named = true;
    found.accepts_any = found.accepts_any || line.rules.empty();
    for (const std::string& word : words) {
      const bool names_error = rule_in(word) != word;
      const bool has_rule = std::ranges::contains(line.rules, rule_in(word), rule_in);
      if (lists(line, word) || (names_error && has_rule && is_in_file(word)))
        std::erase(found.unlisted_rules, word);
      if (names_error && has_word(line, rule_in(word))) found.accepts_any_error = true;
    }
  }
  return found;
}

// A pattern for the cases of which this one is a variant, or an empty one. An orderly close is a
// variant of a lost reply, and each error of the usual one. A generated sequence can be a variant
// of any case, and a file cannot name all that a search plays.
std::string originals_of(const case_result& c) {
  // An error that needs no particular fault strikes other cases in each audit.
  if (c.shown.rules.size() == 1 && c.shown.rules.front() == name_of(rule::error)) return "*";
  // The same holds for boundary values and overlaps, which older files do not list.
  for (const char* const variant : {"generated.", "try.", "refused-try.", "timeout.shortest",
                                    "lease.fraction", "renew.overlap-", "acquire.overtaken."}) {
    if (c.id.starts_with(variant)) return "*";
  }
  const std::vector<std::string_view> parts = split(c.id, '.');
  if (parts.size() != 3 || (parts[1] != "close" && !parts[1].starts_with("error-"))) return "";
  return fmt::format("{}.{}.{}", parts[0], parts[1] == "close" ? "lost-reply" : "error-reply",
                     parts[2]);
}

bool repeats_accepted_case(const case_result& c, const audit_result& r) {
  const auto is_accepted_rule = [&, originals = originals_of(c)](const std::string& rule) {
    return std::ranges::any_of(r.cases, [&](const case_result& known) {
      return known.is_accepted && known.shown.cause == c.shown.cause &&
             matches_glob(originals, known.id) && std::ranges::contains(words_of(known), rule);
    });
  };
  return !c.shown.cause.empty() && std::ranges::all_of(words_of(c), is_accepted_rule);
}

void accept_variants(audit_result& r, const std::vector<accepted_line>& lines) {
  std::size_t count = 0;
  for (case_result& c : r.cases) {
    if (!c.fails_audit() || acceptance_of(c, lines).is_named) continue;
    c.is_accepted = repeats_accepted_case(c, r);
    count += c.is_accepted ? 1 : 0;
  }
  if (count == 0) return;
  r.notes.push_back(fmt::format("the audit also accepted {} that failed for an accepted cause",
                                counted(count, "unlisted case")));
}

bool is_obsolete(const accepted_line& line, const audit_result& r) {
  bool has_run = false;
  for (const case_result& c : r.cases) {
    // An error that still occurs may strike this line's case in the next audit.
    for (const std::string& word : words_of(c)) {
      if (rule_in(word) != word && has_word(line, word)) return false;
    }
    if (c.shown.is == verdict::skip || !names_case(line, c)) continue;
    if (c.shown.is != verdict::pass && c.shown.is != verdict::limit) return false;
    has_run = true;
  }
  return has_run;
}

}  // namespace

std::string accepted_line::text() const {
  return rules.empty() ? pattern : pattern + " " + joined(rules, {}, " ");
}

std::vector<accepted_line> read_accepted(std::string_view text, std::string_view file) {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  if (text.starts_with(byte_order_mark)) text.remove_prefix(byte_order_mark.size());
  std::vector<accepted_line> lines;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    const std::size_t line_break = text.substr(line.size()).starts_with("\r\n") ? 2 : 1;
    text.remove_prefix(std::min(line.size() + line_break, text.size()));
    const std::vector<std::string> words = words_in(line.substr(0, line.find('#')), " \t");
    if (words.empty()) continue;
    accepted_line read{words.front(), {words.begin() + 1, words.end()}};
    if (!is_case_pattern(read.pattern) || !std::ranges::all_of(read.rules, is_rule_word)) {
      throw usage_error(
          "{}, line {}: expected one case id or pattern and its rules in UTF-8, such as "
          "'release.reset.* harm release'; start a comment with #",
          file, number);
    }
    for (const std::string& word : read.rules) {
      if (std::ranges::contains(rule_names, rule_in(word))) continue;
      throw usage_error("{}, line {}: '{}' is not a rule; the rules are {}", file, number, word,
                        fmt::join(rule_names, ", "));
    }
    lines.push_back(std::move(read));
  }
  return lines;
}

void apply_accepted(audit_result& r, const std::vector<accepted_line>& lines) {
  bool is_inexact = false;
  bool hides_errors = false;
  for (case_result& c : r.cases) {
    if (c.shown.is != verdict::fail) continue;
    const acceptance found = acceptance_of(c, lines);
    const bool has_rules = !c.shown.rules.empty();
    c.is_accepted = found.accepts_any || (has_rules && found.unlisted_rules.empty());
    is_inexact = is_inexact || (found.accepts_any && has_rules);
    hides_errors = hides_errors || found.accepts_any_error;
    if (found.is_named && has_rules && !c.is_accepted) {
      r.notes.push_back(fmt::format("{} is not accepted, because the file does not list {} for it",
                                    c.id, joined(found.unlisted_rules)));
    }
  }
  accept_variants(r, lines);
  for (const accepted_line& line : lines) {
    if (!r.doubt.empty() || !is_obsolete(line, r)) continue;
    r.notes.push_back(fmt::format("{} no longer fails, so it need not be accepted", line.pattern));
  }
  if (is_inexact) {
    r.notes.emplace_back(
        "a line without rules in the --accept file accepts any failure of its case, so it can hide "
        "a new bug; to make it exact, replace it with the lines from this audit's accept.txt");
  } else if (hides_errors) {
    r.notes.emplace_back(
        "a rule that names no error in the --accept file accepts any error in its case, so it "
        "can hide a new bug; to make it exact, use the lines from this audit's accept.txt");
  }
}

bool is_new_failure(const case_result& c, const std::vector<accepted_line>& lines) {
  const acceptance found = acceptance_of(c, lines);
  if (found.is_named || originals_of(c).empty())
    return !found.accepts_any && !found.unlisted_rules.empty();
  return std::ranges::any_of(words_of(c), [&lines](const std::string& rule) {
    return std::ranges::none_of(lines, [&rule](const accepted_line& line) {
      return line.rules.empty() || lists(line, rule);
    });
  });
}

std::string accepted_text(const audit_result& r) {
  std::string text =
      "# lockmark audit --accept FILE does not fail on these cases if they break only these "
      "rules.\n";
  for (const case_result& c : r.cases) {
    if (c.shown.is != verdict::fail) continue;
    // A finding may quote the client, whose text must not start a line.
    std::string comment = c.shown.finding;
    std::ranges::replace_if(comment, [](unsigned char letter) { return letter < ' '; }, ' ');
    text += fmt::format("{}  # {}\n", accepted_line{c.id, words_of(c)}.text(), comment);
  }
  return text;
}

}  // namespace lockmark::audit
