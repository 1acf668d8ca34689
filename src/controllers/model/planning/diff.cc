#include <memory>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/peers.h"

namespace dynamod::controllers::model {

std::vector<Operation> diff(const ModelWorld& world, const Goal& goal,
                            std::span<const EndpointPlan> endpoints) {
  std::vector<Operation> operations;
  const Text model = world.model->metadata.key().text();
  const bool probe = world.wants_proof();
  // Caches the holders of the wanted and of the last good version.
  std::optional<Holders> holders[2];
  const auto add = [&](const CopyPlan& copy) {
    const Step step = copy.due();
    if (step == Step::kNone) return;
    Operation& operation = operations.emplace_back(Operation{
        .pod_uid = copy.worker.pod_uid, .name = copy.name, .model = model, .probe = probe});
    if (step == Step::kReload) operation.kind = Operation::Kind::kReload;
    if (step == Step::kUnload) operation.kind = Operation::Kind::kUnload;
    if (step == Step::kUnload) return;

    operation.amends = step == Step::kAmend;
    operation.falls_back = step == Step::kRestore;
    const ModelVersion& version =
        operation.falls_back ? *world.history.last_good : goal.versions.wanted;
    operation.uri = version.uri;
    operation.source = version.source;
    operation.update = operation.falls_back ? 0 : update_id(world);
    operation.terms = operation.amends ? amended_terms(world, version, copy)
                                       : copy_terms(world, version, copy.worker);
    std::optional<Holders>& peers = holders[operation.falls_back ? 1 : 0];
    if (!peers) peers = holders_of(world, version);
    if (!operation.amends && !peers->agents.empty())
      operation.hints = std::make_shared<const PeerHints>(hints_for(*peers, copy.worker));
  };
  for (const EndpointPlan& endpoint : endpoints) {
    add(endpoint);
    for (const CopyPlan& copy : endpoint.former) add(copy);
  }
  return operations;
}

}  // namespace dynamod::controllers::model
