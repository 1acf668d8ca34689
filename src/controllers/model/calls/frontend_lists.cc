#include "controllers/model/calls/frontend_lists.h"

#include <algorithm>
#include <chrono>

#include "kinds/worker/dynamo_pod.h"

namespace dynamod::controllers::model {
namespace {

constexpr Duration kListPauseMin = std::chrono::milliseconds(20);
constexpr Duration kListPauseMax = std::chrono::seconds(1);
constexpr Duration kListLifetime = std::chrono::seconds(3);
// A NetworkPolicy may drop the calls, and must not delay every update by their timeout.
constexpr Duration kListTimeoutLifetime = std::chrono::minutes(5);

}  // namespace

std::vector<FrontendList> FrontendLists::find(const std::string& name_space) {
  const SteadyTime now = clock_.now();
  std::erase_if(frontends_by_uid_, [&](const auto& entry) {
    return entry.second.waiting.empty() && entry.second.current_until <= now;
  });
  std::vector<FrontendList> lists;
  for (const auto& pod : caches_.frontends.by_index(kByNamespace, name_space)) {
    if (!kube::is_ready(*pod) || kube::terminating(*pod)) continue;
    FrontendList& list = lists.emplace_back(FrontendList{
        pod->metadata.name, std::string(pod->metadata.label(kinds::kGraphDeploymentLabel))});
    const auto known = frontends_by_uid_.find(pod->metadata.uid);
    if (known == frontends_by_uid_.end()) continue;
    list.is_current = now < known->second.current_until;
    list.names = known->second.names;
  }
  return lists;
}

void FrontendLists::ask(const kube::ObjectKey& model, const std::string& pod_name) {
  const auto pod = caches_.frontends.find({model.ns, pod_name});
  if (!pod) return;
  std::set<kube::ObjectKey>& waiting = frontends_by_uid_[pod->metadata.uid].waiting;
  if (!waiting.insert(model).second || waiting.size() > 1) return;
  Url address{.scheme = "http",
              .host = pod->status.pod_ip,
              .port = kinds::frontend_port_of(pod->spec),
              .target = "/"};
  tasks_.spawn("list a frontend's models", call(pod->metadata.uid, std::move(address)));
}

Async<> FrontendLists::call(std::string pod_uid, Url address) {
  const Duration pause = frontends_by_uid_[pod_uid].pause;
  co_await clock_.sleep_for(pause);
  Result<worker::ServedNames> names = co_await client_.served_names(std::move(address));
  Frontend& frontend = frontends_by_uid_[pod_uid];
  const bool is_same = names && frontend.names && *names == *frontend.names;
  frontend.pause = is_same ? std::min(2 * pause, kListPauseMax) : kListPauseMin;
  const bool is_dropped = !names && names.error().kind == Error::Kind::kConnectTimeout;
  frontend.current_until = clock_.now() + (is_dropped ? kListTimeoutLifetime : kListLifetime);
  frontend.names = names ? std::make_shared<const worker::ServedNames>(*std::move(names)) : nullptr;
  for (const kube::ObjectKey& model : std::exchange(frontend.waiting, {})) wake_(model);
  co_return Result<>();
}

}  // namespace dynamod::controllers::model
