#include "sim/versions/timed_bucket.h"

#include <chrono>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/text/http_date.h"
#include "base/text/timestamp.h"
#include "base/text/url.h"

namespace dynamod::sim {

namespace {

constexpr const char* kBucketPlace = "loras.s3.us-east-1.amazonaws.com/";
constexpr Duration kBucketLatencyMax = std::chrono::milliseconds(60);

}  // namespace

void TimedBucket::write(const std::string& key, std::string content) {
  if (content.empty()) {
    written_.erase(key);
    web_.files.erase(kBucketPlace + key);
    return;
  }
  written_[key] = environment_.loop.wall();
  web_.files[kBucketPlace + key] = std::move(content);
}

Async<http::Response> TimedBucket::send(Url peer, http::Request request,
                                        http::SendOptions options) {
  co_await environment_.loop.sleep_for(environment_.between(Duration::zero(), kBucketLatencyMax));
  if (is_down) co_return http::text_response(503, "<Error><Code>ServiceUnavailable</Code></Error>");
  if (request.target.starts_with("/?")) {
    http::Response listing =
        http::text_response(200, list(request.target.substr(2)), "application/xml");
    listing.headers.set("Date", format_http_date(environment_.loop.wall()));
    co_return listing;
  }
  co_return co_await web_.send(std::move(peer), std::move(request), std::move(options));
}

std::string TimedBucket::list(std::string_view query) const {
  std::string prefix;
  bool has_delimiter = false;
  const auto parameters = decode_query(query).value();
  for (const auto& [name, value] : parameters) {
    if (name == "prefix") prefix = value;
    if (name == "delimiter") has_delimiter = true;
  }
  std::string entries;
  std::set<std::string> directories;
  for (const auto& [key, time] : written_) {
    if (!key.starts_with(prefix)) continue;
    if (const std::size_t slash = key.find('/', prefix.size());
        has_delimiter && slash != std::string::npos) {
      directories.insert(key.substr(0, slash + 1));
      continue;
    }
    const std::string& content = web_.files.at(kBucketPlace + key);
    entries += fmt::format(
        "<Contents><Key>{}</Key><ETag>&quot;{}&quot;</ETag><Size>{}</Size>"
        "<LastModified>{}</LastModified></Contents>",
        key, adapter::etag_of(content), content.size(), format_time(time));
  }
  for (const std::string& directory : directories)
    entries += fmt::format("<CommonPrefixes><Prefix>{}</Prefix></CommonPrefixes>", directory);
  return fmt::format("<ListBucketResult><IsTruncated>false</IsTruncated>{}</ListBucketResult>",
                     entries);
}

}  // namespace dynamod::sim
