#include "kube/client/kind_lookup.h"

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/url.h"

namespace dynamod::client {

Async<ServedKind> KindLookup::find(KubeClient* client, Clock* clock, std::string api_version,
                                   std::string kind) {
  constexpr Duration kDefinitionPeriod = std::chrono::milliseconds(100);
  const bool may_come = api_version.substr(0, api_version.find('/')).contains('.');
  const SteadyTime limit = clock->now() + (may_come ? patience_ : Duration::zero());
  const std::pair key(api_version, kind);
  for (bool is_first = true; !by_version_and_kind_.contains(key); is_first = false) {
    if (!is_first && clock->now() >= limit) {
      if (may_come) patience_ = Duration::zero();
      const std::string advice = co_await advice_for(client, kind);
      co_return fail(Error::Kind::kInvalid,
                     fmt::format("no kind {} in {} is served: {}", kind, api_version, advice));
    }
    if (!is_first) co_await clock->sleep_for(kDefinitionPeriod);
    CO_CHECK(co_await read(client, api_version));
  }
  co_return by_version_and_kind_.at(key);
}

Async<> KindLookup::read(KubeClient* client, std::string api_version) {
  const std::size_t slash = api_version.find('/');
  const std::string group = slash == std::string::npos ? "" : api_version.substr(0, slash);
  const std::string version = api_version.substr(slash + 1);
  const RawCall call{"GET", (group.empty() ? "/api/" : "/apis/" + percent_encode(group) + "/") +
                                percent_encode(version)};
  const Result<json::value> list = co_await client->call(call);
  if (!list && list.error().kind != Error::Kind::kNotFound) co_return std::unexpected(list.error());
  if (!list || !list->is_object()) co_return Result<>();
  for (const json::value& resource : array_in(list->get_object(), "resources")) {
    const std::string plural = string_at(resource, "name");
    if (plural.empty() || plural.contains('/')) continue;
    by_version_and_kind_[{api_version, string_at(resource, "kind")}] = {
        group, version, plural, true_in(resource.get_object(), "namespaced")};
  }
  co_return Result<>();
}

Task<std::string> KindLookup::advice_for(KubeClient* client, std::string kind) {
  (void)co_await read(client, "v1");
  const RawCall call{"GET", "/apis"};
  const Result<json::value> list = co_await client->call(call);
  const json::object groups = list && list->is_object() ? list->get_object() : json::object();
  for (const json::value& group : array_in(groups, "groups")) {
    if (!group.is_object()) continue;
    for (const json::value& version : array_in(group.get_object(), "versions"))
      (void)co_await read(client, string_at(version, "groupVersion"));
  }
  std::string served;
  for (const auto& [key, found] : by_version_and_kind_) {
    if (lower(key.second) == lower(kind))
      served += fmt::format("{} {} in {}", served.empty() ? "use" : " or", key.second, key.first);
  }
  co_return served.empty() ? "check the spelling, or add its CustomResourceDefinition with -f"
                           : served;
}

}  // namespace dynamod::client
