// Verbs to functions; 404 and 405 for what the resource does not have.
#include "local/apiserver/resource_requests.h"

#include <algorithm>
#include <utility>

#include "local/apiserver/webhook_conversion.h"

namespace dynamod::apiserver {

namespace {

// A write converts the object as it was and as it becomes, and for its managers' sake once more.
constexpr int kConversionTriesMax = 8;

kube::Verbs verb_bit(std::string_view name) {
  const auto found = std::ranges::find(kube::kVerbNames, name, &kube::VerbName::name);
  return found == std::ranges::end(kube::kVerbNames) ? kube::Verbs{0} : found->verb;
}

Outcome<> check_verb(const ApiRequest& request) {
  const Route& route = request.route;
  const Resource& resource = *request.resource;
  if (request.method == "HEAD") return method_not_allowed(request.method);
  kube::Verbs allowed = resource.verbs;
  if (!route.subresource.empty()) {
    const Subresource* sub = resource.subresource(route.subresource);
    if (!sub && resource.origin == Origin::kCustom) return not_found(resource, route.name);
    if (!sub || !route.rest.empty()) return no_such_resource();
    allowed = sub->verbs;
  }
  if ((allowed & verb_bit(route.verb)) == 0) return method_not_allowed(request.method);
  // POST to an object that exists, PUT to none in particular.
  const bool named = !route.name.empty();
  const bool main = route.subresource.empty();
  if (main && route.verb == "create" && named) return method_not_allowed(request.method);
  if ((route.verb == "update" || route.verb == "patch") && !named)
    return method_not_allowed(request.method);
  const bool nowhere = resource.namespaced && route.ns.empty();
  if (nowhere && named) return no_such_resource();
  if (nowhere && (route.verb == "create" || route.verb == "deletecollection"))
    return method_not_allowed(request.method);
  if (!resource.namespaced && !route.object_ns().empty()) return no_such_resource();
  return {};
}

}  // namespace

HandlerTask ResourceRequests::handle(RequestPtr request) const {
  const Route& route = request->route;
  CO_CHECK(check_verb(*request));
  if (!request->resource->deprecation_warning.empty())
    request->warnings.push_back(request->resource->deprecation_warning);
  if (reaches_into_pod(route)) co_return co_await pods_.handle(std::move(request));
  if (route.verb == "create" &&
      request->resource->strategy->answers(request->method, route.subresource))
    co_return co_await writes_.special(std::move(request));
  if (route.verb == "get") co_return co_await reader_.get(std::move(request));
  if (route.verb == "list") co_return co_await reader_.list(std::move(request));
  if (route.verb == "watch") co_return co_await reader_.watch(std::move(request));
  if (!core_.webhooks.serves(request->resource->collection))
    co_return co_await write(std::move(request));
  // Nothing is written before all conversions are known, so it can be tried again.
  for (int tries = 0;; ++tries) {
    const auto attempt = std::make_shared<ApiRequest>(*request);
    Outcome<Reply> made = co_await write(attempt);
    bool again = false;
    if (!made && tries < kConversionTriesMax) {
      CO_TRY(again, co_await core_.webhooks.fetch());
    }
    if (again) continue;
    request->warnings = std::move(attempt->warnings);
    co_return made;
  }
}

HandlerTask ResourceRequests::write(RequestPtr request) const {
  const Route& route = request->route;
  if (route.verb == "create") co_return co_await writes_.create(std::move(request));
  if (route.verb == "update") co_return co_await writes_.replace(std::move(request));
  if (route.verb == "patch") co_return co_await writes_.patch(std::move(request));
  if (route.verb == "delete") co_return co_await writes_.remove(std::move(request));
  if (route.verb == "deletecollection") co_return co_await writes_.remove_all(std::move(request));
  co_return method_not_allowed(request->method);
}

}  // namespace dynamod::apiserver
