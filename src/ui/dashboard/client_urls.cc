#include "ui/dashboard/client_urls.h"

#include <string>

#include "ui/dashboard/api_json.h"
#include "ui/model_routes.h"
#include "ui/view/model_health.h"

namespace dynamod::dashboard {

namespace {

json::object client_url_json(const std::string& ns, const std::string& base,
                             const Result<ui::ClientAddress>& address) {
  json::object object{{"namespace", ns}, {"base", base}};
  if (address) {
    put_text(object, "url", address->url);
    put_text(object, "adapterPrefix", address->adapter_prefix);
  } else {
    put_text(object, "problem", view::message_text(address.error().message));
  }
  return object;
}

}  // namespace

Async<json::array> read_client_urls(client::KubeClient& client, std::vector<view::Base> bases) {
  std::vector<kube::ObjectKey> served;
  for (const view::Base& base : bases) {
    if ((base.workers > 0 || base.is_idle_or_waking()) && served.size() < kClientUrlsMax)
      served.push_back({base.ns, base.name});
  }
  const auto addresses = co_await ui::find_client_addresses(client, served);
  json::array urls;
  for (std::size_t i = 0; i < served.size(); ++i)
    urls.push_back(client_url_json(served[i].ns, served[i].name, addresses.at(i)));
  co_return urls;
}

}  // namespace dynamod::dashboard
