// Writes of pods.
#include "local/controllers/pod_control.h"

#include <utility>

#include <fmt/format.h>

namespace dynamod::controllers::builtin {

using runtime::EventType;

Async<> PodControl::create(std::vector<json::value> pods, kube::ObjectReference about) {
  std::vector<runtime::Batch::Job> jobs;
  for (json::value& pod : pods)
    jobs.emplace_back([this, pod = std::move(pod), about] { return create_one(pod, about); });
  return batch_.run(std::move(jobs));
}

Async<> PodControl::create_one(json::value pod, kube::ObjectReference about) {
  const auto made = co_await services_.client.create(Pod::kType, std::move(pod));
  if (!made) {
    const std::string note = "Error creating: " + made.error().message;
    services_.events.record(std::move(about), EventType::kWarning, "FailedCreate", note);
    co_return std::unexpected(made.error());
  }
  services_.caches.pods.note_write(*made);
  services_.events.record(about, EventType::kNormal, "SuccessfulCreate",
                          note("create", string_at(*made, "metadata.name"), about));
  co_return Result<>{};
}

Async<> PodControl::remove(Pods pods, kube::ObjectReference about) {
  std::vector<runtime::Batch::Job> jobs;
  for (const PodPtr& pod : pods)
    if (!removed_.contains(pod->metadata.uid))
      jobs.emplace_back([this, pod, about] { return remove_one(pod, about); });
  return batch_.run(std::move(jobs));
}

Async<> PodControl::remove_one(PodPtr pod, kube::ObjectReference about) {
  const client::RemoveOptions options{
      .uid = pod->metadata.uid, .resource_version = "", .propagation = ""};
  removed_.insert(pod->metadata.uid);
  const auto removed = co_await services_.client.remove(Pod::kType, pod->metadata.key(), options);
  if (!removed && removed.error().kind == Error::Kind::kNotFound) {
    // Nobody will tell of its end if the copy knows of it already.
    if (!services_.caches.pods.find(pod->metadata.key())) removed_.erase(pod->metadata.uid);
    co_return Result<>{};
  }
  if (!removed) {
    removed_.erase(pod->metadata.uid);
    const std::string note = "Error deleting: " + removed.error().message;
    services_.events.record(std::move(about), EventType::kWarning, "FailedDelete", note);
    co_return std::unexpected(removed.error());
  }
  services_.events.record(about, EventType::kNormal, "SuccessfulDelete",
                          note("delete", pod->metadata.name, about));
  co_return Result<>{};
}

Async<> PodControl::settle_ownership(kube::ResourceType type, kube::ObjectMeta owner,
                                     json::value selector) {
  CO_TRY(const kube::LabelSelector matching, read_selector(selector));
  const Owner claimant{type, owner, matching};
  Pods found = candidates(services_.caches.pods, owner);
  std::erase_if(found, [&](const PodPtr& pod) { return !is_present(*pod); });
  const Claims<Pod> claims = claim(claimant, found);
  for (const PodPtr& orphan : claims.orphans) {
    json::value change = adoption_patch(claimant, orphan->metadata);
    CO_CHECK(co_await patch(orphan, std::move(change)));
  }
  for (const PodPtr& runaway : claims.runaways) {
    json::value change = release_patch(owner.uid, runaway->metadata);
    CO_CHECK(co_await patch(runaway, std::move(change)));
  }
  co_return Result<>{};
}

Async<> PodControl::patch(PodPtr pod, json::value patch) {
  const client::PatchOptions options;
  CO_TRY(const json::value patched,
         co_await services_.client.merge_patch(Pod::kType, pod->metadata.key(), std::move(patch),
                                               options));
  services_.caches.pods.note_write(patched);
  co_return Result<>{};
}

std::string PodControl::note(std::string_view verb, const std::string& pod,
                             const kube::ObjectReference& about) const {
  if (services_.words == Words::kStateful)
    return fmt::format("{} Pod {} in StatefulSet {} successful", verb, pod, about.name);
  return fmt::format("{} pod: {}", verb == "create" ? "Created" : "Deleted", pod);
}

void PodControl::pod_changed(const PodPtr& before, const PodPtr& now) {
  if (!now || now->metadata.deleting()) removed_.erase((now ? now : before)->metadata.uid);
}

}  // namespace dynamod::controllers::builtin
