// The bodies are vLLM's. Members that are not needed, such as `load_inplace`, are ignored.
#include "gateway/publishing/call.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "base/text/host_names.h"
#include "gateway/requests/errors.h"
#include "kinds/model/dynamo_model_validation.h"
#include "protocol/lora/discovery_slug.h"
#include "protocol/lora/source_prefix.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::gateway {

namespace {

constexpr auto kTrainerRoutes = std::to_array<TrainerRoute>({
    {"/v1/load_lora_adapter", "POST", Action::kLoad},
    {"/v1/unload_lora_adapter", "POST", Action::kUnload},
    {"/pause", "POST", Action::kPause},
    {"/resume", "POST", Action::kResume},
    {"/server_info", "GET", Action::kServerInfo},
    {"/version", "GET", Action::kVersion},
    {"/metrics", "GET", Action::kMetrics},
});

std::unexpected<ApiError> bad_member(std::string_view member, std::string_view problem) {
  return std::unexpected(ApiError{400, "invalid_request", fmt::format("`{}` {}.", member, problem),
                                  std::string(member)});
}

std::unexpected<ApiError> not_allowed(std::string message, std::string member = {}) {
  return std::unexpected(
      ApiError{403, "publishing_not_allowed", std::move(message), std::move(member)});
}

bool has_any_header(const http::Headers& headers, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(names,
                             [&](std::string_view name) { return headers.find(name).has_value(); });
}

std::expected<std::string, ApiError> text_member(const json::object& body, std::string_view member,
                                                 std::size_t bytes_max) {
  const std::string_view text = text_in(body, member);
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7F; };
  if (!text.empty() && text.size() <= bytes_max && std::ranges::none_of(text, is_control))
    return std::string(text);
  return bad_member(
      member,
      fmt::format("must be a string of 1 to {} bytes, without control characters", bytes_max));
}

std::expected<void, ApiError> read_source(const PublishOptions& options, const json::object& body,
                                          TrainerCall& call) {
  TRY(const std::string path, text_member(body, "lora_path", kinds::kSourceUriMax));
  if (!path.starts_with('/') && !path.contains("://"))
    return bad_member("lora_path", "must be an absolute path or a URI");
  call.uri = source_uri(options.sources, path);
  call.within = allowed_prefixes(options.sources, call.tenant ? &*call.tenant->publish : nullptr);
  if (!lora::is_under_any_prefix(call.uri, call.within)) {
    return not_allowed(
        fmt::format("{} is outside the sources of this publisher: the gateway {}. Save the adapter "
                    "there, or ask its operator for another prefix.",
                    in_quotes(lora::redact_uri(call.uri)),
                    lora::allowed_prefixes_text(call.within)),
        "lora_path");
  }
  const Result<lora::SourceUri> uri = lora::parse_source_uri(call.uri);
  if (!uri) return bad_member("lora_path", uri.error().message);
  if (uri->scheme == lora::SourceScheme::kS3 && call.uri.contains('?'))
    return bad_member("lora_path", "must not have a \"?\" in a bucket");
  // No redirect or link leads to another scheme, except from http to https.
  const std::string scheme = call.uri.substr(0, std::min(call.uri.find(':'), std::size_t{4}));
  std::erase_if(call.within,
                [&](const std::string& prefix) { return !prefix.starts_with(scheme); });
  return {};
}

}  // namespace

const TrainerRoute* find_trainer_route(std::string_view path) {
  const auto* route = std::ranges::find(kTrainerRoutes, path, &TrainerRoute::path);
  return route == kTrainerRoutes.end() ? nullptr : route;
}

bool is_from_web_page(const http::Headers& headers) {
  return has_any_header(headers, {"origin", "sec-fetch-site"});
}

std::expected<void, ApiError> check_caller(const Tenant* tenant, Port port,
                                           const http::Request& request) {
  if (is_from_web_page(request.headers))
    return not_allowed("A web page cannot publish. Call the gateway from a program.");
  if (tenant != nullptr) {
    if (tenant->publish) return {};
    return not_allowed(
        "This key may not publish. Ask the operator for a tenant with a `publish` entry in the "
        "keys file.");
  }
  // A proxy on this machine connects from loopback, but its clients may be anywhere.
  const bool is_local = is_loopback_peer(request.peer) &&
                        !has_any_header(request.headers, {"forwarded", "x-forwarded-for",
                                                          "x-forwarded-proto", "x-real-ip"});
  if (is_local || port == Port::kTrainer) return {};
  return not_allowed(
      "A gateway without API keys publishes only for its own machine. Give it a --trainer-port and "
      "call that, or give it a keys file with a `publish` entry.");
}

std::expected<TrainerCall, ApiError> read_call(const PublishOptions& options, Action action,
                                               TenantPtr tenant, std::string_view body) {
  TrainerCall call{.action = action, .tenant = std::move(tenant)};
  if (action != Action::kLoad && action != Action::kUnload) return call;
  const Result<json::value> document = decode_json(body);
  if (!document || !document->is_object()) {
    return std::unexpected(ApiError{
        400, "invalid_request",
        R"(The body must be a JSON object, such as {"lora_name": "NAME", "lora_path": "/PATH"}.)"});
  }
  const json::object& members = document->get_object();
  TRY(call.name, text_member(members, "lora_name", kinds::kModelNameMax));
  if (action == Action::kUnload) return call;
  if (call.tenant && !call.tenant->publish->models.allows_base(call.name)) {
    return not_allowed(fmt::format("This key may not publish under the name {}. Use one that its "
                                   "`publish.models` in the keys file allows.",
                                   in_quotes(call.name)),
                       "lora_name");
  }
  if (value_in(members, "base_model_name") != nullptr) {
    TRY(call.base, text_member(members, "base_model_name", kinds::kBaseModelNameMax));
  }
  CHECK_OK(read_source(options, members, call));
  return call;
}

std::string published_object(std::string_view name, std::string_view scope) {
  constexpr std::size_t kReadableMax = 40;
  constexpr std::size_t kHashDigits = 12;
  std::string readable = lora::discovery_slug(name).substr(0, kReadableMax);
  std::ranges::replace(readable, '_', '-');
  readable.erase(0, readable.find_first_not_of('-'));
  if (!readable.empty() && !readable.ends_with('-')) readable += '-';
  return readable + sha256_hex(std::string(name).append(scope)).substr(0, kHashDigits);
}

}  // namespace dynamod::gateway
