// Comparing member by member.
#include "kube/wire/merge_difference.h"

namespace dynamod::kube {

json::object merge_difference(const json::object& before, const json::object& now) {
  json::object patch;
  for (const auto& [key, value] : now) {
    const json::value* const old = before.if_contains(key);
    if (old != nullptr && equal_json(*old, value)) continue;
    const bool nested = old != nullptr && old->is_object() && value.is_object();
    patch[key] =
        nested ? json::value(merge_difference(old->get_object(), value.get_object())) : value;
  }
  for (const auto& member : before)
    if (!now.contains(member.key())) patch[member.key()] = nullptr;
  return patch;
}

}  // namespace dynamod::kube
