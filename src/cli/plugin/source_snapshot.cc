#include "cli/plugin/source_snapshot.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "adapter/local_files.h"
#include "base/document/json_fields.h"
#include "cli/plugin/observe.h"
#include "cli/plugin/source_argument.h"
#include "kinds/names.h"
#include "kinds/worker/worker_port.h"
#include "kube/decode.h"
#include "kube/documents.h"
#include "kube/pod.h"
#include "ui/plugin/base_models.h"

namespace dynamod::plugin {

namespace {

// Returns the pods that the base model's workers will have, if they are idle or waking.
Task<std::vector<kube::Pod>> pods_after_waking(Session& session, std::string base) {
  std::vector<kube::Pod> pods;
  const std::set<std::string> idle = co_await ui::idle_base_models(session.client(), session.ns());
  if (!idle.contains(base)) co_return pods;
  const auto visit = [&pods, hash = lora::base_model_hash(base)](const json::object& deployment) {
    std::vector<kube::Problem> ignored;
    auto pod = kube::from_json<kube::Pod>(object_at(deployment, "spec.template"), ignored);
    if (pod.metadata.label(kinds::kBaseModelHashLabel) == hash) pods.push_back(std::move(pod));
  };
  const client::ListQuery all{.ns = session.ns()};
  (void)co_await make_reader(session).scan(kube::kDeployments, all, visit);
  co_return pods;
}

Task<bool> has_only_agents(Session& session, std::string base) {
  const client::ListQuery query{.ns = session.ns(),
                                .label_selector = fmt::format("{}={}", kinds::kBaseModelHashLabel,
                                                              lora::base_model_hash(base))};
  auto pods = co_await session.client().list<kube::Pod>(query);
  if (pods && pods->empty()) pods = co_await pods_after_waking(session, std::move(base));
  if (!pods || pods->empty()) co_return false;
  co_return std::ranges::all_of(*pods, [](const kube::Pod& pod) {
    return std::ranges::any_of(pod.spec.containers, kinds::is_agent) ||
           std::ranges::any_of(pod.spec.init_containers, kinds::is_agent);
  });
}

bool has_newer_files(const kinds::DynamoModel& model, std::size_t& reads) {
  // So that `list` stays quick, a changed stamp counts as changed content beyond this many.
  constexpr std::size_t kDirectoriesReadMax = 32;
  const auto snapshots = kinds::snapshots_of(model);
  if (!snapshots || !model.spec.source) return false;
  const kinds::ModelSource& source = *model.spec.source;
  const std::string served = snapshots->digest_of(source);
  const kinds::Snapshot* seen = snapshots->last_seen(source.uri);
  if (served.empty() || seen == nullptr) return false;
  const std::string path = kinds::local_path(source.uri);
  std::string present = seen->digest;
  if (present.empty() || adapter::local_stamp(path) != seen->stamp) {
    if (++reads > kDirectoriesReadMax)
      return !seen->stamp.empty() && make_real_files()->exists(path);
    present = adapter::read_local_content(path).value_or(adapter::LocalContent()).digest;
  }
  return !present.empty() && present != served &&
         !(model.spec.canary && model.spec.canary->source.digest == present);
}

}  // namespace

Task<std::optional<kinds::Snapshot>> read_snapshot(Session& session, kinds::ModelSource source,
                                                   std::string base) {
  const std::string path = kinds::local_path(source.uri);
  if (!kinds::takes_snapshots(source) || !session.files().exists(path)) co_return std::nullopt;
  const Result<bool> is_local = co_await is_one_machine(session);
  if (!is_local.value_or(false)) co_return std::nullopt;
  const bool checks_digests = co_await has_only_agents(session, std::move(base));
  if (!checks_digests) co_return std::nullopt;
  const adapter::LocalContent content =
      adapter::read_local_content(path).value_or(adapter::LocalContent{adapter::local_stamp(path)});
  co_return kinds::Snapshot{source.uri, content.stamp, content.digest};
}

Task<> pin_snapshot(Session& session, ui::NewModel model, json::object* manifest) {
  if (model.type != kinds::ModelType::kLora || !model.source.digest.empty()) co_return;
  const std::optional<kinds::Snapshot> snapshot =
      co_await read_snapshot(session, model.source, model.base);
  if (!snapshot) co_return;
  if (!snapshot->digest.empty())
    make_object(make_object(*manifest, "spec"), "source")["digest"] = snapshot->digest;
  make_object(make_object(*manifest, "metadata"), "annotations")[kinds::kSnapshotsAnnotation] =
      kinds::encode_snapshots({.entries = {*snapshot}});
}

Task<std::set<std::string>> find_newer_files(Session& session) {
  std::set<std::string> uids;
  const Result<bool> is_local = co_await is_one_machine(session);
  if (!is_local.value_or(false)) co_return uids;
  const client::ListQuery query{.ns = session.scope()};
  auto models = co_await session.client().list<kinds::DynamoModel>(query);
  std::size_t reads = 0;
  for (const auto& model : std::move(models).value_or(std::vector<kinds::DynamoModel>())) {
    if (has_newer_files(model, reads)) uids.insert(model.metadata.uid);
  }
  co_return uids;
}

}  // namespace dynamod::plugin
