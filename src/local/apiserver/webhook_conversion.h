// Conversion webhooks of custom resources (spec.conversion.strategy: Webhook). The steps of a
// request are plain functions and cannot wait: a conversion that is not known fails and is noted;
// fetch() asks the webhooks for all that are noted, and the step is made again.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/text/url.h"
#include "http/transport.h"
#include "local/apiserver/core.h"
#include "local/apiserver/validation/custom_resource.h"

namespace dynamod::apiserver {

// How a webhook is known to be the right one.
struct WebhookIdentity {
  std::string authorities_pem = {};  // "": the system's
  std::string server_name = {};      // "": the host of its URL

  auto operator<=>(const WebhookIdentity&) const = default;
};

using ConnectWebhook = std::function<std::unique_ptr<http::Transport>(const WebhookIdentity&)>;

class WebhookConversions {
 public:
  // Without `connect` there are no webhooks, and what needs one is refused. `store` outlives it.
  WebhookConversions(Store& store, ConnectWebhook connect)
      : store_(store), connect_(std::move(connect)) {}

  // Empty when `definition` has no webhook or none can be called.
  [[nodiscard]] Conversion conversion_of(std::shared_ptr<const CustomResource> definition);

  // Whether a write of objects of this collection may have to be made again after fetch().
  [[nodiscard]] bool serves(const Collection& collection) const {
    return definitions_.contains(collection);
  }

  // `objects` of `resource` in its version, so that reading and selecting them needs no conversion
  // any more.
  [[nodiscard]] Async<std::vector<ObjectPtr>> converted(ResourcePtr resource,
                                                        std::vector<ObjectPtr> objects);

  // A step that failed now will be made again after fetch().
  [[nodiscard]] bool has_noted() const { return !wanted_.empty(); }

  // False when nothing was noted since the last call: a step that failed has another reason.
  [[nodiscard]] Async<bool> fetch();

 private:
  struct Wanted {
    std::shared_ptr<const CustomResource> definition = {};
    std::string api_version = {};
    json::object object = {};
    std::string key = {};
  };

  [[nodiscard]] Result<> convert(const std::shared_ptr<const CustomResource>& definition,
                                 json::object& object, std::string_view api_version);
  [[nodiscard]] Async<> ask(std::vector<Wanted> wanted);
  [[nodiscard]] Result<Url> address_of(const json::object& client, WebhookIdentity& identity) const;
  [[nodiscard]] std::shared_ptr<http::Transport> transport(const WebhookIdentity& identity);
  void remember(std::string key, const json::object& object);

  Store& store_;
  ConnectWebhook connect_;
  std::map<Collection, std::int64_t, std::less<>> definitions_;  // and their generation
  std::map<WebhookIdentity, std::shared_ptr<http::Transport>> transports_;
  std::vector<Wanted> wanted_;
  // Converted objects as JSON, by definition, version and content; the oldest go first.
  std::map<std::string, std::string, std::less<>> known_;
  std::deque<std::string> order_;
  std::size_t known_bytes_ = 0;
};

}  // namespace dynamod::apiserver
