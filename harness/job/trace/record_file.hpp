// A temporary file of fixed-size records. It has no name, so it disappears with the process.
// All functions throw usage_error if the file cannot be created, read or written.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/unique_fd.hpp"

namespace lockmark::trace {

inline constexpr std::uint64_t block_records = 4096;

[[noreturn]] void fail_temporary_file(std::string_view action);
unique_fd create_temporary_file();
std::string path_of_descriptor(int file);
void read_bytes(int file, std::uint64_t offset, std::span<std::byte> bytes);
void write_bytes(int file, std::uint64_t offset, std::span<const std::byte> bytes);

template <class Record>
std::vector<Record> read_records(int file, std::uint64_t first, std::uint64_t count) {
  std::vector<Record> records(count);
  read_bytes(file, first * sizeof(Record), std::as_writable_bytes(std::span{records}));
  return records;
}

template <class Record>
class record_file {
 public:
  void append(const Record& record) {
    pending_.push_back(record);
    if (pending_.size() == block_records) flush();
  }

  // Writes the remaining records. With `reverse`, also reverses the order of all records.
  void finish(bool reverse) {
    flush();
    for (std::uint64_t low = 0; reverse && low < written_ / 2; low += block_records) {
      const std::uint64_t count = std::min(block_records, (written_ / 2) - low);
      const std::uint64_t high = written_ - low - count;
      auto front = read_records<Record>(file_.get(), low, count);
      auto back = read_records<Record>(file_.get(), high, count);
      std::ranges::reverse(front);
      std::ranges::reverse(back);
      write(low, back);
      write(high, front);
    }
  }

  // Calls `visit` with each record. REQUIRES: finish() was called.
  template <class Visit>
  void for_each(Visit visit) const {
    for (std::uint64_t first = 0; first < written_; first += block_records) {
      const std::uint64_t count = std::min(block_records, written_ - first);
      for (const Record& record : read_records<Record>(file_.get(), first, count)) visit(record);
    }
  }

  // Opens the file in this process and its children for as long as this object exists.
  std::string path() const { return path_of_descriptor(file_.get()); }

 private:
  void write(std::uint64_t first, const std::vector<Record>& records) {
    write_bytes(file_.get(), first * sizeof(Record), std::as_bytes(std::span{records}));
  }

  void flush() {
    write(written_, pending_);
    written_ += pending_.size();
    pending_.clear();
  }

  unique_fd file_ = create_temporary_file();
  std::vector<Record> pending_;
  std::uint64_t written_ = 0;
};

}  // namespace lockmark::trace
