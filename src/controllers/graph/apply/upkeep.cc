// Ownership first, then differences.
#include "controllers/graph/apply/upkeep.h"

#include <algorithm>
#include <array>
#include <map>

#include "base/document/json_fields.h"
#include "controllers/graph/apply/documents.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"
#include "kube/encode.h"

namespace dynamod::controllers::graph {

namespace {

// By which our objects are known when nobody controls them.
constexpr std::array<std::string_view, 2> kIdentity = {kinds::kGraphDeploymentLabel,
                                                       "app.kubernetes.io/name"};
// What Dynamo's operator is called in managedFields.
constexpr std::string_view kDynamoManager = "manager";

bool carries_our_labels(const Wanted& wanted, const Child& live) {
  const json::object& labels = object_at(wanted.object, "metadata.labels");
  return std::ranges::any_of(kIdentity, [&](std::string_view key) {
    const std::string_view value = text_in(labels, key);
    return !value.empty() && live.metadata.label(key) == value;
  });
}

// Sets of fields as managedFields has them: an object for each field that holds others.
void unite(json::object& into, const json::object& set) {
  for (const auto& field : set) {
    json::object& deeper = make_object(into, field.key());
    if (field.value().is_object()) unite(deeper, field.value().get_object());
  }
}

enum class Relation : std::uint8_t { kOurs, kStale, kForeign };

Relation relation_to(const Wanted& wanted, const Child& live, const kube::OwnerReference& owner) {
  const kube::OwnerReference* controller = live.metadata.controller_owner();
  if (controller == nullptr)
    return carries_our_labels(wanted, live) ? Relation::kOurs : Relation::kForeign;
  if (controller->uid == owner.uid && wanted.shared_by.empty()) return Relation::kOurs;
  const bool namesake = controller->kind == owner.kind && controller->name == owner.name;
  return namesake ? Relation::kStale : Relation::kForeign;
}

bool owned_as_wanted(const Wanted& wanted, const Child& live) {
  const json::value owners = kube::to_json(live.metadata.owner_references);
  const auto has = [&](const json::value& wanted_owner) {
    return std::ranges::any_of(
        owners.get_array(), [&](const json::value& owner) { return covers(owner, wanted_owner); });
  };
  return std::ranges::all_of(array_at(wanted.object, "metadata.ownerReferences"), has);
}

bool is_as_wanted(const Wanted& wanted, const Child& live) {
  if (!is_marked_as_wanted(wanted, live)) return false;
  const auto covered = [&](const json::value& part, std::string_view name) {
    const json::value* wanted_part = value_in(wanted.object, name);
    return wanted_part == nullptr || covers(part, *wanted_part);
  };
  return covered(live.spec, "spec") && covered(live.rules, "rules") &&
         covered(live.role_ref, "roleRef") && covered(live.subjects, "subjects");
}

}  // namespace

void stamp(Wanted& wanted, const kube::OwnerReference& owner) {
  json::object& metadata = make_object(wanted.object, "metadata");
  json::array owners;
  for (const kube::OwnerReference& sharer : wanted.shared_by)
    owners.push_back(kube::to_json(sharer));
  if (owners.empty()) owners.push_back(kube::to_json(owner));
  metadata["ownerReferences"] = std::move(owners);
  make_object(metadata, "annotations")[kRendered] = fingerprint(wanted.object);
}

bool is_marked_as_wanted(const Wanted& wanted, const Child& live) {
  const json::object& metadata = object_in(wanted.object, "metadata");
  return covers(kube::to_json(live.metadata.labels), object_in(metadata, "labels")) &&
         covers(kube::to_json(live.metadata.annotations), object_in(metadata, "annotations")) &&
         owned_as_wanted(wanted, live);
}

Step plan_step(const Wanted& wanted, const Child* live, const kube::OwnerReference& owner) {
  if (live == nullptr) return Step::kWrite;
  // A claim that is there is used, whoever made it.
  if (wanted.upkeep == Upkeep::kCreate && wanted.type == kClaims) return Step::kNone;
  const Relation relation = relation_to(wanted, *live, owner);
  // So is an account that graphs share.
  if (relation == Relation::kForeign && !wanted.shared_by.empty()) return Step::kNone;
  if (relation == Relation::kForeign) return Step::kForeign;
  if (relation == Relation::kStale || live->metadata.deleting()) return Step::kWait;
  // One from a backup gets its owner.
  if (wanted.upkeep == Upkeep::kCreate)
    return live->metadata.controller_owner() == nullptr ? Step::kWrite : Step::kNone;
  return is_as_wanted(wanted, *live) ? Step::kNone : Step::kWrite;
}

std::string content_fingerprint(const Child& live) {
  return fingerprint(json::array{live.spec, live.rules, live.role_ref, live.subjects});
}

json::value take_over_fields(const json::value& managed_fields, std::string_view field_manager) {
  const auto* entries = managed_fields.if_array();
  if (entries == nullptr) return nullptr;
  json::array result;
  bool taken = false;
  std::map<std::string, std::size_t, std::less<>> ours;  // by version, where in `result`
  for (const json::value& entry : *entries) {
    const json::object& fields = fields_of(entry);
    const std::string_view manager = text_in(fields, "manager");
    const bool is_update = text_in(fields, "operation") == "Update";
    const bool is_ours = manager == field_manager || (manager == kDynamoManager && is_update);
    if (!is_ours || !text_in(fields, "subresource").empty()) {
      result.push_back(entry);
      continue;
    }
    taken = taken || is_update;
    const auto [place, is_first] =
        ours.try_emplace(std::string(text_in(fields, "apiVersion")), result.size());
    if (is_first) {
      json::object& one = result.emplace_back(fields).get_object();
      one["manager"] = field_manager;
      one["operation"] = "Apply";
    } else {
      unite(make_object(result[place->second].get_object(), "fieldsV1"),
            object_in(fields, "fieldsV1"));
    }
  }
  return taken ? json::value(std::move(result)) : json::value(nullptr);
}

}  // namespace dynamod::controllers::graph
