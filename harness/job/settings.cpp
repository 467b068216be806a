#include "harness/job/settings.hpp"

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include "harness/base/strings.hpp"


namespace lockmark::config {
namespace {

// Aliases can expand a small file without limit; no real job comes near these bounds.
constexpr int deepest = 4;
constexpr std::size_t most_settings = 10'000;
constexpr int max_merge_depth = 16;
constexpr std::size_t max_expanded_nodes = 50'000;
constexpr std::size_t max_expanded_bytes = std::size_t{8} << 20;

[[noreturn]] void fail(const std::string& file, int line, std::string_view sentence) {
  throw config_error(fmt::format("{}:{}: {}", file, line, sentence));
}

int line_of(const YAML::Mark& mark) {
  return mark.is_null() ? 1 : mark.line + 1;
}

// Records where documents begin and which mappings have an alias.
class document_marks final : public YAML::EventHandler {
 public:
  int last_line() const { return last_line_; }
  bool is_reused(const YAML::Node& mapping) const { return reused_.contains(mapping.Mark().pos); }

  void OnDocumentStart(const YAML::Mark& mark) override { last_line_ = line_of(mark); }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t anchor) override {
    if (const auto found = anchored_.find(anchor); found != anchored_.end()) {
      reused_.insert(found->second);
    }
  }
  void OnScalar(const YAML::Mark&, const std::string&, YAML::anchor_t,
                const std::string&) override {}
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                       YAML::EmitterStyle::value) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    if (anchor != YAML::NullAnchor) anchored_[anchor] = mark.pos;
  }
  void OnMapEnd() override {}

 private:
  int last_line_ = 1;
  std::map<YAML::anchor_t, int> anchored_;  // a mapping is identified by its offset in the text
  std::set<int> reused_;
};

// YAML::Load reads the first document and silently ignores the rest; YAML::LoadAll (0.7) never
// returns from a stray comma between documents, which it takes for one empty document after
// another. So this looks only one step beyond the first document.
void scan_one_document(const std::string& yaml, const std::string& file, document_marks& marks) {
  std::istringstream text{yaml};
  YAML::Parser parser{text};
  if (parser.HandleNextDocument(marks) && parser.HandleNextDocument(marks)) {
    fail(file, marks.last_line(), "expected a single YAML document, but more content follows it");
  }
}

// yaml-cpp does not end a line at a lone CR, so a first comment would hide the whole file.
std::string with_line_feeds(std::string yaml) {
  if (yaml.contains('\0')) return yaml;  // UTF-16 or UTF-32, which yaml-cpp decodes
  for (std::size_t at = yaml.find('\r'); at != yaml.npos; at = yaml.find('\r', at + 1)) {
    if (yaml[at + 1] != '\n') yaml[at] = '\n';
  }
  return yaml;
}

// The parser's messages do not name the usual causes, so look for them up to its line.
[[noreturn]] void fail_syntax(std::string_view yaml, const std::string& file, int error_line,
                              std::string_view sentence) {
  int number = 0;
  for (const std::string_view line : split(yaml, '\n')) {
    if (++number > error_line) break;
    const std::size_t content = line.find_first_not_of(" \t\r");
    if (content == line.npos || line[content] == '#') continue;
    if (line.find('\t') < content)
      fail(file, number, "is not valid YAML (indent with spaces, not tabs)");
    if (line.starts_with("```")) fail(file, number, "is not valid YAML (remove the code fence)");
    if (line.contains(":\u00a0") || line.substr(content).starts_with("\u00a0"))
      fail(file, number, "is not valid YAML (replace the no-break space with a plain one)");
  }
  fail(file, error_line, sentence);
}

// The name of an operation has a stricter rule than other keys, so errors state that one.
std::optional<problem> bad_operation_in(std::string_view key) {
  constexpr std::string_view group = "operations.";
  if (!key.starts_with(group)) return std::nullopt;
  key.remove_prefix(group.size());
  return operation_name_problem(key.substr(0, key.find('.')));
}

// Walks the groups of one document.
class flattener {
 public:
  flattener(const std::string& file, const key_rules& rules, const document_marks& marks)
      : file_(file), rules_(rules), marks_(marks) {}

