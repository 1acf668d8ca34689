// Cloud Storage and Blob Storage on a ScriptedWeb, which serves their objects' bytes and faults.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <openssl/evp.h>

#include "adapter/sources/web_fixture.h"
#include "base/document/json.h"

namespace dynamod::adapter {

// The starts of the keys of ScriptedWeb::files for gs://bucket/ and az://account/box/.
inline constexpr std::string_view kGcsMedia =
    "storage.googleapis.com/download/storage/v1/b/bucket/o/";
inline constexpr std::string_view kAzureBlobs = "account.blob.core.windows.net/box/";

inline std::string gcs_place(std::string_view key) {
  return std::string(kGcsMedia) + percent_encode(key);
}

inline std::string azure_place(std::string_view key) {
  return std::string(kAzureBlobs) + percent_encode(key, "/");
}

inline std::string md5_base64(const std::string& content) {
  std::string digest(16, '\0');
  EVP_Digest(content.data(), content.size(), reinterpret_cast<unsigned char*>(digest.data()),
             nullptr, EVP_md5(), nullptr);
  return encode_base64(digest);
}

inline std::string generation_of(const std::string& content) {
  return std::to_string(std::stoul(etag_of(content).substr(0, 12), nullptr, 16));
}

inline std::map<std::string, std::string> parameters_of(const std::string& target) {
  const auto fields = decode_query(target.substr(target.find('?') + 1));
  return {fields->begin(), fields->end()};
}

struct ScriptedPage {
  std::map<std::string, const std::string*> objects;  // contents by key
  std::string next;
};

// Pages have two objects, so that every adapter with a further file takes several.
inline ScriptedPage list_scripted(const ScriptedWeb& web, std::string_view start,
                                  const std::string& prefix, const std::string& from) {
  ScriptedPage page;
  for (const auto& [place, content] : web.files) {
    const std::string key =
        place.starts_with(start) ? *percent_decode(place.substr(start.size())) : "";
    if (!key.empty() && key.starts_with(prefix) && key >= from) page.objects[key] = &content;
  }
  while (page.objects.size() > 2) page.next = page.objects.extract(--page.objects.end()).key();
  return page;
}

// Content that starts with gzip's magic number is stored with that Content-Encoding.
inline json::object gcs_resource(const std::string& key, const std::string& content) {
  return {{"name", key},
          {"size", std::to_string(content.size())},
          {"generation", generation_of(content)},
          {"md5Hash", md5_base64(content)},
          {"contentEncoding", content.starts_with("\x1f\x8b") ? "gzip" : ""}};
}

inline std::optional<http::Response> answer_as_gcs(const ScriptedWeb& web,
                                                   const std::string& place) {
  constexpr std::string_view kObjects = "storage.googleapis.com/storage/v1/b/bucket/o";
  if (!place.starts_with("storage.googleapis.com/")) return std::nullopt;
  const std::string path = place.substr(0, place.find('?'));
  auto parameters = parameters_of(place);
  if (path == kObjects) {
    const ScriptedPage page =
        list_scripted(web, kGcsMedia, parameters["prefix"], parameters["pageToken"]);
    json::array items;
    for (const auto& [key, content] : page.objects) items.push_back(gcs_resource(key, *content));
    const json::object response{{"items", items}, {"nextPageToken", page.next}};
    return http::json_response(200, encode_json(response));
  }
  const std::string key = *percent_decode(path.substr(path.rfind('/') + 1));
  const auto file = web.files.find(gcs_place(key));
  if (file == web.files.end()) return http::text_response(404, "No such object");
  if (!path.starts_with(kGcsMedia)) {
    return http::json_response(200, encode_json(gcs_resource(key, file->second)));
  }
  if (parameters["generation"] == generation_of(file->second)) return std::nullopt;
  return http::text_response(404, "No such object");
}

inline std::optional<http::Response> answer_as_azure(const ScriptedWeb& web,
                                                     const std::string& place) {
  if (!place.starts_with("account.blob.core.windows.net/box?")) return std::nullopt;
  auto parameters = parameters_of(place);
  const ScriptedPage page =
      list_scripted(web, kAzureBlobs, parameters["prefix"], parameters["marker"]);
  std::string blobs;
  for (const auto& [key, content] : page.objects) {
    blobs += fmt::format(
        "<Blob><Name>{}</Name><Properties><Etag>{}</Etag><Content-Length>{}</Content-Length>"
        "<Content-MD5>{}</Content-MD5></Properties></Blob>",
        key, etag_of(*content), content->size(), md5_base64(*content));
  }
  return http::text_response(
      200, fmt::format("<EnumerationResults><Blobs>{}</Blobs><NextMarker>{}</NextMarker>"
                       "</EnumerationResults>",
                       blobs, page.next));
}

inline std::optional<http::Response> answer_as_clouds(const ScriptedWeb& web,
                                                      const std::string& place) {
  auto answer = answer_as_gcs(web, place);
  return answer ? std::move(answer) : answer_as_azure(web, place);
}

}  // namespace dynamod::adapter
