// Small operations on lists and maps.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace lockmark {

// "a, b, c": what `text` gives for each.
template <class Range, class Text = std::identity>
std::string joined(const Range& all, Text text = {}, std::string_view between = ", ") {
  std::string list;
  bool first = true;
  for (const auto& one : all) {
    if (!std::exchange(first, false)) list += between;
    list += std::invoke(text, one);
  }
  return list;
}

// The elements for which `wanted` is true, in their order.
template <class T, class Predicate>
std::vector<T> filtered(std::vector<T> all, Predicate wanted) {
  std::erase_if(all, std::not_fn(wanted));
  return all;
}

// The result of `value` for each element.
template <class Range, class Value>
auto transformed(const Range& all, Value value) {
  std::vector<std::decay_t<std::invoke_result_t<Value, decltype(*all.begin())>>> results;
  results.reserve(all.size());
  for (const auto& one : all) results.push_back(std::invoke(value, one));
  return results;
}

// What `value` gives for each: each once, in the order of the first.
template <class Range, class Value = std::identity>
auto distinct(const Range& all, Value value = {}) {
  std::vector<std::decay_t<std::invoke_result_t<Value, decltype(*all.begin())>>> once;
  for (const auto& one : all) {
    auto found = std::invoke(value, one);
    if (std::ranges::find(once, found) == once.end()) once.push_back(std::move(found));
  }
  return once;
}

// The value of a key in a map, or an empty value if the key is missing.
template <class Map, class Key>
typename Map::mapped_type found_in(const Map& map, const Key& key) {
  const auto found = map.find(key);
  return found == map.end() ? typename Map::mapped_type{} : found->second;
}

}  // namespace lockmark
