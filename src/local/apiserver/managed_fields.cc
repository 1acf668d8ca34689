// The names of a write's manager, what it cannot own, and whether it changed anything.
#include "local/apiserver/managed_fields.h"

#include <algorithm>
#include <utility>

#include "base/text/utf8.h"
#include "kube/builtin/builtin.h"
#include "kube/builtin/canonical.h"
#include "local/apiserver/registry/object.h"

namespace dynamod::apiserver {

namespace {

constexpr std::size_t kManagerMax = 128;
constexpr std::string_view kManagedFields = "managedFields";

// Equal but for the field `left_out`; `same` compares two values of one field.
template <class Same>
bool equal_without(std::string_view left_out, const json::object& a, const json::object& b,
                   Same same) {
  if (a.size() - (a.contains(left_out) ? 1 : 0) != b.size() - (b.contains(left_out) ? 1 : 0))
    return false;
  return std::ranges::all_of(a, [&](const json::key_value_pair& field) {
    if (field.key() == left_out) return true;
    const json::value* other = b.if_contains(field.key());
    return other && same(field.key(), field.value(), *other);
  });
}

bool same_entry(const json::value& a, const json::value& b) {
  const auto same = [](std::string_view /*field*/, const json::value& one,
                       const json::value& other) { return equal_json(one, other); };
  if (!a.is_object() || !b.is_object()) return equal_json(a, b);
  return equal_without("time", a.get_object(), b.get_object(), same);
}

bool same_in_metadata(std::string_view field, const json::value& a, const json::value& b) {
  if (field != kManagedFields || !a.is_array() || !b.is_array()) return equal_json(a, b);
  return std::ranges::equal(a.get_array(), b.get_array(), same_entry);
}

bool same_in_object(std::string_view field, const json::value& a, const json::value& b) {
  if (field != "metadata" || !a.is_object() || !b.is_object()) return equal_json(a, b);
  return equal_without("resourceVersion", a.get_object(), b.get_object(), same_in_metadata);
}

// A write of the main resource leaves status alone, one of a subresource all but what it is for.
const FieldSet* reset_fields(const ApiRequest& request) {
  static const FieldSet kStatus = FieldSet::of({{"status"}});
  static const FieldSet kSpec = FieldSet::of({{"spec"}});
  static const FieldSet kAllButStatus = FieldSet::of({{"metadata"}, {"spec"}});
  static const FieldSet kSpecAndStatus = FieldSet::of({{"spec"}, {"status"}});
  const bool custom = request.resource->origin == Origin::kCustom;
  if (request.route.subresource == "status") return custom ? &kAllButStatus : &kSpec;
  if (request.resource->plural == "certificatesigningrequests") return &kSpecAndStatus;
  return request.resource->has_status() ? &kStatus : nullptr;
}

json::object empty_object(const Resource& resource) {
  json::object empty{{"apiVersion", resource.api_version()}, {"kind", resource.kind}};
  // The kinds of the table always fit themselves.
  if (resource.origin == Origin::kBuiltin)
    DYN_ASSERT(kube::canonicalize(empty, resource.api_version(), resource.kind));
  return empty;
}

// Through the storage version, as a stored object would go.
ConvertVersion converter(ResourcePtr resource, const Registry& registry) {
  return [resource = std::move(resource), &registry](
             const json::object& object,
             std::string_view api_version) -> Result<std::optional<VersionedObject>> {
    const auto of_version = [&](std::string_view wanted) {
      const auto slash = wanted.find('/');
      const std::string_view version =
          slash == std::string_view::npos ? wanted : wanted.substr(slash + 1);
      return registry.find(resource->group, version, resource->plural);
    };
    const ResourcePtr from = of_version(string_in(object, "apiVersion"));
    const ResourcePtr to = of_version(api_version);
    if (!from || !to) return std::nullopt;
    json::object converted = object;
    CHECK_OK(from->strategy->to_storage(converted, *from));
    CHECK_OK(to->strategy->from_storage(converted, *to));
    return VersionedObject{.object = std::move(converted), .schema = to->schema};
  };
}

// Whether any manager has set the field at `path` (".spec.replicas").
bool has_owner(const json::object& object, std::string_view path) {
  const json::value* managed = metadata_of(object).if_contains(kManagedFields);
  if (!managed || !managed->is_array()) return false;
  path.remove_prefix(path.starts_with('.') ? 1 : 0);
  return std::ranges::any_of(managed->get_array(), [&](const json::value& entry) {
    const json::value* here = find_json(entry, "fieldsV1");
    for (std::string_view rest = path; here && !rest.empty();) {
      const std::string_view field = rest.substr(0, rest.find('.'));
      rest.remove_prefix(std::min(rest.size(), field.size() + 1));
      const json::object* fields = here->if_object();
      here = fields ? fields->if_contains("f:" + std::string(field)) : nullptr;
    }
    return here != nullptr;
  });
}

// The entry of the same manager for the same kind of write; null when there is none.
const json::object* entry_like(const json::object& entry, const json::object& object) {
  const json::value* managed = metadata_of(object).if_contains(kManagedFields);
  if (!managed || !managed->is_array()) return nullptr;
  for (const json::value& value : managed->get_array()) {
    const json::object* other = value.if_object();
    const auto same = [&](std::string_view field) {
      return string_in(entry, field) == string_in(*other, field);
    };
    if (other && same("manager") && same("operation") && same("subresource")) return other;
  }
  return nullptr;
}

}  // namespace

std::string manager_of(const ApiRequest& request, const WriteOptions& options) {
  if (!options.field_manager.empty()) return options.field_manager;
  const std::string_view agent = request.user_agent;
  std::string name = replace_invalid_utf8(agent.substr(0, agent.find('/')));
  std::erase_if(name, [](unsigned char c) { return c < ' ' || c == 0x7F; });
  name.resize(cut_utf8(name, kManagerMax).size());
  return name.empty() ? "unknown" : name;
}

FieldOwner owner_of(const ApiRequest& request, const WriteOptions& options) {
  return {.manager = manager_of(request, options),
          .subresource = request.route.subresource,
          .now = request.now};
}

ManagedKind managed_kind(const ApiRequest& request, const Registry& registry) {
  const Resource& resource = *request.resource;
  return {.api_version = resource.api_version(),
          .kind = resource.kind,
          .schema = resource.schema,
          .object_meta = &kube::object_meta_schema(),
          .reset_fields = reset_fields(request),
          .convert = converter(request.resource, registry),
          .empty = empty_object(resource)};
}

void track_write(const ApiRequest& request, const Registry& registry, const WriteOptions& options,
                 const json::object* old, json::object& object) {
  const bool of_scale = request.route.subresource == "scale";
  if (of_scale && old && !has_owner(*old, request.resource->scale->spec)) return;
  track_update(old, object, managed_kind(request, registry), owner_of(request, options));
  if (old && of_scale) forget_scale_times(object, *old);
}

void track_special(const ApiRequest& request, const WriteOptions& options, json::object& body) {
  ManagedKind kind{.api_version = string_in(body, "apiVersion"),
                   .kind = string_in(body, "kind"),
                   .object_meta = &kube::object_meta_schema()};
  kind.schema = kube::builtin_schema(kind.api_version, kind.kind);
  kind.empty = {{"apiVersion", kind.api_version}, {"kind", kind.kind}};
  DYN_ASSERT(kube::canonicalize(kind.empty, kind.api_version, kind.kind));
  track_update(nullptr, body, kind, owner_of(request, options));
}

void forget_scale_times(json::object& object, const json::object& old) {
  json::value* managed = metadata_of(object).if_contains(kManagedFields);
  if (!managed || !managed->is_array()) return;
  for (json::value& value : managed->get_array()) {
    json::object& entry = value.get_object();
    if (string_in(entry, "subresource") != "scale") continue;
    entry.stable_erase("time");
    if (const json::object* before = entry_like(entry, old)) keep_old(entry, *before, "time");
  }
}

bool is_unchanged(const json::object& object, const json::object& old) {
  return equal_without("", object, old, same_in_object);
}

}  // namespace dynamod::apiserver
