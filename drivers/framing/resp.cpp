#include "drivers/framing/resp.hpp"

#include <algorithm>
#include <optional>

#include "drivers/framing/text.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::framing {
namespace {

bool is_one_of(char type, std::string_view types) {
  return types.find(type) != std::string_view::npos;
}

constexpr std::string_view resp_scalars = "+-:_,#(";
constexpr std::string_view resp_blobs = "$!=";
constexpr std::string_view resp_aggregates = "*~>%|";

struct resp_header {
  resp_token token;
  std::size_t body_size = 0;  // of a blob, with its CRLF
};

// `line` includes the CR but not the LF.
std::optional<resp_header> parse_resp_header(std::string_view line) {
  if (line.size() < 2 || line.back() != '\r') return std::nullopt;
  resp_header header{.token = {.type = line[0], .text = line.substr(1, line.size() - 2)}};
  resp_token& token = header.token;
  token.null = token.type == '_';
  if (is_one_of(token.type, resp_scalars)) return header;
  const auto length = whole_number<std::int64_t>(std::exchange(token.text, {}));
  if (!length || *length < -1 || *length > std::int64_t{max_message_size}) return std::nullopt;
  token.null = *length == -1;
  if (token.null) return header;
  const auto count = static_cast<std::size_t>(*length);
  if (is_one_of(token.type, resp_blobs)) {
    header.body_size = count + 2;
  } else {
    token.children = is_one_of(token.type, "%|") ? 2 * count : count;
  }
  return header;
}

resp_token take_resp_token(std::string_view& rest) {
  const std::size_t end = rest.find('\n');
  auto header = parse_resp_header(rest.substr(0, end));
  if (!header || end == std::string_view::npos || header->body_size >= rest.size() - end) {
    rest = {};
    return {};
  }
  if (header->body_size > 0) header->token.text = rest.substr(end + 1, header->body_size - 2);
  rest.remove_prefix(end + 1 + header->body_size);
  return header->token;
}

// The recursion is bounded because every level adds to `text`.
void append_resp_value(std::string& text, std::string_view& rest) {
  const resp_token token = next_resp_token(rest);
  if (token.null) {
    text += "nil";
  } else if (is_one_of(token.type, resp_aggregates)) {
    text += '[';
    for (std::uint64_t i = 0; i < token.children && text.size() <= max_text_size; ++i) {
      if (i > 0) text += ", ";
      append_resp_value(text, rest);
    }
    text += ']';
  } else if (token.type == '#') {
    text += token.text == "t" ? "true" : "false";
  } else {
    text += is_one_of(token.type, "$=") ? in_quotes(token.text) : printable(token.text);
  }
}

std::vector<std::string_view> inline_arguments(std::string_view line) {
  constexpr std::string_view blanks = " \t\r\n\v\f";
  std::vector<std::string_view> arguments;
  std::size_t at = 0;
  while ((at = line.find_first_not_of(blanks, at)) != std::string_view::npos) {
    const char quote = line[at];
    const bool is_quoted = is_one_of(quote, "\"'");
    if (is_quoted) ++at;
    std::size_t end = at;
    while (end < line.size() && (is_quoted ? line[end] != quote : !is_one_of(line[end], blanks))) {
      end += is_quoted && line[end] == '\\' ? 2U : 1U;
    }
    arguments.push_back(line.substr(at, end - at));
    at = end + 1;
  }
  return arguments;
}

}  // namespace

parsed resp_scanner::value(std::string_view input) {
  while (missing_ > 0) {
    if (element_ == input.size()) return incomplete;
    const char type = input[element_];
    if (!is_one_of(type, resp_scalars) && !is_one_of(type, resp_blobs) &&
        !is_one_of(type, resp_aggregates)) {
      return unparsable;
    }
    searched_ = std::min(input.find('\n', searched_), input.size());
    // A blob's header is parsed again for each chunk of its body, so it must be short.
    if (!is_one_of(type, resp_scalars) && searched_ - element_ > 24) return unparsable;
    if (searched_ == input.size()) return incomplete;
    const auto header = parse_resp_header(input.substr(element_, searched_ - element_));
    if (!header) return unparsable;
    const parsed whole = sized_message(input, searched_ + 1 + header->body_size);
    if (whole.size == 0) return whole;
    element_ = searched_ = whole.size;
    missing_ += header->token.children;
    if (type != '|') --missing_;  // an attribute is followed by the value that it describes
  }
  return {.size = std::exchange(*this, {}).element_};
}

parsed resp_scanner::inline_command(std::string_view input) {
  searched_ = std::min(input.find('\n', searched_), input.size());
  // Control characters indicate another protocol, which may never send a line feed.
  for (; element_ < searched_; ++element_) {
    const char c = input[element_];
    if (static_cast<unsigned char>(c) < ' ' && c != '\t' && c != '\r') return unparsable;
  }
  if (searched_ == input.size()) return incomplete;
  return {.size = std::exchange(*this, {}).searched_ + 1};
}

resp_token next_resp_token(std::string_view& rest) {
  for (std::uint64_t skip = 0; !rest.empty();) {
    const resp_token token = take_resp_token(rest);
    if (token.type != '|') {
      if (skip == 0) return token;
      --skip;
    }
    skip += token.children;
  }
  return {};
}

std::vector<std::string_view> resp_arguments(std::string_view command) {
  if (!command.starts_with('*')) return inline_arguments(command);
  std::vector<std::string_view> arguments;
  next_resp_token(command);
  while (!command.empty()) arguments.push_back(next_resp_token(command).text);
  return arguments;
}

std::string resp_text(std::string_view value) {
  std::string text;
  append_resp_value(text, value);
  return text;
}

}  // namespace lockmark::framing
