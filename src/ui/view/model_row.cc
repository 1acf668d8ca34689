// Merges a model's endpoints with the workers' lists.
#include "ui/view/model_row.h"

#include <algorithm>
#include <utility>

#include "kinds/model/folder_model.h"
#include "kinds/model/proposal.h"
#include "kinds/model/reasons.h"
#include "kinds/model/warnings.h"
#include "protocol/lora/source_uri.h"
#include "ui/view/model_health.h"

namespace dynamod::view {

namespace {

std::string source_text(const kinds::ModelSource& source) {
  return message_text(lora::redact_uri(source.uri));
}

void take_progress(const ListedCopy& listed, Copy& copy) {
  copy.state = listed.state;
  copy.bytes_done = listed.bytes_done;
  copy.bytes_total = listed.bytes_total;
  copy.bytes_per_second = listed.bytes_per_second;
}

const ListedCopy* find_kept(const WorkerList* list, const kinds::DynamoModel& model) {
  if (list == nullptr) return nullptr;
  const std::string_view name = model.spec.model_name;
  const auto kept = std::ranges::lower_bound(
      list->kept, name, {}, [](const ListedCopy& copy) { return copy.name.view(); });
  if (kept == list->kept.end() || kept->name != name) return nullptr;
  return kept->uid.empty() || kept->uid == model.metadata.uid ? &*kept : nullptr;
}

Copy kept_copy(const kinds::DynamoModel& model, const kinds::ModelEndpoint& endpoint,
               const WorkerList* list) {
  Copy copy{.worker = endpoint.pod_name,
            .state = copy_state_of(endpoint),
            .message = message_text(endpoint.message),
            .digest = endpoint.digest};
  if (copy.state == CopyState::kFailed || copy.state == CopyState::kUnavailable)
    copy.reason = endpoint.reason;
  copy.holds_previous = !endpoint.ready && copy.state != CopyState::kUnavailable &&
                        model.status.outdated_endpoints > 0 &&
                        !(endpoint.source.empty() && endpoint.digest.empty());
  const ListedCopy* listed = copy.state == CopyState::kLoading ? find_kept(list, model) : nullptr;
  if (listed == nullptr || listed->state == CopyState::kFailed) return copy;
  // During an update, a loaded copy may still be the old version.
  if (listed->state == CopyState::kLoaded && endpoint.reason != kinds::Reason::kLoading)
    return copy;
  take_progress(*listed, copy);
  copy.message = {};
  return copy;
}

bool is_canary_copy(const kinds::DynamoModel& model, const ListedCopy& copy) {
  if (copy.is_canary) return true;
  const auto& canary = model.status.canary;
  if (!canary) return false;
  if (!canary->digest.empty() && !copy.digest.empty()) return copy.digest == canary->digest;
  return canary->accepted && !copy.revision.empty() && copy.revision == canary->accepted->revision;
}

std::vector<Copy> listed_copies(const kinds::DynamoModel& model, const WorkerIndex& workers) {
  const auto holdings = workers.holdings.find(model.metadata.uid);
  if (holdings == workers.holdings.end()) return {};
  std::vector<Copy> copies;
  for (const auto& [worker, listed, role] : holdings->second) {
    const bool is_canary = role == CopyRole::kDemand && is_canary_copy(model, *listed);
    Copy copy{
        .worker = worker, .role = is_canary ? CopyRole::kCanary : role, .digest = listed->digest};
    take_progress(*listed, copy);
    copies.push_back(std::move(copy));
  }
  return copies;
}

std::pair<std::string_view, CopyRole> key_of(const Copy& copy) {
  return {copy.worker, copy.role};
}

std::vector<Copy> copies_of(const kinds::DynamoModel& model, const WorkerIndex& workers) {
  std::vector<Copy> copies;
  for (const kinds::ModelEndpoint& endpoint : model.status.endpoints) {
    const auto worker = workers.lists.find(endpoint.pod_name);
    if (worker != workers.lists.end() && !endpoint.lora_fallback_covered)
      copies.push_back(kept_copy(model, endpoint, worker->second));
  }
  std::ranges::sort(copies, {}, key_of);
  std::vector<Copy> unnamed = listed_copies(model, workers);
  std::erase_if(unnamed, [&copies](const Copy& copy) {
    return std::ranges::binary_search(copies, key_of(copy), {}, key_of);
  });
  copies.insert(copies.end(), unnamed.begin(), unnamed.end());
  // If a worker has two versions, the one that is being loaded is shown.
  std::ranges::sort(copies, {},
                    [](const Copy& copy) { return std::pair(key_of(copy), copy.state); });
  copies.erase(std::ranges::unique(copies, {}, key_of).begin(), copies.end());
  copies.shrink_to_fit();
  return copies;
}

std::string digest_of(const kinds::DynamoModel& model, const std::vector<Copy>& copies) {
  const auto& accepted = model.status.accepted;
  if (accepted && !accepted->digest.empty()) return accepted->digest;
  for (const CopyRole role : {CopyRole::kKept, CopyRole::kDemand}) {
    const auto loaded = std::ranges::find_if(copies, [role](const Copy& copy) {
      return copy.role == role && copy.state == CopyState::kLoaded && !copy.digest.empty();
    });
    if (loaded != copies.end()) return loaded->digest.str();
  }
  return "";
}

std::optional<Canary> canary_of(const kinds::DynamoModel& model) {
  const auto& wanted = model.spec.canary;
  const auto& status = model.status.canary;
  if (!wanted && !status) return std::nullopt;
  Canary canary;
  if (wanted) {
    canary.source = source_text(wanted->source);
    canary.wanted_weight = wanted->weight;
  } else if (model.spec.source) {
    canary.source = source_text(*model.spec.source);  // it is being promoted
  }
  if (status) {
    canary.digest = status->digest;
    canary.weight = status->weight;
    canary.is_ready = status->accepted.has_value();
  }
  if (const auto* ready =
          kube::find_condition(model.status.conditions, kinds::kCanaryReadyCondition))
    canary.reason = message_text(ready->reason);
  return canary;
}

}  // namespace

void WorkerIndex::add(std::string_view worker, const WorkerList* list) {
  lists.emplace(worker, list);
  if (list == nullptr) return;
  const Text name = worker;
  for (const ListedCopy& copy : list->kept) {
    // An agent remembers a failed load long after the operator has given up on that worker.
    if (!copy.uid.empty() && copy.state != CopyState::kFailed)
      holdings[copy.uid].push_back({name, &copy, CopyRole::kKept});
  }
  for (const auto* copies : {&list->on_demand, &list->demand_loads}) {
    for (const ListedCopy& copy : *copies) {
      if (!copy.uid.empty()) holdings[copy.uid].push_back({name, &copy, CopyRole::kDemand});
    }
  }
}

Model model_row(const kinds::DynamoModel& model, const WorkerIndex& workers, WallTime now) {
  Model row{.ns = model.metadata.ns,
            .name = model.metadata.name,
            .uid = model.metadata.uid,
            .resource_version = model.metadata.resource_version,
            .model_name = model.spec.model_name,
            .base = model.spec.base_model_name,
            .is_lora = model.spec.model_type == kinds::ModelType::kLora,
            .policy = kinds::kPlacementPolicyNames[std::to_underlying(model.spec.policy())].name,
            .source = model.spec.source ? source_text(*model.spec.source) : "",
            .created = model.metadata.creation_timestamp,
            .ready_endpoints = model.status.ready_endpoints,
            .total_endpoints = model.status.total_endpoints,
            .canary = canary_of(model),
            .rank = model.status.adapter ? model.status.adapter->rank : 0,
            .warnings = kinds::warnings_of(model),
            .is_from_folder = kinds::is_folder_model(model.metadata),
            .is_kept = kinds::is_parked(model.metadata),
            .has_pending_request = kinds::has_pending_request(model)};
  const bool has_weights = model.spec.model_type == kinds::ModelType::kBase && model.spec.source;
  if (has_weights || model.status.weights)
    row.weights = weights_of(model.status.weights.value_or(kinds::WeightsStatus()));
  describe_health(model, now, row);
  if (row.is_lora) row.copies = copies_of(model, workers);
  row.digest = row.weights ? row.weights->digest : digest_of(model, row.copies);
  return row;
}

}  // namespace dynamod::view
