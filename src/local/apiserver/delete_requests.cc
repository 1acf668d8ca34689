// Deletion of one object and of many, and what special answers do to pods.
#include <algorithm>
#include <utility>
#include <vector>

#include <boost/asio/post.hpp>

#include "local/apiserver/list_body.h"
#include "local/apiserver/registry/object.h"
#include "local/apiserver/write_requests.h"

namespace dynamod::apiserver {

namespace {

// Of a collection, in one step of the loop: about ten milliseconds, in which nobody else is served.
constexpr std::size_t kRemovedAtOnce = 100;

// These kinds answer a deletion with the object, as their registries in Kubernetes do.
bool returns_deleted(const Resource& resource) {
  constexpr std::string_view kKinds[] = {"pods",
                                         "services",
                                         "serviceaccounts",
                                         "persistentvolumes",
                                         "persistentvolumeclaims",
                                         "podtemplates",
                                         "resourcequotas"};
  return resource.collection == "storageclasses.storage.k8s.io" ||
         (resource.group.empty() && std::ranges::find(kKinds, resource.plural) != std::end(kKinds));
}

constexpr std::string_view kJobPodsStay =
    "child pods are preserved by default when jobs are deleted; set propagationPolicy=Background "
    "to remove them or set propagationPolicy=Orphan to suppress this warning";

// Many expect the pods of a job to go with it.
void warn_of_orphans(ApiRequest& request, const DeleteOptions& options) {
  if (request.resource->collection == "jobs.batch" && options.propagation == Propagation::kDefault)
    request.warnings.emplace_back(kJobPodsStay);
}

json::object success(const Resource& resource, const json::object& object) {
  json::object details{{"name", string_in(object, "metadata.name")}};
  if (!resource.group.empty()) details["group"] = resource.group;
  details["kind"] = resource.plural;
  details["uid"] = string_in(object, "metadata.uid");
  return {{"kind", "Status"},
          {"apiVersion", "v1"},
          {"metadata", json::object()},
          {"status", "Success"},
          {"details", std::move(details)}};
}

// A refusal where only an Error can go: its text and, as far as they have one, its kind.
Error error_of(const Refusal& refusal) {
  Error error{Error::Kind::kInternal, string_in(refusal.status, "message")};
  const int code = refusal.code();
  if (code == 404) error.kind = Error::Kind::kNotFound;
  if (code == 409) error.kind = Error::Kind::kConflict;
  if (code == 422) error.kind = Error::Kind::kInvalid;
  if (code == 503) error.kind = Error::Kind::kUnavailable;
  return error;
}

}  // namespace

Task<Outcome<DeleteOptions>> WriteRequests::delete_options(RequestPtr request) const {
  if (request->body.empty()) co_return parse_delete_options(nullptr, request->query);
  std::string body = std::move(request->body);
  BodyRules rules;
  CO_TRY(const DecodedBody decoded,
         co_await decode_body_async(&core_.offload, request->content_type, std::move(body),
                                    std::move(rules)));
  co_return parse_delete_options(&decoded.object, request->query);
}

HandlerTask WriteRequests::remove(RequestPtr request) const {
  CO_TRY(const DeleteOptions options, co_await delete_options(request));
  warn_of_orphans(*request, options);
  CO_TRY(const Renderer renderer, renderer_of(*request));
  const Resource& resource = *request->resource;
  const ObjectPtr current = core_.store.decided(resource.collection, request->key());
  Outcome<PlannedWrite> planned = writer_.remove(*request, options, current);
  const bool removed = planned && planned->removed;
  CO_TRY(json::object object, co_await writer_.finish(std::move(planned)));
  Reply reply;
  if (removed && !returns_deleted(resource))
    reply.text = encode_json(success(resource, object)) + "\n";
  else
    reply.text = renderer.one(std::move(object));
  co_return reply;
}

// What may go goes; if something may not, the first refusal is the answer.
HandlerTask WriteRequests::remove_all(RequestPtr request) const {
  CO_TRY(const DeleteOptions options, co_await delete_options(request));
  warn_of_orphans(*request, options);
  CO_TRY(const ListOptions wanted, reader_.list_options(*request));
  CO_TRY(Renderer renderer, renderer_of(*request));
  CO_TRY(std::vector<ObjectPtr> objects, co_await reader_.select(request, wanted));
  Outcome<> all_gone;
  for (std::size_t from = 0; from < objects.size(); from += kRemovedAtOnce) {
    const auto first = objects.begin() + static_cast<std::ptrdiff_t>(from);
    const std::size_t count = std::min(kRemovedAtOnce, objects.size() - from);
    std::vector<ObjectPtr> some(first, first + static_cast<std::ptrdiff_t>(count));
    const Outcome<> gone = co_await remove_some(request, options, std::move(some));
    if (all_gone) all_gone = gone;
  }
  CO_CHECK(std::move(all_gone));
  ListAnswer answer{.renderer = std::move(renderer),
                    .meta = {.revision = core_.store.revision()},
                    .objects = std::move(objects)};
  co_return list_reply(*request, std::move(answer));
}

// They are decided in one step and become durable together.
Task<Outcome<>> WriteRequests::remove_some(RequestPtr request, DeleteOptions options,
                                           std::vector<ObjectPtr> objects) const {
  // Others first: a dry run waits for nothing else.
  co_await net::post(core_.executor, net::use_awaitable_t<Executor>());
  const Resource& resource = *request->resource;
  Outcome<> all_gone;
  const auto refuse_with = [&](Refused why) {
    if (all_gone) all_gone = std::move(why);
  };
  std::vector<Async<ObjectPtr>> commits;
  for (const ObjectPtr& each : objects) {
    const ObjectPtr current = core_.store.decided(resource.collection, each->key);
    if (!current || current->uid != each->uid) continue;  // one of its name came later
    ApiRequest one = *request;
    one.route.name = current->key.name;
    one.route.ns = current->key.ns;
    auto planned = writer_.remove(one, options, current);
    if (!planned)
      refuse_with(Refused(std::move(planned).error()));
    else if (planned->write)
      commits.push_back(core_.store.commit(*std::move(planned->write)));
  }
  for (auto& commit : commits) {
    const auto gone = co_await std::move(commit);
    if (!gone) refuse_with(writer_.not_written(gone.error()));
  }
  co_return all_gone;
}

Task<Outcome<json::object>> WriteRequests::remove_object(RequestPtr request,
                                                         DeleteOptions options) const {
  const ObjectPtr current = core_.store.decided(request->resource->collection, request->key());
  co_return co_await writer_.finish(writer_.remove(*request, options, current));
}

namespace {

// A request for the pod that a binding or an eviction names.
RequestPtr pod_request(const Registry& registry, const SpecialRequest& asked) {
  auto request = std::make_shared<ApiRequest>();
  request->resource = registry.find("", "v1", "pods");
  request->route = {.is_resource = true,
                    .verb = "update",
                    .version = "v1",
                    .ns = asked.key.ns,
                    .plural = "pods",
                    .name = asked.key.name,
                    .subresource = asked.subresource};
  request->caller = asked.caller;
  request->now = asked.now;
  return request;
}

}  // namespace

Async<json::object> WriteRequests::update_pod(SpecialRequest asked,
                                              std::function<Result<>(json::object&)> change) const {
  const RequestPtr request = pod_request(core_.registry, asked);
  Edit edit = [change = std::move(change)](const json::object& pod) -> Outcome<Edited> {
    Edited edited{.object = pod};
    CHECK_OK(change(edited.object));
    return edited;
  };
  UpdatePlan plan{.current = core_.store.decided("pods", asked.key),
                  .edit = std::move(edit),
                  .tracking = Tracking::kDone};
  plan.options.dry_run = asked.dry_run;
  auto written = co_await writer_.finish(writer_.update(*request, plan));
  if (!written) co_return std::unexpected(error_of(written.error()));
  co_return *std::move(written);
}

Async<json::object> WriteRequests::remove_pod(SpecialRequest asked, json::object body) const {
  RequestPtr request = pod_request(core_.registry, asked);
  request->route.subresource.clear();
  auto options = parse_delete_options(&body, {});
  if (!options) co_return std::unexpected(error_of(options.error()));
  options->dry_run = options->dry_run || asked.dry_run;
  auto removed = co_await remove_object(std::move(request), *std::move(options));
  if (!removed) co_return std::unexpected(error_of(removed.error()));
  co_return *std::move(removed);
}

PodWrites WriteRequests::pod_writes() const {
  return {.update =
              [this](SpecialRequest asked, std::function<Result<>(json::object&)> edit) {
                return update_pod(std::move(asked), std::move(edit));
              },
          .remove =
              [this](SpecialRequest asked, json::object options) {
                return remove_pod(std::move(asked), std::move(options));
              }};
}

}  // namespace dynamod::apiserver