  void add_group(const YAML::Node& group, const std::string& prefix, int depth) {
    for (const auto& entry : entries_of(group, 0)) {
      const int line = line_of(entry.first.Mark());
      if (prefix.empty() && is_template(entry)) continue;
      const std::string key = prefix + entry.first.Scalar();
      if (const auto wrong = rules_.check(entry.first.Scalar())) {
        fail(file_, line, bad_operation_in(key).value_or(*wrong).sentence);
      }
      add_once(key, line);
      if (is_group(entry.second)) {
        add_inner_group(key, entry.second, line, depth);
      } else if (is_list_of_groups(entry.second)) {
        add_list(key, entry.second, depth + 1);
      } else {
        add_value(key, entry.second, line);
      }
    }
  }

  std::vector<setting> take() { return std::move(settings_); }

 private:
  using key_and_value = std::pair<YAML::Node, YAML::Node>;

  // Accounts for the work of expanding aliases.
  void charge(int line, std::size_t nodes, std::size_t bytes) {
    nodes_ += nodes;
    bytes_ += bytes;
    if (nodes_ <= max_expanded_nodes && bytes_ <= max_expanded_bytes) return;
    fail(file_, line,
         fmt::format("expands to more than the limit of {} YAML nodes or {} MiB",
                     max_expanded_nodes, max_expanded_bytes >> 20));
  }

  // A quoted "<<" is an ordinary key.
  static bool is_merge_key(const YAML::Node& key) {
    return key.Scalar() == "<<" && key.Tag() != "!";
  }

  std::vector<YAML::Node> merge_sources(const YAML::Node& value, int line) {
    std::vector<YAML::Node> sources;
    if (value.IsSequence()) {
      charge(line, value.size(), 0);
      for (const auto& item : value) sources.push_back(item);
    } else {
      sources.push_back(value);
    }
    if (!std::ranges::all_of(sources, &YAML::Node::IsMap)) {
      fail(file_, line, "<<: expected a mapping or a list of mappings, such as <<: *defaults");
    }
    return sources;
  }

  // Resolves merge keys, which yaml-cpp does not. A mapping's own keys override merged ones, and an
  // earlier source overrides a later one. Values are replaced as a whole.
  std::vector<key_and_value> entries_of(const YAML::Node& group, int merge_depth) {
    std::set<std::string> taken;
    for (const auto& entry : group) {
      const int line = line_of(entry.first.Mark());
      if (!entry.first.IsScalar()) fail(file_, line, "expected a key, not a list or a group");
      charge(line, 1, entry.first.Scalar().size());
      if (taken.insert(entry.first.Scalar()).second || !is_merge_key(entry.first)) continue;
      fail(file_, line, "<<: is given twice; use a list, such as <<: [*first, *second]");
    }
    std::vector<key_and_value> entries;
    for (const auto& entry : group) {
      if (!is_merge_key(entry.first)) {
        entries.emplace_back(entry.first, entry.second);
        continue;
      }
      const int line = line_of(entry.first.Mark());
      if (merge_depth == max_merge_depth) {
        fail(file_, line, "<<: merges a mapping into itself or is nested too deeply");
      }
      for (const YAML::Node& source : merge_sources(entry.second, line)) {
        // Two passes, so that a key repeated within one source is still reported.
        const std::vector<key_and_value> merged = entries_of(source, merge_depth + 1);
        for (const key_and_value& each : merged) {
          if (!taken.contains(each.first.Scalar())) entries.push_back(each);
        }
        for (const key_and_value& each : merged) taken.insert(each.first.Scalar());
      }
    }
    return entries;
  }

  bool is_template(const key_and_value& entry) const {
    const auto& [key, value] = entry;
    // An alias has the position of its anchor, which precedes the key.
    const bool reused = marks_.is_reused(value) && value.Mark().pos > key.Mark().pos;
    return rules_.is_template != nullptr && rules_.is_template(key.Scalar(), reused);
  }

  static bool is_group(const YAML::Node& value) { return value.IsMap() && value.size() > 0; }

  static bool is_list_of_groups(const YAML::Node& value) {
    return value.IsSequence() && value.size() > 0 &&
           std::all_of(value.begin(), value.end(), [](const auto& item) { return is_group(item); });
  }

