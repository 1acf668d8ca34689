#include "ui/dashboard/client_urls.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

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
  std::erase_if(bases, [](const view::Base& base) { return base.workers == 0; });
  bases.resize(std::min(bases.size(), kClientUrlsMax));
  std::map<std::string, std::vector<std::string>> by_namespace;
  for (const view::Base& base : bases) by_namespace[base.ns].push_back(base.name);
  json::array urls;
  for (const auto& [ns, names] : by_namespace) {
    const auto addresses = co_await ui::find_client_addresses(client, ns, names);
    for (std::size_t i = 0; i < names.size(); ++i)
      urls.push_back(client_url_json(ns, names[i], addresses.at(i)));
  }
  co_return urls;
}

}  // namespace dynamod::dashboard
