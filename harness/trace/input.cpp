#include "harness/trace/input.hpp"

#include <zlib.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <system_error>

#include "harness/base/errors.hpp"

namespace lockmark::trace {
namespace {

constexpr unsigned chunk_bytes = 1U << 16U;

// The two halves of a surrogate pair are encoded separately, which keeps distinct keys distinct.
void append_utf8(std::string& out, unsigned unit) {
  const auto put = [&out](unsigned byte) { out += static_cast<char>(byte); };
  if (unit < 0x80) {
    put(unit);
    return;
  }
  if (unit >= 0x800) put(0xe0U | (unit >> 12U));
  put((unit >= 0x800 ? 0x80U : 0xc0U) | ((unit >> 6U) & 0x3fU));
  put(0x80U | (unit & 0x3fU));
}

}  // namespace

byte_source open_file(const std::string& path) {
  gzFile opened = gzopen(path.c_str(), "rbe");
  if (opened == nullptr)
    throw usage_error("trace {}: cannot be opened: {}", path,
                      std::generic_category().message(errno));
  return [path, file = std::shared_ptr<gzFile_s>(opened, gzclose)] {
    std::string bytes(chunk_bytes, '\0');
    const int size = gzread(file.get(), bytes.data(), chunk_bytes);
    const int system_error = errno;
    int status = Z_OK;
    gzerror(file.get(), &status);
    if (size < 0 || status != Z_OK) {
      throw usage_error("trace {}: cannot be read: {}", path,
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
  if (raw_.starts_with("\xef\xbb\xbf")) {
    raw_.erase(0, 3);
  } else if (raw_.starts_with("\xff\xfe") || raw_.starts_with("\xfe\xff")) {
    encoding_ = raw_.front() == '\xff' ? encoding::utf16_le : encoding::utf16_be;
    raw_.erase(0, 2);
  }
  decode();
}

void line_reader::fail(std::uint64_t line, std::string_view cause) const {
  throw usage_error("trace {}:{}: {}", name_, line, cause);
}

void line_reader::decode() {
  text_.clear();
  at_ = 0;
  if (encoding_ == encoding::utf8) {
    text_.swap(raw_);
    return;
  }
  const std::size_t low = encoding_ == encoding::utf16_le ? 0 : 1;
  const auto byte = [this](std::size_t i) { return unsigned{static_cast<unsigned char>(raw_[i])}; };
  std::size_t i = 0;
  for (; i + 1 < raw_.size(); i += 2) append_utf8(text_, byte(i + low) | (byte(i + 1 - low) << 8U));
  raw_.erase(0, i);
}

bool line_reader::fill() {
  while (at_ == text_.size()) {
    const std::string more = source_();
    if (more.empty()) return false;
    raw_ += more;
    decode();
  }
  return true;
}

bool line_reader::next(std::string& line) {
  line.clear();
  while (fill()) {
    if (std::exchange(after_cr_, false) && text_[at_] == '\n') {
      ++at_;
      continue;
    }
    const std::string_view rest = std::string_view{text_}.substr(at_);
    const auto* const end =
        std::ranges::find_if(rest, [](char c) { return c == '\n' || c == '\r'; });
    line.append(rest.begin(), end);
    at_ += static_cast<std::size_t>(end - rest.begin());
    if (line.size() > max_line_bytes) fail(number_ + 1, "the line is longer than 1 MiB");
    if (end == rest.end()) continue;
    after_cr_ = text_[at_++] == '\r';
    ++number_;
    return true;
  }
  if (!line.empty()) ++number_;
  return !line.empty();
}

}  // namespace lockmark::trace
