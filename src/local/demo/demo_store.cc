// ListObjectsV2, GetObject with one range, and the hub's revision and resolve routes.
#include "local/demo/demo_store.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/document/json.h"
#include "base/text/hash.h"
#include "base/text/url.h"
#include "local/bundle/bundle.h"
#include "local/demo/on_demand.h"

namespace dynamod::local {

namespace {

// Key prefix, and the bundled adapter below it.
constexpr std::pair<std::string_view, std::string_view> kAdapters[] = {
    {"loras/my-lora", "pirate"}, {"loras/my-lora-v2", "robot"},
    {"loras/robot", "robot"},    {"loras/customer-support/v1", "pirate"},
    {"my-lora", "pirate"},       {"support-lora", "pirate"},
    {"code-lora", "robot"},      {"qwen-multilingual-lora", "pirate"}};

// Clients insist on a time; the ETag is what tells them about a change.
constexpr const char* kModifiedIso = "2026-01-01T00:00:00.000Z";
constexpr const char* kModifiedHttp = "Thu, 01 Jan 2026 00:00:00 GMT";
constexpr std::size_t kEtagDigits = 20;  // not 32, which clients would take for an MD5
constexpr std::size_t kCommitDigits = 40;

http::Response s3_error(int status, std::string_view code) {
  return http::text_response(status, fmt::format("<Error><Code>{}</Code></Error>", code),
                             "application/xml");
}

}  // namespace

DemoStore::DemoStore() {
  for (const auto& [prefix, adapter] : kAdapters) {
    for (const BundledFile& file :
         bundled_directory(fmt::format("examples/adapters/{}", adapter))) {
      objects_[fmt::format("{}/{}", prefix, file.path)] = {
          file.content, fmt::format("\"{}\"", sha256_hex(file.content).substr(0, kEtagDigits))};
    }
  }
  // Copying the entries saves hashing the same files a thousand times.
  for (int number = 1; number <= kOnDemandAdapters; ++number) {
    const auto* original = std::ranges::find(kAdapters, on_demand_weights(number),
                                             [](const auto& entry) { return entry.second; });
    for (const char* file : {"adapter_config.json", "adapter_model.safetensors"}) {
      objects_[fmt::format("{}/{}", on_demand_prefix(number), file)] =
          objects_.at(fmt::format("{}/{}", original->first, file));
    }
  }
}

Async<http::Response> DemoStore::handle(http::Request request) {
  static const RE2 kRevision("/api/models/[^/]+/([^/]+)/revision/.+");
  static const RE2 kResolve("/[^/]+/([^/]+)/resolve/[^/]+/(.+)");
  static const RE2 kObject("/[^/]+/(.+)");
  if (request.method != "GET" && request.method != "HEAD")
    co_return s3_error(405, "MethodNotAllowed");
  const auto path = percent_decode(request.path());
  if (!path) co_return s3_error(400, "InvalidURI");
  const std::string range = request.headers.get("Range");
  std::string repository;
  std::string key;
  if (RE2::FullMatch(*path, kRevision, &repository)) co_return list_repository(repository);
  if (RE2::FullMatch(*path, kResolve, &repository, &key))
    co_return get(repository + "/" + key, range);
  if (RE2::FullMatch(*path, kObject, &key)) co_return get(key, range);
  co_return list_bucket(request.query());
}

http::Response DemoStore::list_bucket(std::string_view query) const {
  const auto parameters = decode_query(query);
  if (!parameters) return s3_error(400, "InvalidArgument");
  std::string prefix;
  for (const auto& [name, value] : *parameters) {
    if (name == "prefix") prefix = value;
  }
  std::string xml = "<ListBucketResult><IsTruncated>false</IsTruncated>";
  for (auto entry = objects_.lower_bound(prefix); entry != objects_.end(); ++entry) {
    const auto& [key, object] = *entry;
    if (!key.starts_with(prefix)) break;
    xml += fmt::format(
        "<Contents><Key>{}</Key><ETag>{}</ETag><Size>{}</Size>"
        "<LastModified>{}</LastModified></Contents>",
        key, object.etag, object.content.size(), kModifiedIso);
  }
  return http::text_response(200, xml + "</ListBucketResult>", "application/xml");
}

http::Response DemoStore::list_repository(const std::string& repository) const {
  json::array files;
  std::string etags;
  for (const auto& [key, object] : objects_) {
    if (!key.starts_with(repository + "/")) continue;
    files.push_back(json::object{{"rfilename", key.substr(repository.size() + 1)},
                                 {"size", object.content.size()}});
    etags += object.etag;
  }
  if (files.empty()) return {.status = 404, .headers = {{"X-Error-Code", "RepoNotFound"}}};
  const json::object revision{{"sha", sha256_hex(etags).substr(0, kCommitDigits)},
                              {"siblings", std::move(files)}};
  return http::json_response(200, encode_json(revision));
}

http::Response DemoStore::get(const std::string& key, const std::string& range) const {
  static const RE2 kRange(R"(bytes=(\d+)-(\d*))");
  const auto found = objects_.find(key);
  if (found == objects_.end()) return s3_error(404, "NoSuchKey");
  std::string_view content = found->second.content;
  http::Response response{
      .headers = {{"ETag", found->second.etag}, {"Last-Modified", kModifiedHttp}}};
  // A server may ignore a range that it does not understand.
  std::size_t first = 0;
  std::string last_text;
  if (RE2::FullMatch(range, kRange, &first, &last_text)) {
    std::size_t last = SIZE_MAX;
    std::from_chars(last_text.data(), last_text.data() + last_text.size(), last);
    last = std::min(last, content.size() - 1);
    if (first > last) return s3_error(416, "InvalidRange");
    response.status = 206;
    response.headers.add("Content-Range",
                         fmt::format("bytes {}-{}/{}", first, last, content.size()));
    content = content.substr(first, last - first + 1);
  }
  response.body = http::text_body(std::string(content));
  return response;
}

}  // namespace dynamod::local
