// Reading discovery documents.
#include "local/controllers/resources.h"

#include <algorithm>
#include <utility>

#include "base/document/json_fields.h"

namespace dynamod::controllers::builtin {

namespace {

bool can(const json::object& resource, std::string_view verb) {
  return std::ranges::find(array_in(resource, "verbs"), json::value(verb)) !=
         array_in(resource, "verbs").end();
}

std::string_view group_of(std::string_view api_version) {
  const auto slash = api_version.find('/');
  return slash == std::string_view::npos ? "" : api_version.substr(0, slash);
}

// "/api/v1", "/apis/apps/v1", ...: the preferred version of a group first.
std::vector<std::string> document_paths(const json::value& groups) {
  std::vector<std::string> paths = {"/api/v1"};
  for (const json::value& group : array_in(groups.as_object(), "groups")) {
    if (!group.is_object()) continue;
    const std::string preferred = string_at(group, "preferredVersion.groupVersion");
    paths.push_back("/apis/" + preferred);
    for (const json::value& version : array_in(group.get_object(), "versions")) {
      const std::string other = string_at(version, "groupVersion");
      if (other != preferred) paths.push_back("/apis/" + other);
    }
  }
  return paths;
}

}  // namespace

void add_resources(const json::value& document, Resources& resources) {
  const std::string api_version = string_at(document, "groupVersion");
  const std::string_view group = group_of(api_version);
  for (const json::value& value : array_in(document.as_object(), "resources")) {
    const json::object* const resource = value.if_object();
    if (resource == nullptr) continue;
    const std::string_view plural = text_in(*resource, "name");
    const bool usable = !plural.contains('/') && can(*resource, "list") &&
                        can(*resource, "watch") && can(*resource, "delete");
    const bool known = std::ranges::any_of(resources, [&](const ResourcePtr& each) {
      return each->group == group && each->plural == plural;
    });
    if (!usable || known || plural == "events") continue;
    const std::size_t version_at = group.empty() ? 0 : group.size() + 1;
    resources.push_back(std::make_shared<const ServedResource>(
        ServedResource{std::string(group), api_version.substr(version_at), std::string(plural),
                       std::string(text_in(*resource, "kind")), true_in(*resource, "namespaced")}));
  }
}

Async<Resources> discover(client::KubeClient* client) {
  client::RawCall groups_call{.method = "GET", .target = "/apis"};
  CO_TRY(const json::value groups, co_await client->call(std::move(groups_call)));
  Resources resources;
  for (const std::string& path : document_paths(groups)) {
    client::RawCall call{.method = "GET", .target = path};
    const auto document = co_await client->call(std::move(call));
    // A version that is going, or an extension server that is away, leaves the others.
    if (document) add_resources(*document, resources);
    if (!document && path == "/api/v1") co_return std::unexpected(document.error());
  }
  co_return resources;
}

ResourcePtr find_kind(const Resources& resources, std::string_view api_version,
                      std::string_view kind) {
  const std::string_view group = group_of(api_version);
  const auto found = std::ranges::find_if(resources, [&](const ResourcePtr& each) {
    return each->group == group && each->kind == kind;
  });
  return found == resources.end() ? nullptr : *found;
}

}  // namespace dynamod::controllers::builtin
