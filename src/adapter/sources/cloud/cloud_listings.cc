// Reads objects.list, objects.get and List Blobs.
#include "adapter/sources/cloud/cloud_listings.h"

#include <charconv>
#include <optional>
#include <utility>

#include <pugixml.hpp>

#include "adapter/sources/web.h"
#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "base/text/http_date.h"
#include "base/text/timestamp.h"

namespace dynamod::adapter {

namespace {

std::optional<std::uint64_t> listed_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

Result<json::object> decode_gcs_response(std::string_view text) {
  auto document = decode_json(text, {.size_bytes_max = kTextAnswerMax});
  if (!document || !document->is_object()) {
    return fail(Error::Kind::kInvalid, "the response is not one of Cloud Storage");
  }
  return std::move(document->get_object());
}

Result<StoredObject> read_gcs_object(const json::object& object) {
  using enum OfferedDigest::Kind;
  const std::string key(text_in(object, "name"));
  const std::string generation(text_in(object, "generation"));
  const auto size = listed_number(text_in(object, "size"));
  if (!size || !listed_number(generation)) {
    return fail(Error::Kind::kInvalid, "the response has an object without a size or generation");
  }
  const OfferedDigest md5 = decode_digest(kMd5, text_in(object, "md5Hash"));
  const OfferedDigest crc = decode_digest(kCrc32c, text_in(object, "crc32c"));
  const bool is_gzip = lower(text_in(object, "contentEncoding")) == "gzip";
  const Result<WallTime> written_at = parse_time(text_in(object, "timeCreated"));
  return StoredObject{key,
                      {.name = object_name(key),
                       .size = *size,
                       .version = md5.kind == kNone ? generation : to_hex(md5.value),
                       .offered = crc.kind == kNone ? md5 : crc,  // the cheaper one
                       .locator = key + "#" + generation,
                       .ranges = is_gzip ? SourceFile::Ranges::kNo : SourceFile::Ranges::kYes,
                       .written_at = written_at ? std::optional(*written_at) : std::nullopt}};
}

// Azure percent-encodes the names that XML cannot hold.
Result<std::string> read_blob_key(const pugi::xml_node& entry, const std::string& container) {
  const pugi::xml_node name = entry.child("Name");
  if (!name.attribute("Encoded").as_bool()) return container + "/" + name.child_value();
  TRY(const std::string decoded, percent_decode(name.child_value()));
  return container + "/" + decoded;
}

bool is_directory_blob(const pugi::xml_node& blob) {
  return std::string_view(blob.child("Properties").child_value("ResourceType")) == "directory" ||
         lower(blob.child("Metadata").child_value("hdi_isfolder")) == "true";
}

Result<StoredObject> read_blob(const pugi::xml_node& blob, const std::string& container) {
  const pugi::xml_node properties = blob.child("Properties");
  TRY(const std::string key, read_blob_key(blob, container));
  const auto size = listed_number(properties.child_value("Content-Length"));
  std::string etag = properties.child_value("Etag");
  std::erase(etag, '"');
  if (!size || etag.empty()) {
    return fail(Error::Kind::kInvalid, "the response has a blob without a size or ETag");
  }
  const std::string_view md5 = properties.child_value("Content-MD5");
  return StoredObject{key,
                      {.name = object_name(key),
                       .size = *size,
                       .version = std::move(etag),
                       .offered = decode_digest(OfferedDigest::Kind::kMd5, md5),
                       .locator = key,
                       .written_at = parse_http_date(properties.child_value("Last-Modified"))}};
}

}  // namespace

Result<SourceFile> parse_gcs_object(std::string_view text) {
  TRY(const json::object response, decode_gcs_response(text));
  TRY(StoredObject object, read_gcs_object(response));
  return std::move(object.file);
}

Result<ObjectPage> parse_gcs_page(std::string_view text) {
  TRY(const json::object response, decode_gcs_response(text));
  ObjectPage page{
      {}, texts_in(response, "prefixes"), std::string(text_in(response, "nextPageToken"))};
  for (const json::value& item : array_in(response, "items")) {
    if (!item.is_object()) continue;
    TRY(page.objects.emplace_back(), read_gcs_object(item.get_object()));
  }
  return page;
}

Result<ObjectPage> parse_azure_page(std::string_view text, const std::string& container) {
  pugi::xml_document document;
  const auto parsed = document.load_buffer(text.data(), text.size());
  const pugi::xml_node results = document.child("EnumerationResults");
  if (!parsed || !results) {
    return fail(Error::Kind::kInvalid, "the response is not one of Blob Storage");
  }
  ObjectPage page{{}, {}, results.child_value("NextMarker")};
  for (const pugi::xml_node& blob : results.child("Blobs").children("Blob")) {
    if (is_directory_blob(blob)) continue;
    TRY(page.objects.emplace_back(), read_blob(blob, container));
  }
  for (const pugi::xml_node& prefix : results.child("Blobs").children("BlobPrefix")) {
    TRY(page.directories.emplace_back(), read_blob_key(prefix, container));
  }
  return page;
}

OfferedDigest decode_digest(OfferedDigest::Kind kind, std::string_view base64) {
  std::string value = decode_base64(base64).value_or("");
  if (value.size() != digest_bytes(kind)) return {};
  return {.kind = kind, .value = std::move(value)};
}

}  // namespace dynamod::adapter
