// Downloads go through the adapter sources' HTTP client, which follows redirects safely.
#include "local/up/manifest_input.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/sources/web.h"
#include "base/document/manifest_text.h"
#include "base/text/hash.h"
#include "base/with_timeout.h"
#include "install/install_names.h"
#include "kube/client/curl_options.h"
#include "local/manifests/manifest_sources.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

constexpr Duration kManifestDownloadLimit = std::chrono::minutes(2);

// As in kubectl, "user:password@" becomes basic authentication.
Result<adapter::WebRequest> manifest_request(std::string url) {
  adapter::WebRequest request;
  url.resize(std::min(url.find('#'), url.size()));
  const std::size_t host = url.find("//") + 2;
  const std::size_t at = url.rfind('@', url.find_first_of("/?", host));
  if (at != std::string::npos) {
    const auto login = percent_decode(url.substr(host, at - host));
    if (!login) return fail(Error::Kind::kInvalid, "write a % in the user or password as %25");
    request.secret.set("Authorization",
                       "Basic " + encode_base64(login->contains(':') ? *login : *login + ":"));
    url.erase(host, at + 1 - host);
  }
  TRY(request.url, parse_url(url));
  return request;
}

Async<> fetch_manifest(http::Transport* transport, adapter::WebRequest request, std::string* text) {
  adapter::Web web(*transport);
  CO_TRY(adapter::WebAnswer answer, co_await web.send(std::move(request)));
  if (answer.response.status != 200) {
    co_return fail(
        Error::Kind::kUnavailable,
        fmt::format("the server answered {} {}: check the URL, or download the file first",
                    answer.response.status, http::reason_phrase(answer.response.status)));
  }
  CO_TRY(*text, co_await http::read_all(std::move(answer.response.body), kManifestBytesMax));
  co_return Result<>();
}

Result<std::string> download_manifest(const std::string& url) {
  TRY(adapter::WebRequest request, manifest_request(url));
  ProcessDoors doors(LogLevel::kWarning);
  const auto transport = http::make_curl_transport(doors.executor, *doors.clock,
                                                   client::curl_options({.server = request.url}));
  std::string text;
  CHECK_OK(run_until_signal(
      doors, with_timeout(*doors.clock, kManifestDownloadLimit, "download",
                          fetch_manifest(transport.get(), std::move(request), &text))));
  return text;
}

}  // namespace

Result<local::Manifests> load_manifests(const UpOptions& options, std::string command) {
  const auto files = make_real_files();
  const local::ManifestReaders readers{*files,
                                       [] { return read_standard_input(kManifestBytesMax); },
                                       download_manifest, std::move(command)};
  TRY(local::Manifests manifests,
      local::read_manifests(
          readers, options.manifests,
          options.recursive ? local::Subdirectories::kRead : local::Subdirectories::kSkip));
  local::order_manifests(manifests, kDefaultNamespace);
  return manifests;
}

}  // namespace dynamod::cli
