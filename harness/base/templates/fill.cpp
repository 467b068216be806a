#include "harness/base/templates/fill.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <deque>
#include <exception>
#include <kainjow/mustache.hpp>
#include <sstream>
#include <stdexcept>
#include <unordered_map>
#include <vector>

namespace lockmark::templates {
namespace {

using kainjow::mustache::data;

// Converts one level, and leaves the members and items to values::get(). Unknown and an empty text
// are false, since the library takes any text for true.
data data_of(const json& value) {
  if (value.is_object()) return {};
  if (value.is_array()) return kainjow::mustache::list(value.size(), data(false));
  if (value.is_number()) return value.dump();
  if (!value.is_string()) return value.is_boolean() && value.get<bool>();
  const auto& text = value.get_ref<const std::string&>();
  return text.empty() ? data(false) : data(text);
}

// Follows a path such as "a.b". Null if there is no such member.
const json* member_at(const json* from, const std::string& path) {
  for (std::size_t begin = 0; from != nullptr && begin <= path.size();) {
    const std::size_t end = std::min(path.find('.', begin), path.size());
    const auto member = from->find(path.substr(begin, end - begin));
    from = member == from->end() ? nullptr : &*member;
    begin = end + 1;
  }
  return from;
}

bool is_some(const json& value) {
  if (value.is_number()) return value > 0;
  return value.is_structured() ? !value.empty() : value == true;
}

// Understands formats; takes partials from our own templates only, never from the data. Converts
// only the values that a template uses, which are few of those in a run.json.
class values : public kainjow::mustache::basic_context<std::string> {
 public:
  values(const kind& of, const json& content) : of_(of), sections_{converted(content)} {}

  void push(const data* section) override { sections_.push_back(section); }
  void pop() override { sections_.pop_back(); }

  const data* get(const std::string& name) const override {
    const auto space = name.find(' ');
    if (space == std::string::npos) {
      if (const json* const found = find(name)) return converted(*found);
      return name == "." ? sections_.back() : nullptr;
    }
    const std::string format = name.substr(0, space), rest = name.substr(space + 1);
    if (format == "some") return keep(some(rest));
    const lookup look = [this](const std::string& other) { return value_of(other); };
    auto text = of_.formatted == nullptr ? std::nullopt : of_.formatted(format, look(rest), look);
    if (!text) throw std::logic_error(fmt::format("unknown template format {}", format));
    return keep(std::move(*text));
  }

  const data* get_partial(const std::string& name) const override {
    return keep(std::string(of_.all.at(name)));
  }

 private:
  // The library knows texts only; formats see numbers as numbers and texts as texts.
  const data* converted(const json& value) const {
    const data* const shown = keep(data_of(value));
    sources_[shown] = &value;
    for (std::size_t i = 0; value.is_array() && i < value.size(); ++i) {
      sources_[&shown->list_value()[i]] = &value[i];
    }
    return shown;
  }

  // Searches from the innermost section outward. The section of a format has no source.
  const json* find(const std::string& name) const {
    for (auto section = sections_.rbegin(); section != sections_.rend(); ++section) {
      const json* const source = sources_[*section];
      if (name == ".") return source;
      if (const json* const found = member_at(source, name)) return found;
    }
    return nullptr;
  }

  const json& value_of(const std::string& name) const {
    static const json unknown;
    for (auto end = name.find('.', 1);; end = name.find('.', end + 1)) {
      const json* const found = find(name.substr(0, end));
      if (found == nullptr) {
        if (of_.strict) refuse(name.substr(0, end));
        return unknown;
      }
      if (end == std::string::npos || found->is_null()) return *found;
    }
  }

  [[noreturn]] static void refuse(const std::string& path) {
    const std::string key = path.substr(path.rfind('.') + 1);
    json::object().at(key);  // throws json::out_of_range
    std::terminate();
  }

  bool some(const std::string& names) const {
    std::istringstream each(names);
    for (std::string name; each >> name;) {
      const json* const found = find(name);
      if (found != nullptr && is_some(*found)) return true;
    }
    return false;
  }

  // The library holds on to a section's value until the section ends.
  const data* keep(data value) const { return &made_.emplace_back(std::move(value)); }

  const kind& of_;
  mutable std::unordered_map<const data*, const json*> sources_;
  mutable std::deque<data> made_;
  std::vector<const data*> sections_;  // the whole content comes first
};

}  // namespace

std::string filled(const kind& of, std::string_view name, const json& content) {
  kainjow::mustache::mustache page{std::string(of.all.at(name))};
  page.set_custom_escape(of.escaped);
  values found(of, content);
  std::ostringstream text;
  if (page.is_valid()) page.render(found, text);
  if (!page.is_valid()) throw std::logic_error(fmt::format("{}: {}", name, page.error_message()));
  std::string lines = text.str();
  std::erase(lines, '\1');  // where lines begin; see embed.cmake
  return lines;
}

std::string unchanged(const std::string& text) {
  return text;
}

}  // namespace lockmark::templates
