// A body is read as what it says it is, and converted to what the path is for then: the errors are
// those of these two steps.
#include "local/apiserver/body_type.h"

#include <utility>

#include <fmt/format.h>

#include "kube/builtin/builtin.h"
#include "local/apiserver/registry/object.h"

namespace dynamod::apiserver {

namespace {

struct TypeName {
  std::string api_version;
  std::string kind;
};

TypeName wanted_type(const ApiRequest& request) {
  const Resource& resource = *request.resource;
  const Subresource* sub = resource.subresource(request.route.subresource);
  if (!sub) return {resource.api_version(), resource.kind};
  return {sub->group.empty() ? sub->version : sub->group + "/" + sub->version, sub->kind};
}

std::string_view version_of(std::string_view api_version) {
  return api_version.substr(api_version.find('/') + 1);
}

std::string_view group_of(std::string_view api_version) {
  const auto slash = api_version.find('/');
  return slash == std::string_view::npos ? "" : api_version.substr(0, slash);
}

// What the body is, with what it leaves out taken from `wanted`.
TypeName given_type(const json::object& object, const TypeName& wanted) {
  TypeName given{string_in(object, "apiVersion"), string_in(object, "kind")};
  if (given.api_version.empty()) given.api_version = wanted.api_version;
  if (given.kind.empty()) given.kind = wanted.kind;
  return given;
}

// Why a built-in body cannot be read and converted; "" when it can.
std::string conversion_error(const TypeName& given, const TypeName& wanted) {
  if (!kube::builtin_schema(given.api_version, given.kind))
    return fmt::format(
        "no kind \"{}\" is registered for version \"{}\" in scheme "
        "\"pkg/runtime/scheme.go:111\"",
        given.kind, given.api_version);
  const bool same =
      given.kind == wanted.kind && go_package(given.api_version) == go_package(wanted.api_version);
  if (same) return "";
  return fmt::format("converting ({}.{}) to ({}.{}): unknown conversion",
                     version_of(given.api_version), given.kind, go_package(wanted.api_version),
                     wanted.kind);
}

void set_type(json::object& object, const TypeName& type) {
  object["apiVersion"] = type.api_version;
  object["kind"] = type.kind;
}

}  // namespace

std::string_view go_package(std::string_view api_version) {
  const std::string_view group = group_of(api_version);
  if (group.empty() || group == "events.k8s.io") return "core";
  return group.substr(0, group.find('.'));
}

Outcome<> check_body_type(const ApiRequest& request, json::object& object) {
  const TypeName wanted = wanted_type(request);
  const bool custom = request.resource->origin == Origin::kCustom;
  if (custom && string_in(object, "kind").empty())
    return bad_request(fmt::format("Object 'Kind' is missing in '{}'", encode_json(object)));
  const TypeName given = given_type(object, wanted);
  const std::string error = custom ? "" : conversion_error(given, wanted);
  if (!error.empty())
    return bad_request(fmt::format("{} in version \"{}\" cannot be handled as a {}: {}", given.kind,
                                   version_of(given.api_version), wanted.kind, error));
  if (given.api_version != wanted.api_version)
    return bad_request(
        fmt::format("the API version in the data ({}) does not match the expected API version ({})",
                    given.api_version, wanted.api_version));
  if (!custom) set_type(object, wanted);  // the kind of a custom resource is validated
  return {};
}

Result<> check_patched_type(const ApiRequest& request, json::object& object) {
  const TypeName wanted = wanted_type(request);
  if (request.resource->origin == Origin::kCustom) return {};
  const std::string error = conversion_error(given_type(object, wanted), wanted);
  if (!error.empty()) return fail(Error::Kind::kBadRequest, error);
  set_type(object, wanted);
  return {};
}

}  // namespace dynamod::apiserver
