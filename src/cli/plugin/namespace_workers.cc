#include "cli/plugin/namespace_workers.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/async.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/result.h"
#include "install/engine_evidence.h"
#include "kinds/graph/graph_component.h"
#include "kinds/names.h"
#include "kube/client/call_options.h"
#include "kube/client/kube_client.h"
#include "kube/documents.h"
#include "kube/pod.h"
#include "kube/resource.h"
#include "ui/workload_types.h"

namespace dynamod::plugin {

namespace {

struct WorkerSearch final : client::ListSink {
  Result<> take(std::string_view item) override {
    if (has_found) return {};
    TRY(const json::value object, decode_json(item));
    has_found = object.is_object() && runs_workers(object.get_object());
    return {};
  }

  void start_over() override {}

  bool has_found = false;
};

}  // namespace

bool runs_workers(const json::object& object) {
  const json::object& spec = object_in(object, "spec");
  const std::string_view phase = text_at(object, "status.phase");
  if (integer_in(spec, "replicas", 1) == 0 || phase == "Succeeded" || phase == "Failed" ||
      !text_at(object, "metadata.deletionTimestamp").empty())
    return false;
  const json::object& pod = spec.contains("template") ? object_in(spec, "template") : object;
  const json::object& labels = object_at(pod, "metadata.labels");
  const std::string_view type = text_in(labels, kinds::kComponentTypeLabel);
  if (labels.contains(kinds::kBaseModelHashLabel) || kinds::is_worker_type(type)) return true;
  if (type == kinds::kFrontend) return false;
  return std::ranges::any_of(array_at(pod, "spec.containers"), [](const json::value& container) {
    return container.is_object() &&
           install::read_engine_facts(container.get_object(), "").evidence ==
               install::Evidence::kEngine;
  });
}

Task<bool> has_any_workers(client::KubeClient* client, std::string ns) {
  static constexpr std::array kTypes = {kube::kDeployments, ui::kStatefulSets, kube::Pod::kType};
  const auto search = std::make_shared<WorkerSearch>();
  const client::ListQuery all{.ns = std::move(ns)};
  for (const kube::ResourceType& type : kTypes) {
    const Result<std::string> listed = co_await client->list(type, all, search);
    if (listed && search->has_found) break;
  }
  co_return search->has_found;
}

}  // namespace dynamod::plugin
