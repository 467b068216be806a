#include "harness/job/trace/input.hpp"

#include <iconv.h>
#include <zlib.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <system_error>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/base/strings.hpp"
#include "harness/job/trace/display.hpp"

namespace lockmark::trace {
namespace {

constexpr unsigned chunk_bytes = 1U << 16U;

}  // namespace

byte_source open_file(const std::string& path) {
  gzFile opened = gzopen(path.c_str(), "rbe");
  if (opened == nullptr)
    throw usage_error("trace {}: cannot be opened: {}", displayable(path),
                      std::generic_category().message(errno));
  return [path, file = std::shared_ptr<gzFile_s>(opened, gzclose)] {
    std::string bytes(chunk_bytes, '\0');
    const int size = gzread(file.get(), bytes.data(), chunk_bytes);
    const int system_error = errno;
    int status = Z_OK;
    gzerror(file.get(), &status);
    if (size < 0 || status != Z_OK) {
      throw usage_error("trace {}: cannot be read: {}", displayable(path),
                        status == Z_ERRNO ? std::generic_category().message(system_error)
                                          : "the compressed data is damaged or incomplete");
    }
    bytes.resize(static_cast<std::size_t>(size));
    return bytes;
  };
}

line_reader::line_reader(byte_source source, std::string name)
    : source_(std::move(source)), name_(std::move(name)) {
  while (raw_.size() < 4) {
    const std::string more = source_();
    if (more.empty()) break;
    raw_ += more;
  }
  if (raw_.starts_with("PK\x03\x04"))
    fail(1, "this is a workbook or a ZIP archive; export it as CSV");
  for (const std::string_view magic : {"\x28\xb5\x2f\xfd", "\xfd\x37zX", "BZh9"}) {
    if (raw_.starts_with(magic)) fail(1, "only gzip compression is supported; decompress the file");
  }
  if (raw_.starts_with("\xef\xbb\xbf")) {
    raw_.erase(0, 3);
  } else if (raw_.starts_with("\xff\xfe") || raw_.starts_with("\xfe\xff")) {
    convert_from(raw_.front() == '\xff' ? "UTF-16LE" : "UTF-16BE");
    raw_.erase(0, 2);
  } else if (raw_.size() >= 4 && raw_[1] == '\0' && raw_[3] == '\0') {
    convert_from("UTF-16LE");
  }
  decode();
}

void line_reader::fail(std::uint64_t line, std::string_view cause, std::string_view mapping) const {
  const std::string text = displayable(fmt::format("trace {}:{}: {}", name_, line, cause));
  if (mapping.empty()) throw usage_error(text);
  throw usage_error("{}; check this mapping and add it to the command:\n  --columns {}", text,
                    shell_quoted(displayable(mapping)));
}

void line_reader::convert_from(const char* encoding) {
  iconv_t opened = iconv_open("UTF-8", encoding);
  if (reinterpret_cast<std::intptr_t>(opened) == -1)
    fail(1, "this system cannot convert UTF-16; save the file as UTF-8");
  converter_ = {opened, iconv_close};
}

// An incomplete character stays in raw_.
void line_reader::decode() {
  text_.erase(0, std::exchange(at_, 0));
  if (!converter_) {
    text_ += raw_;
    raw_.clear();
    return;
  }
  char* in = raw_.data();
  std::size_t unread = raw_.size();
  std::size_t room = 2 * unread;
  text_.append(room, '\0');
  char* out = text_.data() + text_.size() - room;
  const bool is_invalid =
      iconv(converter_.get(), &in, &unread, &out, &room) == SIZE_MAX && errno == EILSEQ;
  text_.resize(text_.size() - room);
  raw_.erase(0, raw_.size() - unread);
  if (!is_invalid) return;
  const auto more_lines = static_cast<std::uint64_t>(std::ranges::count(text_, '\n'));
  fail(number_ + more_lines + (line_ended_ ? 1 : 0), "is not valid UTF-16; save the file as UTF-8");
}

bool line_reader::read_more() {
  const bool has_many_lines = number_ - last_request_line_ > max_lines_without_request;
  if (has_many_lines || bytes_since_request_ > max_bytes_without_request) {
    fail(last_request_line_ + 1,
         fmt::format("found no request in the next {}; check that it is the right file, or remove "
                     "the unrelated lines",
                     has_many_lines ? counted(max_lines_without_request, "line") : "1 GiB"));
  }
  const std::string more = source_();
  bytes_since_request_ += more.size();
  raw_ += more;
  decode();
  return !more.empty();
}

std::string_view line_reader::peek(std::size_t bytes) {
  while (text_.size() - at_ < bytes && read_more()) continue;
  return std::string_view{text_}.substr(at_);
}

std::optional<std::string_view> line_reader::next_piece() {
  if (std::exchange(after_cr_, false) && peek(1).starts_with('\n')) ++at_;
  const std::string_view rest = peek(1);
  if (rest.empty()) return std::nullopt;
  const auto* const end = std::ranges::find_if(rest, [](char c) { return c == '\n' || c == '\r'; });
  const std::string_view piece{rest.begin(), end};
  if (line_ended_) ++number_;
  at_ += piece.size();
  line_ended_ = end != rest.end();
  if (line_ended_) after_cr_ = text_[at_++] == '\r';
  return piece;
}

bool line_reader::next(std::string& line) {
  line.clear();
  while (const auto piece = next_piece()) {
    line += *piece;
    if (line.size() > max_line_bytes) fail(number_, "the line is longer than 1 MiB");
    if (line_ended_) return true;
  }
  return !line.empty();
}

}  // namespace lockmark::trace
