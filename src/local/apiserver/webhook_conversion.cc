// apiextensions.k8s.io/v1 ConversionReview, out and in.
#include "local/apiserver/webhook_conversion.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/text/hash.h"
#include "local/apiserver/object_codec.h"
#include "local/apiserver/registry/object.h"

namespace dynamod::apiserver {

namespace {

constexpr Duration kLimit = std::chrono::seconds(30);  // as kube-apiserver waits
constexpr std::size_t kAnswerMax = std::size_t{256} << 20;
// A list of this size can be converted whole; a larger one is refused.
constexpr std::size_t kKnownBytesMax = std::size_t{64} << 20;
constexpr int kTriesMax = 3;

json::value read(std::string_view text) {
  auto value = decode_json(text, {.size_bytes_max = kAnswerMax});
  return value ? *std::move(value) : json::value();
}

// Of metadata, what no attempt to write the same changes and a webhook may look at.
std::string content_key(const json::object& object) {
  json::object content = object;
  json::object metadata;
  for (const std::string_view field : {"name", "namespace", "labels", "annotations"})
    keep_old(metadata, metadata_of(object), field);
  content["metadata"] = std::move(metadata);
  return sha256_hex(encode_json(content));
}

// A webhook may change labels and annotations; the rest of metadata is the server's.
json::object with_metadata_of(json::object converted, const json::object& object) {
  json::object metadata = metadata_of(object);
  for (const std::string_view field : {"labels", "annotations"})
    keep_old(metadata, metadata_of(std::as_const(converted)), field);
  converted["metadata"] = std::move(metadata);
  return converted;
}

Error failed(const CustomResource& definition, std::string_view why) {
  return {Error::Kind::kInternal, fmt::format("conversion webhook for {}, Kind={} failed: {}",
                                              definition.group, definition.names.kind, why)};
}

std::string_view review_version(const json::object& webhook) {
  const json::value* versions = webhook.if_contains("conversionReviewVersions");
  const bool first =
      versions && versions->is_array() &&
      std::ranges::find(versions->get_array(), json::value("v1")) != versions->get_array().end();
  return first ? "apiextensions.k8s.io/v1" : "apiextensions.k8s.io/v1beta1";
}

// What slices call the port of a Service.
std::string port_name(const json::object& service, std::int64_t port) {
  const json::value* ports = find_in(service, "spec.ports");
  if (!ports || !ports->is_array()) return "";
  for (const json::value& each : ports->get_array())
    if (number_in(each.get_object(), "port") == port) return string_in(each.get_object(), "name");
  return "";
}

std::int64_t target_port(const json::object& slice, std::string_view name) {
  const json::value* ports = slice.if_contains("ports");
  if (!ports || !ports->is_array()) return 0;
  for (const json::value& each : ports->get_array())
    if (string_in(each.get_object(), "name") == name) return number_in(each.get_object(), "port");
  return 0;
}

// The first address that is ready; "" when there is none.
std::string ready_address(const json::object& slice) {
  const json::value* endpoints = slice.if_contains("endpoints");
  if (!endpoints || !endpoints->is_array()) return "";
  for (const json::value& each : endpoints->get_array()) {
    const json::value* ready = find_json(each, "conditions.ready");
    if (ready && ready->is_bool() && !ready->get_bool()) continue;
    if (std::string address = string_at(each, "addresses[0]"); !address.empty()) return address;
  }
  return "";
}

}  // namespace

Conversion WebhookConversions::conversion_of(std::shared_ptr<const CustomResource> definition) {
  if (!connect_ || !definition->webhook_conversion) {
    definitions_.erase(definition->name);
    return {};
  }
  definitions_[definition->name] = number_in(definition->definition, "metadata.generation");
  return [this, definition = std::move(definition)](json::object& object,
                                                    std::string_view api_version) {
    return convert(definition, object, api_version);
  };
}

Result<> WebhookConversions::convert(const std::shared_ptr<const CustomResource>& definition,
                                     json::object& object, std::string_view api_version) {
  const std::int64_t generation = number_in(definition->definition, "metadata.generation");
  std::string key =
      fmt::format("{} {} {} {}", definition->name, generation, api_version, content_key(object));
  if (const auto found = known_.find(key); found != known_.end()) {
    object = with_metadata_of(std::move(read(found->second).get_object()), object);
    return {};
  }
  const Error missing = failed(*definition, "it was not asked yet");
  wanted_.push_back({.definition = definition,
                     .api_version = std::string(api_version),
                     .object = object,
                     .key = std::move(key)});
  return std::unexpected(missing);
}

Async<std::vector<ObjectPtr>> WebhookConversions::converted(ResourcePtr resource,
                                                            std::vector<ObjectPtr> objects) {
  if (!serves(resource->collection)) co_return objects;
  for (int tries = 0;; ++tries) {
    std::optional<Error> missing;
    for (ObjectPtr& each : objects) {
      const auto object = read_object(*resource, *each);
      if (!object) {
        missing = object.error();
        continue;
      }
      auto shown = std::make_shared<StoredObject>(*each);
      shown->fields = resource->strategy->fields(*object);
      shown->bytes = encode_json(*object);
      each = std::move(shown);
    }
    if (!missing) co_return objects;
    CO_TRY(const bool fetched, co_await fetch());
    if (!fetched || tries == kTriesMax) co_return std::unexpected(*std::move(missing));
  }
}

Async<bool> WebhookConversions::fetch() {
  std::vector<Wanted> wanted = std::exchange(wanted_, {});
  if (wanted.empty()) co_return false;
  // One review holds objects of one kind that go to one version.
  while (!wanted.empty()) {
    const Wanted first = wanted.front();
    const auto others = std::partition(wanted.begin(), wanted.end(), [&](const Wanted& one) {
      return one.definition == first.definition && one.api_version == first.api_version;
    });
    std::vector<Wanted> together(std::make_move_iterator(wanted.begin()),
                                 std::make_move_iterator(others));
    wanted.erase(wanted.begin(), others);
    CO_CHECK(co_await ask(std::move(together)));
  }
  co_return true;
}

Async<> WebhookConversions::ask(std::vector<Wanted> wanted) {
  const CustomResource& definition = *wanted.front().definition;
  const json::value* found = find_in(definition.definition, "spec.conversion.webhook");
  if (!found || !found->is_object())
    co_return std::unexpected(failed(definition, "it has no client configuration"));
  const json::object webhook = found->get_object();
  WebhookIdentity identity;
  auto url = address_of(webhook, identity);
  if (!url) co_return std::unexpected(failed(definition, url.error().message));

  json::array objects;
  for (const Wanted& each : wanted) objects.push_back(each.object);
  const std::string uid = sha256_hex(wanted.front().key).substr(0, 32);
  const json::object review{{"kind", "ConversionReview"},
                            {"apiVersion", review_version(webhook)},
                            {"request",
                             {{"uid", uid},
                              {"desiredAPIVersion", wanted.front().api_version},
                              {"objects", std::move(objects)}}}};
  http::Request request{.method = "POST", .target = url->target};
  request.headers.set("Content-Type", "application/json");
  request.body = http::text_body(encode_json(review));
  const http::SendOptions limits{.deadline = kLimit, .response_bytes_max = kAnswerMax};
  const auto peer = transport(identity);
  auto response = co_await peer->send(*std::move(url), std::move(request), limits);
  if (!response) co_return std::unexpected(failed(definition, response.error().message));
  const auto text = co_await http::read_all(std::move(response->body), kAnswerMax);
  if (!text) co_return std::unexpected(failed(definition, text.error().message));

  json::value answer = read(*text);
  if (response->status != 200 || string_at(answer, "response.result.status") != "Success") {
    const std::string why = string_at(answer, "response.result.message");
    co_return std::unexpected(
        failed(definition, why.empty() ? fmt::format("HTTP {}", response->status) : why));
  }
  json::value* converted = answer.at("response").get_object().if_contains("convertedObjects");
  if (!converted || !converted->is_array() || converted->get_array().size() != wanted.size())
    co_return std::unexpected(
        failed(definition,
               fmt::format("webhook returned another number of objects than {}", wanted.size())));
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    json::value& one = converted->get_array()[i];
    if (!one.is_object() || string_at(one, "apiVersion") != wanted[i].api_version)
      co_return std::unexpected(failed(
          definition, fmt::format("webhook returned invalid converted object at index {}", i)));
    remember(std::move(wanted[i].key), one.get_object());
  }
  co_return Result<>();
}

