// Bodies and options in, a planned write, and the answer when it is durable. Deletion is in
// delete_requests.cc.
#include "local/apiserver/write_requests.h"

#include <utility>

#include <fmt/format.h>

#include "kube/builtin/canonical.h"
#include "local/apiserver/body_type.h"
#include "local/apiserver/managed_fields.h"
#include "local/apiserver/registry/object.h"
#include "local/apiserver/scale.h"

namespace dynamod::apiserver {

namespace {

using kube::Problem;

constexpr int kCreated = 201;
constexpr int kRefusedMin = 400;

Outcome<> check_apply_options(const WriteOptions& options) {
  if (!options.field_manager.empty()) return {};
  return invalid_options("PatchOptions",
                         {kube::required("fieldManager", "is required for apply patch")});
}

Outcome<> check_patch_options(const WriteOptions& options) {
  if (!options.force) return {};
  return invalid_options("PatchOptions",
                         {Problem{.path = "force",
                                  .kind = Problem::Kind::kForbidden,
                                  .detail = "may not be specified for non-apply patch"}});
}

// What an apply of a Scale is to the object it is of.
json::object bare_object(const ApiRequest& request) {
  json::object metadata{{"name", request.route.name}};
  if (!request.route.object_ns().empty()) metadata["namespace"] = request.route.object_ns();
  return {{"apiVersion", request.resource->api_version()},
          {"kind", request.resource->kind},
          {"metadata", std::move(metadata)}};
}

Refused apply_refused(const ApplyRefusal& refusal) {
  if (refusal.error.kind == Error::Kind::kInternal)
    return refuse({.code = 500, .message = refusal.error.message});
  if (refusal.error.kind != Error::Kind::kConflict) return Refused(Refusal(refusal.error));
  json::object details;
  if (!refusal.causes.empty()) details["causes"] = refusal.causes;
  return refuse({.code = 409,
                 .reason = "Conflict",
                 .message = refusal.error.message,
                 .details = std::move(details)});
}

// On the Offload that decodes the body.
std::shared_ptr<const Study> study_of(const ApiRequest& request, const json::object& body) {
  if (!request.route.subresource.empty()) return nullptr;
  return request.resource->strategy->study(body, *request.resource);
}

// A large body is decoded off the core thread.
Task<Outcome<DecodedPatch>> decode_patch_async(Offload* offload, PatchType type,
                                               RequestPtr request) {
  const std::string body = std::move(request->body);
  if (body.size() <= kDecodeHereMax) co_return decode_patch(type, body);
  auto job = [&] {
    auto decoded = decode_patch(type, body);
    if (decoded && type == PatchType::kApply)  // the others are no objects
      request->study = study_of(*request, decoded->body.get_object());
    return decoded;
  };
  co_return co_await base::offload(*offload, std::move(job));
}

}  // namespace

Task<Outcome<DecodedBody>> WriteRequests::read_body(RequestPtr request) const {
  const std::string body = std::move(request->body);
  if (body.size() <= kDecodeHereMax)
    co_return decode_body(request->content_type, body, request->body_rules());
  auto job = [&] {
    auto decoded = decode_body(request->content_type, body, request->body_rules());
    if (decoded) request->study = study_of(*request, decoded->object);
    return decoded;
  };
  co_return co_await base::offload(core_.offload, std::move(job));
}

HandlerTask WriteRequests::finish(RequestPtr request, Outcome<PlannedWrite> planned) const {
  const bool created = planned && planned->created;
  CO_TRY(const Renderer renderer, renderer_of(*request));
  CO_TRY(json::object object, co_await writer_.finish(std::move(planned)));
  if (request->route.subresource == "scale") object = scale_of(*request->resource, object);
  Reply reply{.status = created ? kCreated : 200};
  reply.text = renderer.one(std::move(object));
  co_return reply;
}

HandlerTask WriteRequests::create(RequestPtr request) const {
  CO_TRY(const WriteOptions options, parse_write_options(request->query, "CreateOptions"));
  CO_TRY(DecodedBody body, co_await read_body(request));
  CO_CHECK(check_body_type(*request, body.object));
  Edited edited{.object = std::move(body.object), .complaints = std::move(body.complaints)};
  co_return co_await finish(request, writer_.create(*request, options, std::move(edited)));
}

HandlerTask WriteRequests::replace(RequestPtr request) const {
  CO_TRY(const WriteOptions options, parse_write_options(request->query, "UpdateOptions"));
  CO_TRY(DecodedBody body, co_await read_body(request));
  CO_CHECK(check_body_type(*request, body.object));
  const Resource& resource = *request->resource;
  const ObjectPtr current = core_.store.decided(resource.collection, request->key());
  Edited edited{.object = std::move(body.object), .complaints = std::move(body.complaints)};
  const bool may_create =
      request->route.subresource.empty() && resource.strategy->allows_create_on_update();
  if (!current && may_create)
    co_return co_await finish(request, writer_.create(*request, options, std::move(edited)));
  Edit edit = [&](const json::object&) -> Outcome<Edited> { return std::move(edited); };
  const UpdatePlan plan{
      .current = current, .edit = scaled(*request, std::move(edit)), .options = options};
  co_return co_await finish(request, writer_.update(*request, plan));
}

// An edit of the Scale, as an edit of the object it is of.
Edit WriteRequests::scaled(const ApiRequest& request, Edit edit) const {
  if (request.route.subresource != "scale") return edit;
  return [&request, edit = std::move(edit)](const json::object& current) -> Outcome<Edited> {
    TRY(Edited edited, edit(scale_of(*request.resource, current)));
    TRY(edited.object, with_scale(*request.resource, current, edited.object));
    return edited;
  };
}

HandlerTask WriteRequests::patch(RequestPtr request) const {
  const Resource& resource = *request->resource;
  CO_TRY(const PatchType type, patch_type(request->content_type, resource.origin));
  CO_TRY(const WriteOptions options, parse_write_options(request->query, "PatchOptions"));
  if (type == PatchType::kApply) {
    CO_TRY(DecodedPatch decoded, co_await decode_patch_async(&core_.offload, type, request));
    co_return co_await apply_configuration(request, std::move(decoded), options);
  }
  CO_CHECK(check_patch_options(options));
  if (!core_.store.decided(resource.collection, request->key()))
    co_return co_await finish(request, not_found(resource, request->route.name));
  CO_TRY(const DecodedPatch decoded, co_await decode_patch_async(&core_.offload, type, request));
  const bool of_scale = request->route.subresource == "scale";
  const kube::Schema* schema =
      of_scale ? kube::builtin_schema("autoscaling/v1", "Scale") : resource.schema;
  Edit edit = [&](const json::object& object) -> Outcome<Edited> {
    TRY(Edited edited, apply_patch(decoded, object, schema));
    const auto fits = check_patched_type(*request, edited.object);
    if (!fits) return unreadable_patch(decoded, object, schema, fits.error());
    return edited;
  };
  Unreadable unreadable = [&](const json::object& object, const Error& why) {
    return unreadable_patch(decoded, of_scale ? scale_of(resource, object) : object, schema, why);
  };
  const UpdatePlan plan{.current = core_.store.decided(resource.collection, request->key()),
                        .edit = scaled(*request, std::move(edit)),
                        .unreadable = std::move(unreadable),
                        .options = options};
  co_return co_await finish(request, writer_.update(*request, plan));
}

HandlerTask WriteRequests::apply_configuration(RequestPtr request, DecodedPatch patch,
                                               WriteOptions options) const {
  const Resource& resource = *request->resource;
  CO_CHECK(check_apply_options(options));
  const json::object applied = std::move(patch.body.get_object());
  json::object typed = applied;
  if (request->route.subresource == "scale") {
    CO_CHECK(check_body_type(*request, typed));
    CO_TRY(typed, with_scale(resource, bare_object(*request), typed));
  }
  const ObjectPtr current = core_.store.decided(resource.collection, request->key());
  const bool is_main = request->route.subresource.empty();
  const Force force = options.force ? Force::kYes : Force::kNo;
  Edit edit = [&](const json::object& live) -> Outcome<Edited> {
    auto merged = apply(live, typed, managed_kind(*request, core_.registry),
                        owner_of(*request, options), force);
    if (!merged) return apply_refused(merged.error());
    if (request->route.subresource == "scale") forget_scale_times(*merged, live);
    return Edited{.object = *std::move(merged), .complaints = patch.complaints};
  };
  if (!current && is_main) {
    const ManagedKind kind = managed_kind(*request, core_.registry);
    CO_TRY(Edited made, edit(kind.empty));
    co_return co_await finish(request,
                              writer_.create(*request, options, std::move(made), Tracking::kDone));
  }
  const UpdatePlan plan{
      .current = current, .edit = std::move(edit), .options = options, .tracking = Tracking::kDone};
  co_return co_await finish(request, writer_.update(*request, plan));
}

HandlerTask WriteRequests::special(RequestPtr request) const {
  CO_TRY(const WriteOptions options, parse_write_options(request->query, "CreateOptions"));
  CO_TRY(DecodedBody body, co_await read_body(request));
  CO_CHECK(check_body_type(*request, body.object));
  CO_TRY(const auto unknown, kube::canonicalize(body.object, string_in(body.object, "apiVersion"),
                                                string_in(body.object, "kind")));
  for (auto& complaint : unknown_field_complaints(unknown))
    body.complaints.push_back(std::move(complaint));
  CO_TRY(auto warnings, judge_complaints(options.field_validation, std::move(body.complaints)));
  request->warnings = std::move(warnings);
  // Kubernetes makes the answer to this one anew.
  if (string_in(body.object, "kind") != "SelfSubjectRulesReview")
    track_special(*request, options, body.object);
  SpecialRequest asked{.resource = request->resource,
                       .caller = request->caller,
                       .now = request->now,
                       .method = request->method,
                       .subresource = request->route.subresource,
                       .key = request->key(),
                       .body = std::move(body.object),
                       .dry_run = options.dry_run};
  CO_TRY(SpecialAnswer answer, co_await request->resource->strategy->special(std::move(asked)));
  // What is refused is refused for what is decided; other answers were written, or read.
  const bool refused = answer.status >= kRefusedMin;
  if (refused) CO_CHECK(co_await writer_.settled());
  Reply reply{.status = answer.status};
  reply.text = encode_json(std::move(answer.object)) + "\n";
  co_return reply;
}

Task<Outcome<json::object>> WriteRequests::create_object(RequestPtr request,
                                                         json::object object) const {
  const WriteOptions options;
  Edited edited{.object = std::move(object)};
  co_return co_await writer_.finish(writer_.create(*request, options, std::move(edited)));
}

Task<Outcome<json::object>> WriteRequests::edit_object(RequestPtr request, Edit edit) const {
  const UpdatePlan plan{
      .current = core_.store.decided(request->resource->collection, request->key()),
      .edit = std::move(edit)};
  co_return co_await writer_.finish(writer_.update(*request, plan));
}

}  // namespace dynamod::apiserver
