// A file's first byte tells its size, its version, and whether there are ranges: HEAD is refused by
// many servers, and by every presigned URL.
#include "adapter/sources/http_source.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/download/archive.h"
#include "adapter/verify/inspect.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

std::string place(const lora::SourceUri& uri, const std::string& path) {
  return fmt::format("{}://{}{}", to_string(uri.scheme), uri.authority, path);
}

Result<WebRequest> request_of(const lora::SourceUri& uri, const std::string& path,
                              ByteRange range, const std::string& authorization) {
  WebRequest request;
  TRY(request.url, parse_url(place(uri, path)));
  if (!uri.query.empty()) request.url.target += "?" + uri.query;
  if (range.end > range.begin) request.headers.set("Range", range_header(range));
  if (!authorization.empty()) {
    request.secret.set("Authorization", authorization);
  } else if (!uri.user_info.empty()) {
    TRY(const std::string plain, percent_decode(uri.user_info));
    request.secret.set("Authorization", "Basic " + encode_base64(plain));
  }
  return request;
}

Error refusal(const lora::SourceUri& uri, const std::string& path, const http::Response& response,
              const std::string& authorization) {
  std::string message = fmt::format("{}: the server answers {} {}", place(uri, path),
                                    response.status, http::reason_phrase(response.status));
  const bool is_denied = response.status == 401 || response.status == 403;
  if (is_denied && !authorization.empty()) {
    message += ": it refuses the Secret's credentials";
  } else if (is_denied) {
    const bool named = !uri.user_info.empty() || !uri.query.empty();
    message += named ? ": it refuses the credentials in source.uri, or they have expired"
                     : ": it wants credentials: https://user:password@host/..., or a signed URL";
  }
  return status_error(response.status, response.headers, std::move(message));
}

std::string folder_path(const lora::SourceUri& uri) {
  return uri.path.ends_with('/') ? uri.path : uri.path + "/";
}

}  // namespace

Async<std::optional<SourceFile>> HttpSource::look_at(lora::SourceUri uri, std::string path) {
  CO_TRY(WebRequest request, request_of(uri, path, {0, 1}, authorization_));
  CO_TRY(const WebAnswer answer, co_await web_.send(std::move(request)));
  const int status = answer.response.status;
  if (status == 404 || status == 410) co_return std::nullopt;
  if (status != 200 && status != 206 && status != 416) {
    co_return std::unexpected(refusal(uri, path, answer.response, authorization_));
  }
  // An empty file has no first byte.
  auto file = status == 416 ? Result<SourceFile>() : describe_file(answer.response);
  if (!file) co_return std::unexpected(std::move(file).error().within(place(uri, path)));
  file->name = path.substr(path.rfind('/') + 1);
  file->locator = std::move(path);
  co_return *std::move(file);
}

Async<Snapshot> HttpSource::look(lora::SourceUri uri) {
  Snapshot snapshot;
  if (is_archive_name(uri.path)) {
    CO_TRY(auto archive, co_await look_at(uri, uri.path));
    if (!archive) {
      co_return fail(Error::Kind::kNotFound, place(uri, uri.path) + ": nothing is there");
    }
    snapshot.form = Snapshot::Form::kArchive;
    snapshot.files.push_back(*std::move(archive));
    co_return snapshot;
  }
  const std::string folder = folder_path(uri);
  std::vector<std::string> names;
  for (const std::string_view name : {kAdapterConfigFile, kWeightsFile}) {
    CO_TRY(auto file, co_await look_at(uri, folder + std::string(name)));
    if (!file) continue;
    names.push_back(file->name);
    snapshot.files.push_back(*std::move(file));
  }
  if (names.size() == 1) {
    const auto pickle = co_await look_at(uri, folder + std::string(kPickleFile));
    if (pickle && *pickle) names.emplace_back(kPickleFile);
  }
  if (names.empty()) {
    co_return fail(
        Error::Kind::kNotFound,
        fmt::format("{} has neither {} nor {}: name the directory that holds them, or an "
                    "archive (.tar.gz, .zip)",
                    place(uri, folder), kAdapterConfigFile, kWeightsFile));
  }
  CO_CHECK(check_names(place(uri, folder), snapshot.files, names));
  co_return snapshot;
}

Async<std::optional<SourceFile>> HttpSource::find_signature(lora::SourceUri uri,
                                                            std::optional<SourceFile> /*listed*/) {
  std::string path = folder_path(uri) + std::string(kSignatureName);
  co_return co_await look_at(std::move(uri), std::move(path));
}

Async<OpenRange> HttpSource::open(lora::SourceUri uri, SourceFile file, ByteRange range) {
  const bool whole = file.ranges == SourceFile::Ranges::kNo;
  const ByteRange asked = whole ? ByteRange{} : range;
  CO_TRY(WebRequest request, request_of(uri, file.locator, asked, authorization_));
  CO_TRY(WebAnswer answer, co_await web_.send(std::move(request)));
  const int status = answer.response.status;
  if (status >= 400 && status != 412 && status != 416) {
    co_return std::unexpected(refusal(uri, file.locator, answer.response, authorization_));
  }
  CO_CHECK(check_range(answer.response, file, range));
  co_return OpenRange{std::move(answer.response.body)};
}

}  // namespace dynamod::adapter
