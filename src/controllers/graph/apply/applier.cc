// Look, decide, write. A create needs no look before it: it fails when the name is taken, and
// touches nothing then. Caches hold labelled objects only, so somebody else's may have the name.
#include "controllers/graph/apply/applier.h"

#include <utility>

#include "base/document/json_fields.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"
#include "kube/decode.h"
#include "kube/wire/merge_difference.h"

namespace dynamod::controllers::graph {

namespace {

json::string rendered_of(const Wanted& wanted) {
  const json::value* text =
      wanted.object.at("metadata").at("annotations").as_object().if_contains(kRendered);
  return text == nullptr ? json::string() : text->as_string();
}

bool namespace_ends(const Error& error) {
  return error.kind == Error::Kind::kForbidden && error.message.contains("being terminated");
}

// When an apply leaves a map of a custom resource empty, as `annotations: {}` or `emptyDir: {}` may,
// kube-apiserver turns the map into null and then refuses its own result.
bool emptied_a_map(const Error& error) {
  return error.kind == Error::Kind::kInvalid && error.message.contains(R"(Invalid value: "null")");
}

Child read_child(const json::value& document) {
  std::vector<kube::Problem> problems;
  return kube::from_json<Child>(document, problems);
}

}  // namespace

Async<std::vector<AppliedObject>> Applier::apply(std::vector<Wanted> wanted,
                                                 kube::OwnerReference owner) {
  const auto outcomes = std::make_shared<std::vector<AppliedObject>>();
  std::vector<runtime::Batch::Job> jobs;
  std::vector<runtime::Batch::Job> bindings;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    stamp(wanted[i], owner);
    outcomes->push_back({wanted[i].type, wanted[i].key(), Applied::kUnchanged});
    if (stands(wanted[i], owner)) continue;
    auto& round = wanted[i].type == kRoleBindings ? bindings : jobs;
    round.emplace_back([this, one = std::move(wanted[i]), owner, outcomes, i] {
      return apply_into(one, owner, outcomes, i);
    });
  }
  CO_CHECK(co_await batch_.run(std::move(jobs)));
  // Kubernetes refuses a binding whose role is not there.
  CO_CHECK(co_await batch_.run(std::move(bindings)));
  co_return std::move(*outcomes);
}

// So it is in most looks.
bool Applier::stands(const Wanted& wanted, const kube::OwnerReference& owner) const {
  const ChildPtr live = services_.caches.find(wanted.type, wanted.key());
  return live && plan_step(wanted, live.get(), owner) == Step::kNone;
}

// One failure does not keep the others from being written; only the end of our time does.
Async<> Applier::apply_into(Wanted wanted, kube::OwnerReference owner, Outcomes outcomes,
                            std::size_t index) {
  ++writing_;
  const auto ends = std::shared_ptr<void>(nullptr, [this](void*) { --writing_; });
  auto applied = co_await apply_one(std::move(wanted), std::move(owner));
  const bool is_over = !applied && applied.error().kind == Error::Kind::kCancelled;
  if (is_over) co_return std::unexpected(std::move(applied).error());
  // Graphs that share an account write it at the same time.
  if (!applied && applied.error().kind == Error::Kind::kConflict) applied = Applied::kWaiting;
  (*outcomes)[index].applied = std::move(applied);
  co_return Result<>{};
}

Async<Applied> Applier::apply_one(Wanted wanted, kube::OwnerReference owner) {
  const Place place{wanted.type.plural, wanted.key()};
  ChildPtr live = services_.caches.find(wanted.type, place.second);
  if (!live && !Caches::watches(wanted.type)) {
    CO_TRY(live, co_await read(wanted.type, place.second));
  }
  if (!live) {
    auto created = co_await create(wanted);
    const bool is_taken = !created && created.error().kind == Error::Kind::kAlreadyExists;
    if (!is_taken) co_return created;
    CO_TRY(live, co_await read(wanted.type, place.second));
    if (!live) co_return Applied::kWaiting;
  }
  const Step step = plan_step(wanted, live.get(), owner);
  if (step == Step::kForeign) co_return Applied::kForeign;
  if (step == Step::kWait) co_return Applied::kWaiting;
  if (step == Step::kNone || settled(place, wanted, *live)) co_return Applied::kUnchanged;
  const auto written = written_.find(place);
  const bool is_applied = written != written_.end() && written->second.applied;
  if (!is_applied) CO_CHECK(co_await take_over(wanted.type, place.second));
  auto applied = co_await write(wanted);
  if (applied || !emptied_a_map(applied.error())) co_return applied;
  written_.erase(place);
  CO_CHECK(co_await replace_spec(wanted));
  CO_CHECK(co_await take_over(wanted.type, place.second));
  co_return co_await write(std::move(wanted));
}

