// A file's first byte tells its size, its version, and whether there are ranges: HEAD is refused by
// many servers, and by every presigned URL.
#include "adapter/sources/http_source.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/download/archive.h"
#include "adapter/download/archive_signs.h"
#include "adapter/verify/inspect.h"
#include "base/task_scope.h"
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

// Whether the outcome for a directory is what a download link gives. Its server refuses the paths
// below the link in some way, or ignores them and answers each with the archive.
bool may_be_link(const Result<Snapshot>& directory) {
  if (directory) {
    const std::uint64_t config_bytes = directory->files.front().size;
    return config_bytes == directory->files.back().size || config_bytes > kConfigSizeMax;
  }
  using enum Error::Kind;
  const Error::Kind kind = directory.error().kind;
  return kind == kNotFound || kind == kUnauthorized || kind == kForbidden || kind == kBadRequest ||
         (kind == kUnavailable && !directory.error().retry_after);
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

// A directory is tried first, so that it costs no further request and cannot fail through one.
Async<Snapshot> HttpSource::look(lora::SourceUri uri) {
  if (is_archive_name(uri.path)) {
    CO_TRY(auto archive, co_await look_at(uri, uri.path));
    if (!archive) {
      co_return fail(Error::Kind::kNotFound, place(uri, uri.path) + ": nothing is there");
    }
    co_return Snapshot{.form = Snapshot::Form::kArchive, .files = {*std::move(archive)}};
  }
  Result<Snapshot> directory = co_await look_in_directory(uri);
  if (!may_be_link(directory)) co_return directory;
  const Result<std::optional<SourceFile>> link = co_await look_at_link(uri);
  if (link && *link) co_return Snapshot{.form = Snapshot::Form::kArchive, .files = {**link}};
  if (link || directory || is_worth_a_try(directory.error())) co_return directory;
  // Servers often forbid or redirect a directory's own path, which says nothing about its files.
  const bool is_links_error = !uri.query.empty() || is_worth_a_try(link.error()) ||
                              link.error().kind == Error::Kind::kUnauthorized;
  if (is_links_error) co_return std::unexpected(link.error());
  if (directory.error().kind != link.error().kind)
    directory.error().message += "; as a download link: " + link.error().message;
  co_return directory;
}

Async<std::optional<SourceFile>> HttpSource::look_at_link(lora::SourceUri uri) {
  const std::string& path = uri.path;
  CO_TRY(WebRequest request, request_of(uri, path, {0, kArchiveStartBytes}, authorization_));
  CO_TRY(WebAnswer answer, co_await web_.send(std::move(request)));
  http::Response& response = answer.response;
  if (response.status != 200 && response.status != 206) {
    Error error = refusal(uri, path, response, authorization_);
    if (error.kind == Error::Kind::kNotFound || error.kind == Error::Kind::kBadRequest)
      co_return std::nullopt;
    co_return std::unexpected(std::move(error));
  }
  // A page that is compressed in transit starts like an archive.
  const bool is_page = !response.headers.get("Content-Encoding").empty() &&
                       response.headers.get("Content-Type").starts_with("text/");
  bool is_archive = announces_archive(response.headers);
  if (!is_archive && !is_page) {
    CO_TRY(is_archive, co_await body_starts_like_archive(std::move(response.body)));
  }
  if (!is_archive) co_return std::nullopt;
  Result<SourceFile> file = describe_file(response);
  if (!file) co_return std::unexpected(std::move(file).error().within(place(uri, path)));
  file->name = kUnnamedArchive;
  file->locator = path;
  co_return *std::move(file);
}

Async<Snapshot> HttpSource::look_in_directory(lora::SourceUri uri) {
  Snapshot snapshot;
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
                    "archive (.tar.gz, .zip) or a link that answers with one",
                    place(uri, folder), kAdapterConfigFile, kWeightsFile));
  }
  CO_CHECK(check_names(place(uri, folder), snapshot.files, names));
  co_return snapshot;
}

Async<Snapshot> HttpSource::list_tree(lora::SourceUri uri, std::vector<std::string> guesses) {
  constexpr std::size_t kGuessesAtOnce = 16;
  if (is_archive_name(uri.path)) co_return refuse_packed_model(place(uri, uri.path));
  Snapshot snapshot;
  auto guess = [&](std::size_t i) { return add_if_present(uri, guesses[i], &snapshot); };
  // The first one must exist, so a refusal of it is one of the credentials.
  CO_CHECK(co_await look_at(uri, folder_path(uri) + guesses.at(0)));
  CO_CHECK(co_await for_each_index(guesses.size(), kGuessesAtOnce, std::move(guess)));
  if (!snapshot.files.empty()) co_return snapshot;
  co_return fail(Error::Kind::kNotFound, fmt::format("{} has no {}", place(uri, folder_path(uri)), guesses[0]));
}

// A bucket behind a web server answers 403 for a file that it lacks.
Async<> HttpSource::add_if_present(lora::SourceUri uri, std::string name, Snapshot* snapshot) {
  auto file = co_await look_at(uri, folder_path(uri) + name);
  if (!file && file.error().kind != Error::Kind::kForbidden)
    co_return std::unexpected(std::move(file).error());
  if (!file || !*file) co_return Result<>();
  (*file)->name = std::move(name);
  snapshot->files.push_back(**std::move(file));
  co_return Result<>();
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