  void add_inner_group(const std::string& key, const YAML::Node& group, int line, int depth) {
    if (depth == deepest) fail(file_, line, fmt::format("{}: is nested too deeply", key));
    add_group(group, key + ".", depth + 1);
  }

  void add_list(const std::string& key, const YAML::Node& items, int depth) {
    int number = 0;
    for (const auto& item : items) {
      const std::string numbered = fmt::format("{}.{}", key, ++number);
      const int line = line_of(item.Mark());
      add_once(numbered, line);
      add_inner_group(numbered, item, line, depth);
    }
  }

  void add_once(const std::string& key, int line) {
    charge(line, 0, key.size());
    const auto [first, is_new] = lines_.emplace(key, line);
    if (is_new) return;
    fail(file_, line, fmt::format("{}: is given twice, first on line {}", key, first->second));
  }

  void add_value(const std::string& key, const YAML::Node& value, int line) {
    if (settings_.size() == most_settings) {
      fail(file_, line,
           fmt::format("{}: the file exceeds the limit of {} keys", key, most_settings));
    }
    charge(line, value.size(), value.Scalar().size());
    using form = setting::form;
    if (value.IsScalar()) {
      settings_.push_back({key, value.Scalar(), form::text, line});
    } else {
      const form other = value.IsSequence() ? form::list : form::empty_group;
      settings_.push_back({key, "", value.IsNull() ? form::nothing : other, line});
    }
  }

  const std::string& file_;
  const key_rules& rules_;
  const document_marks& marks_;
  std::size_t nodes_ = 0;
  std::size_t bytes_ = 0;
  std::map<std::string, int> lines_;
  std::vector<setting> settings_;
};

std::string group_of(const std::string& key) {
  const auto dot = key.find('.');
  return dot == std::string::npos ? "" : key.substr(0, dot);
}

}  // namespace

std::optional<problem> operation_name_problem(std::string_view name) {
  constexpr std::size_t longest = 32;
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  const auto is_allowed = [&](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || c == '_' || c == '-';
  };
  if (!name.empty() && name.size() <= longest && is_letter(name.front()) &&
      std::ranges::all_of(name, is_allowed)) {
    return std::nullopt;
  }
  return expected(fmt::format("an operation name of at most {} ASCII letters, digits, '_' and '-' "
                              "that starts with a letter",
                              longest),
                  name);
}

std::optional<problem> key_problem(std::string_view key) {
  const bool fits = !key.empty() && std::all_of(key.begin(), key.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-' || c == '.';
  });
  if (fits) return std::nullopt;
  if (auto wrong = bad_operation_in(key)) return wrong;
  return expected("a key of ASCII letters, digits, '_', '-' and '.'", key);
}

std::vector<setting> read_settings(const std::string& yaml, const std::string& file,
                                   const key_rules& rules) {
  const std::string text = with_line_feeds(yaml);
  document_marks marks;
  flattener flat{file, rules, marks};
  try {
    scan_one_document(text, file, marks);
    const YAML::Node document = YAML::Load(text);
    if (document.IsNull()) return {};
    if (!document.IsMap()) {
      fail_syntax(text, file, line_of(document.Mark()), "expected lines of the form KEY: VALUE");
    }
    flat.add_group(document, "", 1);
  } catch (const YAML::Exception& error) {
    fail_syntax(text, file, line_of(error.mark), fmt::format("is not valid YAML ({})", error.msg));
  }
  return flat.take();
}

std::string print_settings(const std::vector<std::pair<std::string, std::string>>& settings) {
  YAML::Emitter out;
  out << YAML::BeginMap;
  std::string open_group;
  for (const auto& [key, text] : settings) {
    const std::string group = group_of(key);
    if (group != open_group) {
      if (!open_group.empty()) out << YAML::EndMap;
      if (!group.empty()) out << YAML::Key << group << YAML::Value << YAML::BeginMap;
      open_group = group;
    }
    out << YAML::Key << (group.empty() ? key : key.substr(group.size() + 1));
    out << YAML::Value << text;
  }
  if (!open_group.empty()) out << YAML::EndMap;
  out << YAML::EndMap;
  return std::string{out.c_str()} + "\n";
}

}  // namespace lockmark::config
