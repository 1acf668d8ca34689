// The merge patch (RFC 7386) that makes one JSON object another: how objects and their statuses are
// changed without a word about what stays.
#pragma once

#include "base/document/json.h"
#include "kube/encode.h"

namespace dynamod::kube {

// Only what differs; members that are gone are null. An empty object when both are equal.
[[nodiscard]] json::object merge_difference(const json::object& before, const json::object& now);

// {"status": ...}, from what the object has to what it shall have.
template <class Status>
[[nodiscard]] json::object status_patch(const Status& before, const Status& now) {
  const json::value from = to_json(before);
  const json::value to = to_json(now);
  return {{"status", merge_difference(from.get_object(), to.get_object())}};
}

}  // namespace dynamod::kube
