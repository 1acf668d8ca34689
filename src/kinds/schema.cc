// What needs no template: the notes of one field, the frame of a kind, and tables from a finished
// schema.
#include "kinds/schema.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "kinds/builtin_types.h"
#include "kube/patch/merge_patch.h"

namespace dynamod::kinds {

namespace {

constexpr std::string_view kApiVersionDoc =
    "The version of the schema that this object is written in. More info: "
    "https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources";
constexpr std::string_view kKindDoc =
    "What this object is. More info: "
    "https://git.k8s.io/community/contributors/devel/sig-architecture/"
    "api-conventions.md#types-kinds";

bool contains(const json::object& schema, std::string_view key, std::string_view name) {
  const json::value* list = schema.if_contains(key);
  if (!list) return false;
  return std::ranges::any_of(list->as_array(),
                             [&](const json::value& value) { return value == json::value(name); });
}

// "string", "date-time", "`base`, `lora` or `adapter`", "list of objects"
std::string type_text(const json::object& schema) {
  if (const json::value* names = schema.if_contains("enum")) {
    std::vector<std::string> texts;
    for (const auto& name : names->as_array())
      texts.push_back(fmt::format("`{}`", std::string_view(name.as_string())));
    const std::string last = texts.back();
    texts.pop_back();
    return fmt::format("{} or {}", fmt::join(texts, ", "), last);
  }
  if (const auto holds = text_in(schema, kHoldsKeyword); !holds.empty())
    return holds.starts_with("[]") ? fmt::format("list of {}", holds.substr(2))
                                   : std::string(holds);
  const std::string_view type = text_in(schema, "type");
  if (type == "array") return fmt::format("list of {}s", type_text(schema.at("items").as_object()));
  if (text_in(schema, "format") == "date-time") return "time";
  return type.empty() ? "any" : std::string(type);
}

// '|' ends a cell of a Markdown table.
std::string cell(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '|') out += '\\';
    out += c;
  }
  return out;
}

std::string meaning(const json::object& schema) {
  std::string text = cell(text_in(schema, "description"));
  if (const json::value* rules = schema.if_contains("x-kubernetes-validations"))
    for (const auto& rule : rules->as_array()) {
      // Some messages are predicates of the field, the others whole statements.
      const std::string_view message = rule.at("message").as_string();
      const bool is_predicate = message.starts_with("is ") || message.starts_with("cannot ") ||
                                message.starts_with("may ");
      text += fmt::format(" {} {}.", is_predicate ? "It" : "Rule:", message);
    }
  return text;
}

struct FieldRows {
  std::string table = "| field | type | meaning |\n|---|---|---|\n";
  std::map<std::string, std::vector<std::string>> grouped = {};  // paths by label
  std::map<std::string, std::string> first_paths = {};           // by the JSON of the properties
};

// The schema that has the fields below `field`, and the path to it.
std::pair<const json::object*, std::string> nested_schema(const json::object& field,
                                                          const std::string& path) {
  if (field.contains("items")) return {&object_in(field, "items"), path + "[]"};
  if (field.contains("additionalProperties"))
    return {&object_in(field, "additionalProperties"), path + ".*"};
  return {&field, path};
}

