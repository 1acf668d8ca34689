// Who owns what: objects found by selector and controller reference, and the patches that take one
// in or let it go. The same for pods of a ReplicaSet and ReplicaSets of a Deployment.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "base/document/json.h"
#include "kube/metadata.h"
#include "kube/selector.h"

namespace dynamod::controllers::builtin {

// A metav1.LabelSelector: {matchLabels, matchExpressions}. Error kInvalid for one that no API
// server accepts.
[[nodiscard]] Result<kube::LabelSelector> read_selector(const json::value& selector);

struct Owner {
  const kube::ResourceType& type;
  const kube::ObjectMeta& metadata;
  kube::LabelSelector selector;
};

// {"apiVersion", "kind", "name", "uid", "controller": true, "blockOwnerDeletion": true}
[[nodiscard]] kube::OwnerReference controller_reference(const kube::ResourceType& type,
                                                        const kube::ObjectMeta& metadata);

enum class Belonging : std::uint8_t {
  kNone,     // somebody else's, or it matches nothing
  kMember,   // ours, and it matches
  kOrphan,   // nobody's, and it matches: to be adopted
  kRunaway,  // ours, but it does not match any more: to be released
};

[[nodiscard]] Belonging belonging(const Owner& owner, const kube::ObjectMeta& object);

// Merge patches of metadata.
[[nodiscard]] json::value adoption_patch(const Owner& owner, const kube::ObjectMeta& orphan);
[[nodiscard]] json::value release_patch(const std::string& owner_uid,
                                        const kube::ObjectMeta& object);

template <class T>
struct Claims {
  std::vector<std::shared_ptr<const T>> members = {};
  std::vector<std::shared_ptr<const T>> orphans = {};
  std::vector<std::shared_ptr<const T>> runaways = {};
};

template <class T>
[[nodiscard]] Claims<T> claim(const Owner& owner,
                              const std::vector<std::shared_ptr<const T>>& objects) {
  Claims<T> claims;
  for (const auto& object : objects) {
    switch (belonging(owner, object->metadata)) {
      case Belonging::kNone:
        break;
      case Belonging::kMember:
        claims.members.push_back(object);
        break;
      case Belonging::kOrphan:
        claims.orphans.push_back(object);
        break;
      case Belonging::kRunaway:
        claims.runaways.push_back(object);
        break;
    }
  }
  return claims;
}

}  // namespace dynamod::controllers::builtin
