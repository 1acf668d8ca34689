// Finding a template again, and numbering.
#include "local/controllers/revisions.h"

#include <algorithm>
#include <utility>

#include "local/controllers/owned.h"
#include "local/controllers/rollout.h"

namespace dynamod::controllers::builtin {

namespace {

// "$patch" makes a strategic merge patch replace the template as a whole.
json::value data_of(const json::value& pod_template) {
  json::value copy = pod_template;
  copy.as_object()["$patch"] = "replace";
  return {{"spec", {{"template", std::move(copy)}}}};
}

}  // namespace

std::vector<std::string> live_revisions(const Pods& pods) {
  std::vector<std::string> names;
  for (const PodPtr& pod : pods) names.emplace_back(pod->metadata.label(kRevisionLabel));
  return names;
}

RevisionPlan plan_revisions(const RevisionWorld& world) {
  const json::value data = data_of(world.pod_template);
  RevisionPlan plan;
  RevisionPtr same;
  std::int64_t highest = 0;
  for (const RevisionPtr& each : world.known) {
    highest = std::max(highest, each->revision);
    if (equal_json(each->data, data)) same = each;
  }
  plan.revision = same && same->revision == highest ? highest : highest + 1;
  plan.create = same == nullptr;
  if (same && same->revision != highest) plan.renew = same;
  plan.name =
      same ? same->metadata.name : world.owner.name + "-" + template_hash(world.pod_template, 0);

  std::vector<RevisionPtr> old = world.known;
  std::erase_if(old, [&](const RevisionPtr& each) {
    return each == same || std::ranges::find(world.live, each->metadata.name) != world.live.end();
  });
  std::ranges::sort(old, {}, [](const RevisionPtr& each) { return each->revision; });
  const auto limit = static_cast<std::size_t>(std::max(world.limit, 0));
  if (old.size() > limit)
    plan.remove.assign(old.begin(), old.end() - static_cast<std::ptrdiff_t>(limit));
  return plan;
}

ControllerRevision revision_of(const kube::ResourceType& type, const RevisionWorld& world,
                               const RevisionPlan& plan) {
  ControllerRevision revision{.data = data_of(world.pod_template), .revision = plan.revision};
  revision.metadata = {.name = plan.name, .ns = world.owner.ns};
  revision.metadata.owner_references = {controller_reference(type, world.owner)};
  if (const json::value* const labels = find_json(world.pod_template, "metadata.labels"))
    for (const auto& [key, value] : labels->as_object())
      if (value.is_string()) revision.metadata.labels[key] = std::string(value.get_string());
  return revision;
}

Async<> write_revisions(RevisionWriter writer, RevisionPlan plan, ControllerRevision newest) {
  if (plan.create) {
    const auto made =
        co_await writer.client.create(ControllerRevision::kType, kube::to_json(newest));
    if (made) writer.revisions.note_write(*made);
    if (!made && made.error().kind != Error::Kind::kAlreadyExists)
      co_return std::unexpected(made.error());
  }
  if (plan.renew) {
    json::value patch = {{"revision", plan.revision}};
    const client::PatchOptions options;
    CO_TRY(const json::value patched,
           co_await writer.client.merge_patch(ControllerRevision::kType, plan.renew->metadata.key(),
                                              std::move(patch), options));
    writer.revisions.note_write(patched);
  }
  for (const RevisionPtr& old : plan.remove) {
    const client::RemoveOptions options{
        .uid = old->metadata.uid, .resource_version = "", .propagation = ""};
    const auto removed =
        co_await writer.client.remove(ControllerRevision::kType, old->metadata.key(), options);
    if (!removed && removed.error().kind != Error::Kind::kNotFound)
      co_return std::unexpected(removed.error());
  }
  co_return Result<>{};
}

}  // namespace dynamod::controllers::builtin
