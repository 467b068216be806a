// The result of an audit for a terminal or a log.
#include "harness/output/text/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/audit/report/formats.hpp"

namespace lockmark::audit {
namespace {

constexpr std::size_t verdict_columns = 7;
constexpr std::ptrdiff_t brief_body_lines = 14;  // the answer and the next step need the rest

// Keeps the text's own line breaks, such as those of a stack trace.
std::vector<std::string> wrapped_lines(std::string_view text, std::size_t width) {
  std::vector<std::string> lines;
  for (const std::string_view line : split(text, '\n')) {
    for (std::string& part : report::terminal_lines(line, width)) lines.push_back(std::move(part));
  }
  return lines;
}

class text_writer {
 public:
  text_writer(const audit_result& r, std::size_t width, const report::style& look)
      : result_(r), width_(std::max<std::size_t>(width, 40)), look_(look) {}

  std::string write(const verdicts::verdict& v, bool is_verbose) {
    add_wrapped(title_of(result_), 0);
    add_wrapped(method_of(result_), 0);
    for (const std::string& line : report::provenance_lines(provenance_of(result_)))
      add_wrapped(line, 0);
    text_ += '\n';
    if (is_verbose) {
      for (const case_result& c : result_.cases) add_case(c);
    } else {
      add_groups();
    }
    text_ += '\n';
    for (const std::string& note : result_.notes) add_wrapped("Note: " + note, 0);
    // The cases above show each finding, and a doubt has a sentence of its own.
    const std::string word = v.is_green() || !result_.doubt.empty() ? "" : v.word();
    for (const std::string& conclusion : {word, summary_of(result_), doubt_of(result_)}) {
      if (conclusion.empty()) continue;
      for (const std::string& line : wrapped_lines(conclusion, width_)) {
        text_ += look_.paint(line, report::tone_of(v)) + '\n';
      }
    }
    return text_;
  }

  // The findings, worst first and as many as fit a screen, then the answer and the next step.
  std::string write_brief(const verdicts::verdict& v) {
    add_wrapped("Audit of " + title_of(result_), 0);
    text_ += '\n';
    std::vector<finding_group> bugs = grouped(result_, verdict::fail);
    std::erase_if(bugs, [](const finding_group& g) { return g.is_accepted; });
    add_while_there_is_room(bugs);
    for (const std::string& note : result_.notes) {
      if (has_room_for("note")) add_wrapped("Note: " + note, 0);
    }
    add_while_there_is_room(grouped(result_, verdict::limit));
    add_while_there_is_room(grouped(result_, verdict::inconclusive));
    add_omitted();
    if (!text_.ends_with("\n\n")) text_ += '\n';
    for (const std::string& line : wrapped_lines(answer_of(result_, v), width_)) {
      text_ += look_.paint(line, report::tone_of(v)) + '\n';
    }
    if (bugs.empty()) return text_;
    const std::string command = rerun_command(result_, *bugs.front().cases.front());
    return text_ + joined(report::command_lines("See the proof:", command, width_), {}, "\n") +
           '\n';
  }

 private:
  bool has_room_for(std::string_view kind) {
    if (std::ranges::count(text_, '\n') < brief_body_lines) return true;
    omitted_.push_back(kind);
    return false;
  }

  void add_while_there_is_room(const std::vector<finding_group>& groups) {
    for (const finding_group& g : groups) {
      if (!has_room_for(name_of(g.is))) continue;
      add_verdict(g.is, fmt::format("{} ({})", g.finding.substr(0, g.finding.find('\n')),
                                    g.cases.front()->id));
    }
  }

  void add_omitted() {
    if (omitted_.empty()) return;
    const auto with_count = [this](std::string_view kind) {
      return fmt::format("{} ({})", kind, std::ranges::count(omitted_, kind));
    };
    add_wrapped("More in the report: " + joined(distinct(omitted_), with_count), 0);
  }

  void add_wrapped(const std::string& text, std::size_t indent) {
    for (const std::string& line : wrapped_lines(text, width_ - indent)) {
      text_ += std::string(indent, ' ') + line + '\n';
    }
  }

  void add_verdict(verdict v, const std::string& text) {
    const std::string label = fmt::format("{:<{}} ", name_of(v), verdict_columns - 1);
    std::string start = look_.paint(label, tone_of(v));
    for (const std::string& line : wrapped_lines(text, width_ - label.size())) {
      text_ += std::exchange(start, std::string(verdict_columns, ' ')) + line + '\n';
    }
  }

  void add_evidence(const case_result& c, std::size_t usual_events) {
    for (const std::string& line :
         trace_lines(c.shown.events, width_ - verdict_columns, usual_events)) {
      text_ += std::string(verdict_columns, ' ') + line + '\n';
    }
    if (!c.shown.rules.empty()) add_wrapped(rules_line(c), verdict_columns);
    for (const std::string& line : report::command_lines(
             rerun_hint(result_, c), rerun_command(result_, c), width_ - verdict_columns)) {
      text_ += std::string(verdict_columns, ' ') + line + '\n';
    }
  }