// By a merge patch. Labels and annotations change with it, because pods are rendered from all
// three.
Async<> Applier::replace_spec(Wanted wanted) {
  CO_TRY(const ChildPtr live, co_await read(wanted.type, wanted.key()));
  if (!live) co_return fail(Error::Kind::kConflict, wanted.key().text() + " was deleted");
  json::object spec =
      kube::merge_difference(fields_of(live->spec), object_in(wanted.object, "spec"));
  if (value_in(spec, "replicas") == nullptr) spec.erase("replicas");  // an autoscaler may own it
  json::object metadata{
      {"labels", kube::merge_difference(fields_of(kube::to_json(live->metadata.labels)),
                                        object_at(wanted.object, "metadata.labels"))},
      {"annotations", object_at(wanted.object, "metadata.annotations")}};
  make_object(metadata, "annotations").erase(kRendered);  // the apply is still due after a crash
  json::value patch{{"metadata", std::move(metadata)}, {"spec", std::move(spec)}};
  const client::PatchOptions options{.resource_version = live->metadata.resource_version};
  CO_CHECK(
      co_await services_.client.merge_patch(wanted.type, wanted.key(), std::move(patch), options));
  co_return Result<>{};
}

// It differs from what we wrote in the way the API server changed it then: by its own spelling, or
// by what others add to our lists.
bool Applier::settled(const Place& place, const Wanted& wanted, const Child& live) const {
  const auto found = written_.find(place);
  return found != written_.end() && found->second.rendered == rendered_of(wanted) &&
         live.metadata.annotation(kRendered) == std::string_view(found->second.rendered) &&
         found->second.content == content_fingerprint(live) && is_marked_as_wanted(wanted, live);
}

Async<ChildPtr> Applier::read(kube::ResourceType type, kube::ObjectKey key) {
  const auto document = co_await services_.client.get(type, std::move(key));
  if (!document && document.error().kind == Error::Kind::kNotFound) co_return ChildPtr();
  if (!document) co_return std::unexpected(document.error());
  co_return std::make_shared<const Child>(read_child(*document));
}

// Before the first apply over an object that was created, by us or by Dynamo's operator.
Async<> Applier::take_over(kube::ResourceType type, kube::ObjectKey key) {
  CO_TRY(const json::value document, co_await services_.client.get(type, key));
  const json::value* fields = find_json(document, "metadata.managedFields");
  json::value ours = take_over_fields(fields == nullptr ? json::value() : *fields, kFieldManager);
  if (ours.is_null()) co_return Result<>{};
  json::value patch{{"metadata", json::object{{"managedFields", std::move(ours)}}}};
  const client::PatchOptions options{
      .subresource = "", .resource_version = string_at(document, "metadata.resourceVersion")};
  CO_CHECK(co_await services_.client.merge_patch(type, std::move(key), std::move(patch), options));
  co_return Result<>{};
}

Async<Applied> Applier::create(Wanted wanted) {
  services_.faults.at("graph.before_create");
  const auto answer = co_await services_.client.create(wanted.type, wanted.object);
  services_.faults.at("graph.after_create");
  if (!answer && namespace_ends(answer.error())) co_return Applied::kWaiting;
  if (!answer) co_return std::unexpected(answer.error());
  note(wanted, *answer, false);
  co_return Applied::kWritten;
}

Async<Applied> Applier::write(Wanted wanted) {
  services_.faults.at("graph.before_apply");
  const client::ApplyOptions options{.subresource = "",
                                     .field_manager = std::string(kFieldManager)};
  const auto answer = co_await services_.client.apply(wanted.type, wanted.object, options);
  services_.faults.at("graph.after_apply");
  if (!answer && namespace_ends(answer.error())) co_return Applied::kWaiting;
  if (!answer) co_return std::unexpected(answer.error());
  note(wanted, *answer, true);
  co_return Applied::kWritten;
}

void Applier::note(const Wanted& wanted, const json::value& answer, bool applied) {
  Written written{.rendered = rendered_of(wanted),
                  .content = content_fingerprint(read_child(answer)),
                  .applied = applied};
  written_.insert_or_assign({wanted.type.plural, wanted.key()}, std::move(written));
  services_.caches.note_write(wanted.type, answer);
}

Async<> Applier::remove(kube::ResourceType type, kube::ObjectMeta meta) {
  if (meta.deleting()) co_return Result<>{};
  const client::RemoveOptions options{
      .uid = meta.uid, .resource_version = "", .propagation = "Background"};
  services_.faults.at("graph.before_remove");
  const auto removed = co_await services_.client.remove(type, meta.key(), options);
  services_.faults.at("graph.after_remove");
  if (removed || removed.error().kind == Error::Kind::kNotFound) co_return Result<>{};
  co_return std::unexpected(removed.error());
}

}  // namespace dynamod::controllers::graph
