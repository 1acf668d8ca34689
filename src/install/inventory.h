// What an installation has in a cluster right now. Reads only; uninstall.h deletes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kube/client/kube_client.h"
#include "kube/metadata.h"

namespace dynamod::install {

struct ObjectRef {
  kube::ResourceType type = {};
  kube::ObjectKey key = {};
};

// What an installation consists of if it is complete.
struct Installation {
  std::string ns = {};                      // The operator runs in this namespace.
  std::string served_ns = {};               // the namespace it serves; "" for all
  bool has_graphs = true;                   // false with --controllers=model
  std::vector<json::value> manifests = {};  // `dynamod manifests` renders these.
  kube::ObjectKey lease = {};               // created by the running operator
  kube::ObjectKey webhook_secret = {};      // created by the running operator
};

// What to do about an object that the caller has no permission to read.
enum class OnForbidden : std::uint8_t { kFail, kSkip };

struct Inventory {
  std::vector<ObjectRef> custom_objects = {};    // models, graphs and their parts
  std::vector<ObjectRef> operator_objects = {};  // They are in the order in which to delete them.
  std::vector<ObjectRef> definitions = {};
  bool operator_runs = false;

  [[nodiscard]] bool empty() const {
    return custom_objects.empty() && operator_objects.empty() && definitions.empty();
  }
};

// The kinds that the operator reconciles, in the order in which to delete their objects.
[[nodiscard]] std::vector<kube::ResourceType> custom_types(const Installation& installation);

// Metadata of the matching objects; none if the cluster does not serve the type.
[[nodiscard]] Async<std::vector<kube::ObjectMeta>> list_metadata(client::KubeClient& client,
                                                                 kube::ResourceType type,
                                                                 client::ListQuery query);

// Error kInvalid if the cluster shows that `installation` is described wrongly (another namespace,
// scope or set of controllers): deleting by that description would hit other people's objects.
[[nodiscard]] Async<Inventory> take_inventory(client::KubeClient& client, const Clock& clock,
                                              Installation installation, OnForbidden on_forbidden);

// One indented line for each object; long runs of one kind end with "and N more".
[[nodiscard]] std::string objects_text(const std::vector<ObjectRef>& objects);

}  // namespace dynamod::install
