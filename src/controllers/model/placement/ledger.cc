#include "controllers/model/placement/ledger.h"

#include <algorithm>
#include <utility>

#include "protocol/lora/endpoint_reason.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {

LedgerEntry stored_entry(const kinds::DynamoModel& model) {
  using lora::EndpointReason;
  LedgerEntry entry{
      .model_key = placement::rendezvous_key(model.spec.model_name),
      .wanted = static_cast<std::size_t>(std::max(model.spec.placement->kept_copies(), 0))};
  std::set<Text> seen;
  for (const kinds::ModelEndpoint& endpoint : model.status.endpoints) {
    if (!seen.insert(endpoint.pod_uid).second) continue;
    const auto reason = lora::parse_endpoint_reason(endpoint.reason);
    const bool was_never_loaded =
        endpoint.source.empty() &&
        (reason == EndpointReason::kPodNotReady || reason == EndpointReason::kWorkerStarting ||
         reason == EndpointReason::kLoraDisabled);
    entry.copies.push_back({.pod_uid = endpoint.pod_uid, .takes_slot = !was_never_loaded});
  }
  return entry;
}

bool Ledger::set(const kube::ObjectKey& model, LedgerEntry entry) {
  const bool is_empty = entry.wanted == 0 && entry.copies.empty();
  const LedgerEntry& before = find(model);
  if (is_empty ? !entries_.contains(model) : entry == before) return false;
  for (const KeptCopy& copy : before.copies) {
    const auto usage = usage_.find(copy.pod_uid);
    usage->second.slots -= copy.slots();
    usage->second.models.erase(model);
    if (usage->second.models.empty()) usage_.erase(usage);
  }
  for (const KeptCopy& copy : entry.copies) {
    Usage& usage = usage_[copy.pod_uid];
    usage.slots += copy.slots();
    usage.models.insert(model);
  }
  if (is_empty) {
    entries_.erase(model);
  } else {
    entries_.insert_or_assign(model, std::move(entry));
  }
  return true;
}

const LedgerEntry& Ledger::find(const kube::ObjectKey& model) const {
  static const LedgerEntry kNone;
  const auto found = entries_.find(model);
  return found == entries_.end() ? kNone : found->second;
}

const std::set<kube::ObjectKey>& Ledger::models_on(const Text& pod_uid) const {
  static const std::set<kube::ObjectKey> kNone;
  const auto found = usage_.find(pod_uid);
  return found == usage_.end() ? kNone : found->second.models;
}

std::size_t Ledger::slots_taken(const Text& pod_uid) const {
  const auto found = usage_.find(pod_uid);
  return found == usage_.end() ? 0 : found->second.slots;
}

}  // namespace dynamod::controllers::model
