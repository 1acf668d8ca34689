#include "gateway/publishing/cache_check.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "gateway/publishing/failures.h"
#include "gateway/requests/errors.h"
#include "kinds/names.h"
#include "kinds/worker/pod_storage.h"
#include "kube/pod.h"

namespace dynamod::gateway {

namespace {

struct PodWithVolumes {
  static constexpr kube::ResourceType kType = kube::Pod::kType;

  kube::ObjectMeta metadata = {};
  json::value spec = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &PodWithVolumes::metadata);
    field("spec", &PodWithVolumes::spec);
  }
};

ApiError no_lasting_cache(std::string_view name, std::string_view pod) {
  return {
      409, "no_lasting_cache",
      fmt::format("{} was not published, because it would be lost with the workers: the "
                  "adapter cache of {} is not on a lasting volume. Give the workers a "
                  "persistentVolumeClaim or a hostPath named dynamod-adapters. If the steps are "
                  "disposable, start the gateway with --publish-expiry=24h instead.",
                  in_quotes(name), pod)};
}

}  // namespace

Task<std::expected<void, ApiError>> CacheCheck::run(const TrainerCall* call, BasePtr base) {
  using Step = std::expected<void, ApiError>;
  const PublishOptions& publish = options_.publish;
  if (!publish.requires_lasting_cache || publish.expiry > Duration::zero()) co_return Step();
  std::set<std::string> unchecked;
  for (const BaseWorkers::Keeper& one : base->keepers(nullptr)) {
    const std::string& uid = one.worker->pod.uid;
    if (one.is_available && lasting_.find(uid) == nullptr) unchecked.insert(uid);
  }
  if (unchecked.empty()) co_return Step();

  client::ListQuery query{
      .ns = options_.name_space,
      .label_selector = fmt::format("{}={}", kinds::kBaseModelHashLabel, base->hash())};
  const Result<std::vector<PodWithVolumes>> pods =
      co_await client_.list<PodWithVolumes>(std::move(query));
  if (!pods) co_return std::unexpected(api_server_failed(*call, pods.error()));
  for (const PodWithVolumes& pod : *pods) {
    if (!unchecked.contains(pod.metadata.uid)) continue;
    if (pod.spec.is_object() && kinds::loses_cache_with_pod(pod.spec.get_object()))
      co_return std::unexpected(no_lasting_cache(call->name, pod.metadata.name));
    lasting_.put(pod.metadata.uid);
  }
  co_return Step();
}

}  // namespace dynamod::gateway
