// Sorting pointers to members.
#include "base/document/json_order.h"

#include <algorithm>
#include <vector>

namespace dynamod::base {

json::value in_key_order(const json::value& value) {
  if (const auto* array = value.if_array()) {
    json::array ordered;
    ordered.reserve(array->size());
    for (const auto& element : *array) ordered.push_back(in_key_order(element));
    return ordered;
  }
  const auto* object = value.if_object();
  if (object == nullptr) return value;
  std::vector<const json::key_value_pair*> members;
  members.reserve(object->size());
  for (const auto& member : *object) members.push_back(&member);
  std::ranges::sort(members, {},
                    [](const auto* member) { return std::string_view(member->key()); });
  json::object ordered;
  ordered.reserve(members.size());
  for (const auto* member : members) ordered.emplace(member->key(), in_key_order(member->value()));
  return ordered;
}

}  // namespace dynamod::base
