// The merge of `kubectl apply`: a manifest sets its fields, removes those that the previous
// manifest had and it lacks, and leaves all others as they are. Pure.
#pragma once

#include "base/document/json.h"
#include "kube/schema/schema.h"

namespace dynamod::kube {

struct ApplyVersions {
  const json::object& previous;  // It is the last applied manifest, or empty.
  const json::object& wanted;
  const json::object& live;
};

// Returns the live object after the apply. `schema` is that of a built-in kind, whose lists may be
// merged by a key. It is null for a custom resource, whose lists are replaced.
//
// It differs from kubectl in one respect. A list that repeats or lacks a key, such as `env` with
// one name twice or a port with two protocols, is replaced, where kubectl would lose elements.
[[nodiscard]] json::object three_way_merge(const ApplyVersions& versions, const Schema* schema);

}  // namespace dynamod::kube