  void add_case(const case_result& c) {
    add_verdict(c.shown.is,
                fmt::format("{}: {}{}", c.id, c.shown.finding.empty() ? c.title : c.shown.finding,
                            c.is_accepted ? " (accepted)" : ""));
    if (!c.shown.events.empty()) add_evidence(c, std::numeric_limits<std::size_t>::max());
  }

  void add_groups() {
    for (const finding_group& g : grouped(result_, verdict::pass)) {
      const auto areas =
          distinct(g.cases, [](const case_result* c) { return c->id.substr(0, c->id.find('.')); });
      add_verdict(g.is, fmt::format("{} {}: {}", g.cases.size(),
                                    g.cases.size() == 1 ? "case" : "cases", joined(areas)));
    }
    add_skipped(false);
    add_skipped(true);
    for (const finding_group& g : grouped(result_, verdict::not_run)) {
      add_verdict(g.is, fmt::format("{}: {}", counted(g.cases.size(), "case"), g.finding));
    }
    for (const verdict v : {verdict::limit, verdict::inconclusive, verdict::fail}) {
      for (const finding_group& g : grouped(result_, v)) add_finding(g);
    }
  }

  void add_skipped(bool for_premise) {
    std::vector<finding_group> skipped = grouped(result_, verdict::skip);
    std::erase_if(skipped, [for_premise](const finding_group& g) {
      return g.cases.front()->shown.unmet_premise.empty() == for_premise;
    });
    const auto reason = [](const finding_group& g) {
      return fmt::format("{} ({})", g.finding, g.cases.size());
    };
    if (skipped.empty()) return;
    add_verdict(verdict::skip,
                (for_premise ? "Unmet premise: " : "") + joined(skipped, reason, "; "));
  }

  void add_finding(const finding_group& g) {
    const bool shows_trace = g.is == verdict::fail && !g.is_accepted;
    if (shows_trace) text_ += '\n';
    add_verdict(g.is, fmt::format("{}: {}{}", g.cases.front()->id, g.finding,
                                  g.is_accepted ? " (accepted)" : ""));
    if (shows_trace) add_evidence(*g.cases.front(), usual_trace_events);
    for (const std::string& line : other_cases_of(g)) add_wrapped(line, verdict_columns);
  }

  const audit_result& result_;
  std::size_t width_;
  const report::style& look_;
  std::string text_;
  std::vector<std::string_view> omitted_;  // the kind of each entry that did not fit
};

std::string shortened(const std::string& text, std::size_t width) {
  std::string line = report::terminal_text(text);
  if (report::display_width(line) <= width) return line;
  return std::string(report::leading_columns(line, width - std::min<std::size_t>(width, 3))) +
         "...";
}

}  // namespace

std::string event_text(const trace_event& e, std::size_t width) {
  const std::string repeats = e.repeats > 1 ? fmt::format(" ({} times)", e.repeats) : "";
  if (e.kind == event_kind::intervention) return "** " + e.text;
  if (e.is_proof) width = std::numeric_limits<std::size_t>::max();
  width -= std::min(width, repeats.size());
  if (e.kind == event_kind::call) return shortened(e.text, width) + repeats;
  if (e.kind == event_kind::from_server) return shortened("  <- " + e.text, width) + repeats;
  const std::string reply = e.reply.empty() ? "" : " -> " + shortened(e.reply, width / 3);
  return shortened("  " + e.text, width - std::min(width, report::display_width(reply))) + reply +
         repeats;
}

std::vector<std::string> trace_lines(const std::vector<trace_event>& events, std::size_t width,
                                     std::size_t usual_events) {
  constexpr std::size_t start_columns = 13;
  std::vector<std::string> lines;
  for (const trace_row& row : shortened_trace(events, usual_events)) {
    if (row.event == nullptr) {
      lines.push_back(fmt::format("{:>{}}({} more events)", "", start_columns, row.hidden));
      continue;
    }
    const trace_event& e = *row.event;
    std::string start = shortened(
        fmt::format("{:>5} ms  {:<2} ", e.at / std::chrono::milliseconds{1}, e.who), width / 2);
    const std::size_t indent = report::display_width(start);
    for (const std::string& line : wrapped_lines(event_text(e, width - indent), width - indent)) {
      lines.push_back(std::exchange(start, std::string(indent, ' ')) + line);
    }
  }
  return lines;
}

std::string audit_text(const audit_result& r, const verdicts::verdict& v,
                       const report::terminal& on, bool is_verbose) {
  text_writer writer(r, on.width, on.look);
  return on.is_brief && !is_verbose ? writer.write_brief(v) : writer.write(v, is_verbose);
}

}  // namespace lockmark::audit
