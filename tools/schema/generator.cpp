#include "tools/schema/generator.hpp"

#include <fmt/core.h>
#include <yaml-cpp/yaml.h>

#include <map>
#include <stdexcept>
#include <type_traits>

#include "harness/analysis/stored/run_record.hpp"

namespace lockmark::schema {
namespace {

using stored::json;

// The structs that several fields have are described once, under this name in `$defs`.
template <class T>
constexpr std::string_view shared_name() {
  if (std::is_same_v<T, stored::quantile>) return "quantile";
  if (std::is_same_v<T, stored::latencies>) return "attempts";
  if (std::is_same_v<T, stored::distribution>) return "distribution";
  if (std::is_same_v<T, stored::operation>) return "operation";
  if (std::is_same_v<T, stored::violation::hold>) return "hold";
  if (std::is_same_v<T, stored::violation>) return "violation";
  if (std::is_same_v<T, stored::effect>) return "effect";
  if (std::is_same_v<T, stored::wait_shares>) return "wait_shares";
  if (std::is_same_v<T, stored::request>) return "request";
  if (std::is_same_v<T, stored::resource_use>) return "resource";
  if (std::is_same_v<T, stored::saved_message>) return "message";
  return "";
}

json yaml_as_json(const YAML::Node& node) {
  json value;
  if (node.IsMap()) {
    for (const auto& entry : node) value[entry.first.Scalar()] = yaml_as_json(entry.second);
  } else if (node.IsSequence()) {
    for (const auto& element : node) value.push_back(yaml_as_json(element));
  } else {
    value = json::parse(node.Scalar(), nullptr, false);
    if (!value.is_number() && !value.is_boolean()) value = node.Scalar();
  }
  return value;
}

json reference_to(std::string_view name) {
  return {{"$ref", fmt::format("#/$defs/{}", name)}};
}

json nullable(json schema) {
  if (schema == reference_to("time_ns")) return schema;
  if (schema.contains("$ref")) return {{"anyOf", json::array({schema, {{"type", "null"}}})}};
  if (schema["type"].is_string()) schema["type"] = json::array({schema["type"], "null"});
  return schema;
}

class generator {
 public:
  explicit generator(const json& fields) {
    for (const auto& [key, value] : fields.items()) {
      const bool is_required = !key.ends_with('?');
      const json keywords = value.is_string() ? json{{"description", value}} : value;
      entries_[is_required ? key : key.substr(0, key.size() - 1)] = {keywords, is_required};
    }
  }

  json document() {
    json root = entry_of("$").keywords;
    root.update(of_struct<stored::run_record>("", {}));
    definitions_["time_ns"] = entry_of("$time_ns").keywords;
    root["$defs"] = definitions_;
    for (const auto& [path, found] : entries_) {
      if (!found.is_used)
        throw std::runtime_error(fmt::format("{}: the record has no field {}", fields_file, path));
    }
    return root;
  }

 private:
  struct entry {
    json keywords;
    bool is_required = true;
    bool is_used = false;
  };

  const entry& entry_of(const std::string& path) {
    const auto found = entries_.find(path);
    if (found == entries_.end() || !found->second.keywords.contains("description"))
      throw std::runtime_error(fmt::format("{} does not describe {}", fields_file, path));
    found->second.is_used = true;
    return found->second;
  }

  void add_property(json& object, const std::string& path, std::string_view name, json schema,
                    const field_format& format) {
    const entry& described = entry_of(path);
    if (format.may_be_null) schema = nullable(schema);
    schema.merge_patch(described.keywords);
    if (described.is_required && !format.may_be_absent) object["required"].push_back(name);
    object["properties"][std::string(name)] = std::move(schema);
  }

  // `prefix` is empty or ends with a dot.
  template <class T>
  json of_struct(const std::string& prefix, const field_format& format) {
    json object{{"type", "object"}, {"required", json::array()}};
    const T value{};
    stored::for_each_formatted_field(
        value, [&]<class Member>(std::string_view name, const Member&, const field_format& own) {
          if (!stored::is_saved(name, format)) return;
          const std::string path = prefix + std::string(name);
          add_property(object, path, name, of<Member>(path, own), own);
        });
    if (object["required"].empty()) object.erase("required");
    return object;
  }

  template <class T>
  json of_shared_struct() {
    const std::string name(shared_name<T>());
    json schema = of_struct<T>("$" + name + ".", {});
    schema.merge_patch(entry_of("$" + name).keywords);
    definitions_[name] = std::move(schema);
    return reference_to(name);
  }

  template <class T>
  json of(const std::string& path, const field_format& format) {
    if constexpr (std::is_same_v<T, message>) {
      return of_shared_struct<stored::saved_message>();
    } else if constexpr (requires { T::field_names; }) {
      const bool is_shared = !shared_name<T>().empty() && format.subset.empty();
      return is_shared ? of_shared_struct<T>() : of_struct<T>(path + ".", format);
    } else if constexpr (stored::is_instance_of<T, std::optional>) {
      const json schema = of<typename T::value_type>(path, format);
      const bool is_left_out = format.may_be_absent && format.is_blank_by_default;
      return format.is_never_null || is_left_out ? schema : nullable(schema);
    } else if constexpr (stored::keyed_by_text<T>) {
      return {{"type", "object"},
              {"additionalProperties", of<typename T::value_type::second_type>(path, format)}};
    } else if constexpr (stored::is_instance_of<T, std::vector>) {
      return {{"type", "array"}, {"items", of<typename T::value_type>(path, format)}};
    } else if constexpr (std::is_same_v<T, stored::time_value>) {
      return format.is_whole ? json{{"type", "integer"}} : reference_to("time_ns");
    } else if constexpr (std::is_same_v<T, std::string>) {
      return {{"type", "string"}};
    } else if constexpr (std::is_same_v<T, bool>) {
      return {{"type", "boolean"}};
    } else if constexpr (std::is_unsigned_v<T>) {
      return {{"type", "integer"}, {"minimum", 0}};
    } else {
      static_assert(std::is_arithmetic_v<T>);
      return {{"type", std::is_integral_v<T> || format.is_whole ? "integer" : "number"}};
    }
  }

  std::map<std::string, entry> entries_;
  json definitions_;
};

}  // namespace

std::string run_schema(const std::string& fields) {
  return generator(yaml_as_json(YAML::Load(fields))).document().dump(2) + "\n";
}

}  // namespace lockmark::schema
