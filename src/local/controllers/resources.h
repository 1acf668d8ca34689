// The resources an API server serves, custom ones included: what can be listed, watched and
// deleted.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kube/client/kube_client.h"
#include "kube/resource.h"

namespace dynamod::controllers::builtin {

struct ServedResource {
  std::string group = {};
  std::string version = {};
  std::string plural = {};
  std::string kind = {};
  bool namespaced = true;

  // Views into this object.
  [[nodiscard]] kube::ResourceType type() const {
    return {group, version, plural, kind, namespaced};
  }

  friend bool operator==(const ServedResource&, const ServedResource&) = default;
};

using ResourcePtr = std::shared_ptr<const ServedResource>;
using Resources = std::vector<ResourcePtr>;

// Each resource once, in the version its group prefers. Events are left out: they own nothing, and
// nobody owns them.
[[nodiscard]] Async<Resources> discover(client::KubeClient* client);

// Adds what one discovery document ("/apis/apps/v1") says, but for what is known by group and name.
void add_resources(const json::value& document, Resources& resources);

// By kind, in any version: owners are named so. Null when it is not served.
[[nodiscard]] ResourcePtr find_kind(const Resources& resources, std::string_view api_version,
                                    std::string_view kind);

}  // namespace dynamod::controllers::builtin
