#include "kube/patch/three_way_merge.h"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "kube/patch/strategic_list.h"
#include "kube/schema/schema.h"

namespace dynamod::kube {

namespace {

using ElementPositions = std::map<std::string, std::size_t>;

// An element of a list without a key is its own identity.
std::optional<std::string> element_key(const json::value& element, std::string_view key) {
  if (key.empty()) return encode_json(element);
  const json::value* value = element.is_object() ? value_in(element.get_object(), key) : nullptr;
  return value == nullptr ? std::nullopt : std::optional(encode_json(*value));
}

// Returns nothing if an element lacks its key or repeats one.
std::optional<ElementPositions> element_positions(const json::array& list, std::string_view key) {
  ElementPositions positions;
  for (const json::value& element : list) {
    auto identity = element_key(element, key);
    if (!identity || !positions.try_emplace(*std::move(identity), positions.size()).second)
      return std::nullopt;
  }
  return positions;
}

const json::value& element_at(const json::array& list, const ElementPositions& positions,
                              const std::string& identity) {
  static const json::value kAbsent;
  const auto found = positions.find(identity);
  return found == positions.end() ? kAbsent : list[found->second];
}

json::value merge_applied_value(const json::value& previous, const json::value& wanted,
                                const json::value& live, const Schema* schema);

json::array merge_applied_list(const json::array& previous, const json::array& wanted,
                               const json::array& live, const Schema& schema) {
  const std::string& key = schema.patch_merge_key;
  const auto in_previous = element_positions(previous, key);
  const auto in_wanted = element_positions(wanted, key);
  const auto in_live = element_positions(live, key);
  if (!in_previous || !in_wanted || !in_live) return wanted;
  // A list says for its elements whether they keep only the fields of the manifest.
  Schema items = schema.items == nullptr ? Schema() : *schema.items;
  items.patch_retain_keys = schema.patch_retain_keys;
  json::array merged;
  for (const json::value& element : wanted) {
    const std::string identity = element_key(element, key).value_or("");
    merged.push_back(merge_applied_value(element_at(previous, *in_previous, identity), element,
                                         element_at(live, *in_live, identity), &items));
  }
  json::array patch = wanted;
  for (const json::value& element : live) {
    const std::string identity = element_key(element, key).value_or("");
    if (in_wanted->contains(identity)) continue;
    if (!in_previous->contains(identity)) {
      merged.push_back(element);
    } else if (!key.empty()) {
      patch.emplace_back(json::object{{kPatchDirective, "delete"}, {key, element.at(key)}});
    }
  }
  // The elements of other writers go where the strategic patch of kubectl would put them.
  const json::array present = key.empty() ? live : present_order(live, patch, key);
  return order_list(merged, {.wanted = wanted, .present = present}, patch, key).value_or(merged);
}

json::value merge_applied_value(const json::value& previous, const json::value& wanted,
                                const json::value& live, const Schema* schema) {
  static const json::object kNoFields;
  static const json::array kNoElements;
  if (wanted.is_object()) {
    if (schema != nullptr && schema->patch_replace) return wanted;
    return three_way_merge({previous.is_object() ? previous.get_object() : kNoFields,
                            wanted.get_object(), live.is_object() ? live.get_object() : kNoFields},
                           schema);
  }
  if (!wanted.is_array() || !live.is_array() || schema == nullptr || !schema->patch_merge)
    return wanted;
  return merge_applied_list(previous.is_array() ? previous.get_array() : kNoElements,
                            wanted.get_array(), live.get_array(), *schema);
}

}  // namespace

json::object three_way_merge(const ApplyVersions& versions, const Schema* schema) {
  const auto& [previous, wanted, live] = versions;
  // Such an object is a union, like the source of a volume.
  const bool keeps_only_wanted = schema != nullptr && schema->patch_retain_keys && !wanted.empty();
  json::object merged;
  for (const auto& [name, value] : live) {
    if (wanted.contains(name) || (!previous.contains(name) && !keeps_only_wanted))
      merged[name] = value;
  }
  const json::value absent;
  for (const auto& [name, value] : wanted) {
    const json::value* before = previous.if_contains(name);
    const json::value* stored = live.if_contains(name);
    if (!value.is_null()) {
      merged[name] = merge_applied_value(before == nullptr ? absent : *before, value,
                                         stored == nullptr ? absent : *stored,
                                         schema == nullptr ? nullptr : schema->field(name));
    } else if (schema != nullptr || before == nullptr || !before->is_null()) {
      // In a custom resource, a null that was applied before removes nothing.
      merged.erase(name);
    }
  }
  return merged;
}

}  // namespace dynamod::kube
