#include "harness/output/sheet/sequence.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/sheet/parts.hpp"
#include "harness/output/text/escape.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/wrap.hpp"

namespace lockmark::report {
namespace {

std::vector<bool> steps_to_show(const std::vector<sequence_step>& steps, std::size_t usual_steps) {
  constexpr std::size_t context = 2;
  const std::size_t size = steps.size();
  std::vector<bool> is_shown(size);
  std::size_t count = 0;
  const auto show = [&is_shown, &count](std::size_t n) {
    if (!is_shown[n]) ++count;
    is_shown[n] = true;
  };
  for (std::size_t n = 0; n < size; ++n) {
    const bool is_needed =
        n == 0 || n + 1 == size || steps[n].is_proof || steps[n].kind == step_kind::fault;
    if (!is_needed) continue;
    for (std::size_t k = n - std::min(n, context); k < size && k <= n + context; ++k) show(k);
  }
  for (std::size_t n = 0; n < size && count < usual_steps; ++n) {
    show(n % 2 == 0 ? n / 2 : size - 1 - n / 2);
  }
  return is_shown;
}

std::string cut_to_width(const std::string& text, std::size_t width) {
  std::string line = terminal_text(text);
  if (display_width(line) <= width) return line;
  return std::string(leading_columns(line, width - std::min<std::size_t>(width, 3))) + "...";
}

// A step without its time and client. Only a fault or a proof may be wider than `width`.
std::string step_text(const sequence_step& step, std::size_t width) {
  const std::string repeats = step.repeats > 1 ? fmt::format(" ({} times)", step.repeats) : "";
  if (step.kind == step_kind::fault) return "** " + step.text;
  if (step.is_proof) width = std::numeric_limits<std::size_t>::max();
  width -= std::min(width, repeats.size());
  if (step.kind == step_kind::call) return cut_to_width(step.text, width) + repeats;
  if (step.kind == step_kind::from_server)
    return cut_to_width("  <- " + step.text, width) + repeats;
  const std::string reply = step.reply.empty() ? "" : " -> " + cut_to_width(step.reply, width / 3);
  return cut_to_width("  " + step.text, width - std::min(width, display_width(reply))) + reply +
         repeats;
}

}  // namespace

std::vector<sequence_row> listed_steps(const sheet_sequence& sequence) {
  const std::vector<bool> is_shown = steps_to_show(sequence.steps, sequence.usual_steps);
  std::vector<sequence_row> rows;
  for (std::size_t n = 0; n < is_shown.size();) {
    std::size_t hidden = 0;
    while (!is_shown[n + hidden]) ++hidden;  // the last step is always shown
    // A row that hides one step saves no space.
    rows.push_back(hidden > 1 ? sequence_row{nullptr, hidden} : sequence_row{&sequence.steps[n]});
    n += std::max<std::size_t>(hidden, 1);
  }
  return rows;
}

std::vector<std::string> sequence_lines(const sheet_sequence& sequence, std::size_t width) {
  constexpr std::size_t start_columns = 13;
  std::vector<std::string> lines;
  for (const sequence_row& row : listed_steps(sequence)) {
    if (row.step == nullptr) {
      lines.push_back(fmt::format("{:>{}}({} more events)", "", start_columns, row.hidden));
      continue;
    }
    const sequence_step& step = *row.step;
    std::string start =
        cut_to_width(fmt::format("{:>5} ms  {:<2} ", step.ms, step.client), width / 2);
    const std::size_t indent = display_width(start);
    const sheet_text text{.text = step_text(step, width - indent), .keeps_line_breaks = true};
    for (const std::string& line : text_lines(text, width - indent))
      lines.push_back(std::exchange(start, std::string(indent, ' ')) + line);
  }
  return lines;
}

sheet_table sequence_table(const sheet_sequence& sequence) {
  constexpr std::size_t event_columns = 120;
  sheet_table table{"", {{"", "ms"}, {"", "client", false}, {"", "event", false, true}}};
  for (const sequence_row& row : listed_steps(sequence)) {
    if (row.step == nullptr) {
      table.rows.push_back({{""}, {""}, {fmt::format("({} more events)", row.hidden)}});
      continue;
    }
    const sequence_step& step = *row.step;
    const bool is_fault = step.kind == step_kind::fault;
    const std::string text = is_fault ? step.text : step_text(step, event_columns);
    const std::string first_line = text.substr(0, text.find('\n'));
    table.rows.push_back({{std::to_string(step.ms)},
                          {step.client},
                          {first_line, tone::plain, is_fault ? first_line : ""}});
    for (const std::string& line : words_in(text.substr(first_line.size()), "\n")) {
      table.rows.push_back({{""}, {""}, {line}});
    }
  }
  return table;
}

// A grid with the times in column 1, and one column to the right of each client's lifeline.
json sequence_drawing(const sheet_sequence& sequence) {
  const std::vector<sequence_step>& steps = sequence.steps;
  std::vector<std::string> clients = distinct(steps, &sequence_step::client);
  std::ranges::sort(clients);
  const auto column_of = [&clients](const std::string& who) {
    return std::ranges::find(clients, who) - clients.begin() + 2;
  };
  json data{{"rows", steps.size()},
            {"lanes", clients.size()},
            {"has_proof", std::ranges::any_of(steps, &sequence_step::is_proof)}};
  for (const std::string& who : clients) {
    data["clients"].push_back({{"who", who}, {"column", column_of(who)}});
  }
  std::size_t row = 1;
  for (const sequence_step& step : steps) {
    const bool is_request = step.kind == step_kind::request;
    const bool is_from_server = step.kind == step_kind::from_server;
    data["events"].push_back({{"row", ++row},
                              {"column", column_of(step.client)},
                              {"who", step.client},
                              {"ms", std::to_string(step.ms)},
                              {"request", is_request ? step.text : ""},
                              {"reply", is_from_server ? step.text : step.reply},
                              {"remark", is_request || is_from_server ? "" : step.text},
                              {"is_fault", step.kind == step_kind::fault},
                              {"is_proof", step.is_proof},
                              {"repeats", step.repeats > 1 ? std::to_string(step.repeats) : ""}});
  }
  return data;
}

}  // namespace lockmark::report