void WebhookConversions::remember(std::string key, const json::object& object) {
  if (known_.contains(key)) return;
  std::string text = encode_json(object);
  known_bytes_ += text.size();
  while (known_bytes_ > kKnownBytesMax && !order_.empty()) {
    const auto oldest = known_.find(order_.front());
    known_bytes_ -= oldest->second.size();
    known_.erase(oldest);
    order_.pop_front();
  }
  order_.push_back(key);
  known_.emplace(std::move(key), std::move(text));
}

std::shared_ptr<http::Transport> WebhookConversions::transport(const WebhookIdentity& identity) {
  auto& known = transports_[identity];
  if (!known) known = connect_(identity);
  return known;
}

// A Service is called at its endpoints: nothing here forwards cluster addresses.
Result<Url> WebhookConversions::address_of(const json::object& webhook,
                                           WebhookIdentity& identity) const {
  const json::value* found = webhook.if_contains("clientConfig");
  if (!found || !found->is_object())
    return fail(Error::Kind::kInvalid, "it has no client configuration");
  const json::object& client = found->get_object();
  TRY(identity.authorities_pem, decode_base64(string_in(client, "caBundle")));
  if (const std::string url = string_in(client, "url"); !url.empty()) return parse_url(url);

  const std::string name = string_in(client, "service.name");
  const std::string ns = string_in(client, "service.namespace");
  const ObjectPtr stored = store_.find("services", {ns, name});
  if (!stored) return fail(Error::Kind::kNotFound, fmt::format("service \"{}\" not found", name));
  const json::value service = read(stored->bytes);
  const std::int64_t port = number_in(client, "service.port");
  const std::string wanted = port_name(service.get_object(), port == 0 ? 443 : port);
  identity.server_name = fmt::format("{}.{}.svc", name, ns);
  for (const ObjectPtr& each : store_.list("endpointslices.discovery.k8s.io", ns)) {
    const auto label = each->labels.find("kubernetes.io/service-name");
    if (label == each->labels.end() || label->second != name) continue;
    const json::value slice = read(each->bytes);
    const std::string address = ready_address(slice.get_object());
    const std::int64_t target = target_port(slice.get_object(), wanted);
    if (address.empty() || target == 0) continue;
    const std::string path = string_in(client, "service.path");
    return Url{.scheme = "https",
               .host = address,
               .port = static_cast<std::uint16_t>(target),
               .target = path.empty() ? "/" : path};
  }
  return fail(Error::Kind::kUnavailable,
              fmt::format("no endpoints available for service \"{}\"", name));
}

}  // namespace dynamod::apiserver