void add_rows(const json::object& schema, const std::string& path,
              const std::vector<FieldGroup>& groups, FieldRows& rows) {
  for (const auto& [name, value] : object_in(schema, "properties")) {
    const std::string at = (path.empty() ? "" : path + ".") + std::string(name);
    const auto group = std::ranges::find_if(
        groups, [&at](const FieldGroup& one) { return std::ranges::count(one.paths, at) > 0; });
    if (group != groups.end()) {
      rows.grouped[group->label].push_back(at);
      continue;
    }
    const json::object& field = value.as_object();
    const bool is_conditions = at == "status.conditions";
    std::string type = is_conditions ? "list of Condition" : type_text(field);
    if (contains(schema, "required", name)) type += ", required";
    if (const json::value* fallback = field.if_contains("default"))
      type += fmt::format(", default `{}`", encode_json(*fallback));

    const auto [inner, inner_path] = nested_schema(field, at);
    std::string text = meaning(field);
    // Kubernetes' own reference has the fields of its types.
    bool expands =
        !is_conditions && !field.contains(kHoldsKeyword) && inner->contains("properties");
    if (expands) {
      const auto [first, is_new] =
          rows.first_paths.try_emplace(encode_json(inner->at("properties")), inner_path);
      if (!is_new)
        text += fmt::format("{}Fields as in `{}`.", text.empty() ? "" : " ", first->second);
      expands = is_new;
    }
    rows.table += fmt::format("| `{}` | {} | {} |\n", at, type, text);
    if (expands) add_rows(*inner, inner_path, groups, rows);
  }
}

}  // namespace

void add_rules(json::object& schema, std::span<const kube::SchemaRule> rules) {
  if (rules.empty()) return;
  json::array& all = make_array(schema, "x-kubernetes-validations");
  for (const auto& rule : rules) {
    json::object entry{{"rule", rule.rule}, {"message", rule.message}};
    if (rule.optional_old_self) entry["optionalOldSelf"] = true;
    all.push_back(std::move(entry));
  }
}

void add_field_schema(json::object& schema, std::string_view doc, const kube::FieldSchema& notes) {
  if (!notes.holds.empty()) {
    schema = builtin_type_schema(notes.holds);
    schema[kHoldsKeyword] = notes.holds;
  }
  if (!doc.empty()) schema["description"] = doc;
  if (!notes.default_json.empty()) {
    auto value = decode_json(notes.default_json);
    DYN_ASSERT(value.has_value());
    schema["default"] = std::move(*value);
  }
  if (!notes.pattern.empty()) schema["pattern"] = notes.pattern;
  if (notes.length_min > 0) schema["minLength"] = notes.length_min;
  if (notes.length_max > 0) schema["maxLength"] = notes.length_max;
  if (notes.minimum) schema["minimum"] = *notes.minimum;
  if (!notes.immutable.empty())
    schema["x-kubernetes-validations"] =
        json::array{json::object{{"rule", "self == oldSelf"}, {"message", notes.immutable}}};
  add_rules(schema, notes.rules);
  if (notes.more_json.empty()) return;
  auto more = decode_json(notes.more_json);
  DYN_ASSERT(more.has_value());
  schema = std::move(kube::merge_patch(std::move(schema), *more).as_object());
}

void without_notes(json::object& schema) {
  schema.erase("description");
  schema.erase(kHoldsKeyword);
  for (const std::string_view one : {"items", "additionalProperties"})
    if (json::value* inner = schema.if_contains(one); inner && inner->is_object())
      without_notes(inner->get_object());
  if (json::value* properties = schema.if_contains("properties"))
    for (auto& property : properties->as_object()) without_notes(property.value().as_object());
}

json::object kind_schema(json::object schema, std::string_view doc) {
  json::object properties{
      {"apiVersion", json::object{{"type", "string"}, {"description", kApiVersionDoc}}},
      {"kind", json::object{{"type", "string"}, {"description", kKindDoc}}}};
  for (auto& [name, property] : schema.at("properties").as_object())
    properties.emplace(name, std::move(property));
  json::object root{
      {"type", "object"}, {"description", doc}, {"properties", std::move(properties)}};
  if (json::value* required = schema.if_contains("required"))
    root["required"] = std::move(*required);
  return root;
}

std::string field_table(const json::object& schema, std::string_view path,
                        const std::vector<FieldGroup>& groups) {
  FieldRows rows;
  add_rows(schema, std::string(path), groups, rows);
  for (const auto& [label, paths] : rows.grouped)
    rows.table += fmt::format("\n{}: `{}`.\n", label, fmt::join(paths, "`, `"));
  return rows.table;
}

}  // namespace dynamod::kinds
