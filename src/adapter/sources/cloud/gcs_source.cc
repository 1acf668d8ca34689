// Lists a prefix, then reads the generations that it listed.
#include "adapter/sources/cloud/gcs_source.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/sources/cloud/cloud_listings.h"
#include "adapter/sources/cloud/gzip_body.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

constexpr const char* kGcsHost = "storage.googleapis.com";
constexpr std::uint64_t kGzipSizeBytes = 4;  // A gzip member ends with its content's size.

std::string gcs_objects_path(const std::string& bucket) {
  return fmt::format("storage/v1/b/{}/o", percent_encode(bucket));
}

std::string gcs_object_path(const std::string& bucket, const std::string& key) {
  return gcs_objects_path(bucket) + "/" + percent_encode(key);
}

std::string gcs_key(const SourceFile& file) {
  return file.locator.substr(0, file.locator.rfind('#'));
}

bool is_stored_compressed(const SourceFile& file) {
  return file.ranges == SourceFile::Ranges::kNo;
}

}  // namespace

Async<OpenRange> GcsSource::open(lora::SourceUri uri, SourceFile file, ByteRange range) {
  if (!is_stored_compressed(file)) {
    CO_TRY(auto body, co_await read_stored(uri.authority, file, range));
    co_return OpenRange{std::move(body)};
  }
  CO_TRY(auto body, co_await read_stored(uri.authority, file, std::nullopt));
  co_return OpenRange{gunzip_body(std::move(body), file.name)};
}

Async<std::unique_ptr<http::Body>> GcsSource::read_stored(std::string bucket, SourceFile file,
                                                          std::optional<ByteRange> range) {
  const std::string key = gcs_key(file);
  const std::string generation = file.locator.substr(key.size() + 1);
  Query query{bucket,
              key,
              "download/" + gcs_object_path(bucket, key),
              {{"alt", "media"}, {"generation", generation}}};
  if (range) query.headers.set("Range", range_header(*range));
  // Otherwise the server ignores the range, and decompresses unless Cache-Control forbids it.
  if (is_stored_compressed(file)) query.headers.set("Accept-Encoding", "gzip");
  auto response = co_await get(std::move(query));
  if (!response && response.error().kind == Error::Kind::kNotFound) {
    const auto current = co_await describe_object(bucket, key);
    if (current && current->locator != file.locator) {
      co_return fail(Error::Kind::kConflict, file.name + " changed while it was fetched");
    }
  }
  if (!response) co_return std::unexpected(std::move(response).error());
  file.version.clear();  // it is not an ETag
  CO_CHECK(check_range(*response, file, range.value_or(ByteRange{0, file.size})));
  co_return std::move(response->body);
}

Async<ObjectPage> GcsSource::list_page(std::string bucket, std::string prefix, Depth depth,
                                       std::string next) {
  Query query{bucket,
              prefix,
              gcs_objects_path(bucket),
              {{"fields", fmt::format("items({}),prefixes,nextPageToken", kGcsObjectFields)},
               {"maxResults", "1000"},
               {"prefix", prefix}}};
  if (depth == Depth::kTop) query.parameters.emplace_back("delimiter", "/");
  if (!next.empty()) query.parameters.emplace_back("pageToken", next);
  CO_TRY(const TextAnswer answer, co_await get_text(std::move(query)));
  auto page = parse_gcs_page(answer.text);
  if (!page) co_return server_fault(std::move(page).error(), place(bucket, prefix));
  page->set_date(answer.date);
  co_return page;
}

Async<SourceFile> GcsSource::describe_object(std::string bucket, std::string key) {
  Query query{
      bucket, key, gcs_object_path(bucket, key), {{"fields", std::string(kGcsObjectFields)}}};
  CO_TRY(const TextAnswer answer, co_await get_text(std::move(query)));
  auto file = parse_gcs_object(answer.text);
  if (file && gcs_key(*file) != key) file = fail(Error::Kind::kInvalid, "another object came");
  if (!file) co_return server_fault(std::move(file).error(), place(bucket, key));
  file->listed_at = answer.date;
  co_return file;
}

// Listings omit the digests of objects with customer-managed encryption keys.
bool GcsSource::needs_details(const SourceFile& file) const {
  return is_stored_compressed(file) || file.offered.kind == OfferedDigest::Kind::kNone;
}

// A listing has only the stored size of a compressed object, so the size of its content is read
// from the gzip trailer.
Async<SourceFile> GcsSource::with_details(std::string bucket, SourceFile file) {
  if (!is_stored_compressed(file)) {
    CO_TRY(file, co_await describe_object(bucket, gcs_key(file)));
  }
  if (!is_stored_compressed(file) || file.size < kGzipSizeBytes) co_return file;
  const ByteRange end{file.size - kGzipSizeBytes, file.size};
  CO_TRY(auto body, co_await read_stored(bucket, file, end));
  const auto size = co_await http::read_all(std::move(body), kGzipSizeBytes);
  if (!size) co_return server_fault(size.error(), file.name);
  if (size->size() < kGzipSizeBytes) {
    co_return fail(Error::Kind::kMayHaveArrived, file.name + " ended early");
  }
  file.size = 0;
  for (auto byte = size->rbegin(); byte != size->rend(); ++byte) {
    file.size = (file.size << 8) | static_cast<unsigned char>(*byte);
  }
  file.offered = {};  // gzip's own CRC-32 covers the content
  co_return file;
}

Async<CloudSource::Authorized> GcsSource::authorize(Query query) {
  constexpr const char* kVariable = "STORAGE_EMULATOR_HOST";
  const std::string emulator(trimmed(env_.get(kVariable)));
  Authorized request{{.headers = std::move(query.headers)}};
  if (emulator.empty()) {
    CO_TRY(request.web.url, service_url("the endpoint", kGcsHost, "https"));
    CO_TRY(const auto token, co_await identity_.token());
    use_token(request, token, identity_.places());
  } else {
    // As in Google's clients, an emulator gets no token.
    CO_TRY(request.web.url, service_url(kVariable, emulator, "http"));
    request.identity = fmt::format("without credentials, because {} is set", kVariable);
  }
  request.web.url.target += query.path + "?" + encode_query(query.parameters);
  co_return request;
}

CloudSource::Refusal GcsSource::read_refusal(std::string_view body) const {
  return {json_error_text(body)};
}

}  // namespace dynamod::adapter
