#include "adapter/sources/hub_config.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/sources/web.h"
#include "adapter/verify/adapter_config.h"
#include "adapter/verify/template_files.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

Async<std::string> download_hub_file(http::Transport* transport, Clock* clock, HubAccess access,
                                     HubRevision model, std::string name) {
  constexpr Duration kLimit = std::chrono::seconds(30);
  if (access.reach == HubAccess::Reach::kOffline) {
    co_return fail(Error::Kind::kUnavailable,
                   fmt::format("it is not cached, and {} is set: unset it for one run",
                               access.offline_variable));
  }
  Result<Url> url = parse_url(
      fmt::format("{}/{}/resolve/{}/{}", access.endpoint, model.repository, model.revision, name));
  if (!url) co_return std::unexpected(std::move(url).error().within("HF_ENDPOINT"));
  const std::string origin = url->origin();
  WebRequest request{.url = *std::move(url)};
  if (!access.token.empty()) request.secret.set("Authorization", "Bearer " + access.token);
  Web::ErrorOf error_of = [](int status, const http::Headers& headers, const std::string&) {
    return status_error(status, headers, fmt::format("HTTP {}", status));
  };
  Web web(*transport);
  Result<std::string> text = co_await with_timeout(
      *clock, kLimit, origin, web.text(std::move(request), std::move(error_of)));
  if (text) co_return text;
  co_return fail(text.error().kind,
                 fmt::format("the hub {} does not serve it: {}. {}", origin, text.error().message,
                             is_hub_refusal(text.error())
                                 ? "Check its name; a private or gated model needs HF_TOKEN"
                                 : "Check the network, or name a mirror in HF_ENDPOINT"));
}

}  // namespace

Result<std::string> read_cached_config(const Files& files, const HubAccess& access,
                                       const HubRevision& model) {
  const HubLayout layout(access.cache, model.repository);
  return files.read(layout.find_snapshot(files, model.revision) + "/config.json",
                    kBaseConfigSizeMax);
}

Async<std::string> download_config(http::Transport* transport, Clock* clock, HubAccess access,
                                   HubRevision model) {
  return download_hub_file(transport, clock, std::move(access), std::move(model), "config.json");
}

std::optional<ChatTemplate> read_cached_template(const Files& files, const HubAccess& access,
                                                 const HubRevision& model) {
  const HubLayout layout(access.cache, model.repository);
  return read_chat_template(files, layout.find_snapshot(files, model.revision));
}

Task<std::optional<ChatTemplate>> download_template(http::Transport* transport, Clock* clock,
                                                    HubAccess access, HubRevision model) {
  std::string name(kTemplateFile);
  Result<std::string> text = co_await download_hub_file(transport, clock, access, model, name);
  if (!text && is_hub_refusal(text.error())) {
    name = kTokenizerConfigFile;
    text = co_await download_hub_file(transport, clock, access, model, name);
  }
  if (!text) co_return std::nullopt;
  co_return template_in_file(name, *text);
}

bool is_hub_refusal(const Error& error) {
  using enum Error::Kind;
  return error.kind == kUnauthorized || error.kind == kForbidden || error.kind == kNotFound;
}

}  // namespace dynamod::adapter
