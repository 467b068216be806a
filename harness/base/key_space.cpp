#include "harness/base/key_space.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace lockmark {

key_space key_space::numbered(std::uint64_t count) {
  key_space keys;
  keys.size_ = count;
  return keys;
}

void key_space::push_back(std::string name) {
  listed_.push_back(std::move(name));
  ++size_;
}

void key_space::append_name(std::string& out, std::uint32_t key) const {
  if (!listed_.empty()) {
    out += listed_.at(key);
    return;
  }
  std::array<char, sizeof "k4294967295"> name{'k'};
  const char* const end = std::to_chars(&name[1], name.data() + name.size(), key).ptr;
  out.append(name.data(), static_cast<std::size_t>(end - name.data()));
}

std::string key_space::name(std::uint32_t key) const {
  std::string text;
  append_name(text, key);
  return text;
}

std::string key_space::longest_name() const {
  if (size_ == 0) return "";
  if (listed_.empty()) return name(static_cast<std::uint32_t>(size_ - 1));
  return std::ranges::max(listed_, {}, &std::string::size);
}

std::string key_space::path(std::uint32_t key) const {
  constexpr std::uint32_t parents = 64;
  return is_large() ? fmt::format("b{}/{}", key % parents, name(key)) : name(key);
}

std::vector<std::uint32_t> key_space::next_to_clean(std::uint64_t& cursor,
                                                    std::size_t limit) const {
  std::vector<std::uint32_t> keys;
  if (is_large()) {
    keys = dirty_->batch(cursor, limit);
  } else {
    for (std::uint64_t key = cursor; key < size_ && keys.size() < limit; ++key) {
      keys.push_back(static_cast<std::uint32_t>(key));
    }
  }
  if (!keys.empty()) cursor = std::uint64_t{keys.back()} + 1;
  return keys;
}

}  // namespace lockmark
