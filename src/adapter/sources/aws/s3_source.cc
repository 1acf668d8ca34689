// Lists the prefix, then reads ranges of the objects whose ETag it saw.
#include "adapter/sources/aws/s3_source.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/sources/aws/s3_digest.h"
#include "adapter/sources/server_text.h"
#include "base/text/hash.h"
#include "base/text/http_date.h"
#include "http/client/content_length.h"

namespace dynamod::adapter {

namespace {

constexpr std::uint64_t kUploadPartsMax = 10'000;  // S3's own limit

std::string escaped_key(std::string_view key) {
  return percent_encode(key, "/");
}

SourceFile file_of(const S3Object& object) {
  return {.name = object_name(object.key),
          .size = object.size,
          .version = object.etag,
          .locator = object.key,
          .written_at = object.written_at};
}

bool is_elsewhere(int status, const S3Refusal& refusal) {
  return status == 301 || status == 302 || status == 307 ||
         refusal.code == "AuthorizationHeaderMalformed" || refusal.code == "PermanentRedirect" ||
         refusal.code == "IllegalLocationConstraintException";
}

}  // namespace

Result<AwsEndpoint> S3Source::endpoint_of(const std::string& bucket) {
  const auto known = regions_.find(bucket);
  auto endpoint =
      bucket_endpoint(identity_.config(), bucket, known == regions_.end() ? "" : known->second);
  if (!endpoint) identity_.forget();  // the file may be corrected before the next request
  return endpoint;
}

Async<WebAnswer> S3Source::send_signed(const char* method, std::string bucket, std::string target,
                                       http::Headers headers) {
  CO_TRY(AwsEndpoint endpoint, endpoint_of(bucket));
  CO_TRY(const bool is_paying, is_requester_paying(identity_.config()));
  if (is_paying) headers.set("x-amz-request-payer", "requester");
  WebRequest request{.method = method,
                     .url = std::move(endpoint.url),
                     .secret = std::move(headers),
                     .redirects = WebRequest::Redirects::kAnswer};  // a signature is for one host
  request.url.target += target;
  CO_TRY(const auto credentials, co_await identity_.credentials());
  if (credentials) {
    signer_.sign(request.secret, {request.method, request.url}, *credentials,
                 {endpoint.signing_region}, clock_.wall());
  }
  co_return co_await web_.send(std::move(request));
}

Async<WebAnswer> S3Source::get(std::string bucket, std::string target, http::Headers headers) {
  CO_TRY(WebAnswer answer, co_await send_signed("GET", bucket, target, headers));
  const int status = answer.response.status;
  if (status < 300) co_return answer;
  const auto body = co_await http::read_all(std::move(answer.response.body), kErrorTextMax);
  const std::string text = body.value_or("");
  const S3Refusal refused = parse_s3_refusal(text);
  std::string other = answer.response.headers.get("x-amz-bucket-region");
  if (other.empty()) other = refused.region;
  // At AWS the region becomes part of a host name; other stores may call theirs anything.
  const bool has_moved = is_elsewhere(status, refused) && !other.empty() &&
                         server_text(other) == other &&
                         bucket_endpoint(identity_.config(), bucket, other).has_value();
  const bool has_expired = refused.code == "ExpiredToken";
  if (has_moved) regions_[bucket] = other;
  if (has_expired) identity_.forget();
  if (has_moved || has_expired) {
    co_return co_await send_signed("GET", std::move(bucket), std::move(target), std::move(headers));
  }
  answer.response.body = http::text_body(text);
  co_return answer;
}

// Nothing when it is refused: then the GET says why.
Async<http::Headers> S3Source::describe(std::string bucket, std::string target) {
  const std::string what = place(bucket, target);
  http::Headers headers;
  headers.set("x-amz-checksum-mode", "ENABLED");
  CO_TRY(WebAnswer answer,
         co_await send_signed("HEAD", std::move(bucket), std::move(target), std::move(headers)));
  const int status = answer.response.status;
  if (status == 200 || status == 206) co_return std::move(answer.response.headers);
  Error error = status_error(
      status, answer.response.headers,
      fmt::format("{}: the server answers {} {}", what, status, http::reason_phrase(status)));
  if (is_worth_a_try(error)) co_return std::unexpected(std::move(error));
  co_return http::Headers();
}

// The GET of a smaller file returns its digest.
bool S3Source::needs_details(const SourceFile& file) const {
  return file.size > whole_bytes_;
}

Async<SourceFile> S3Source::with_details(std::string bucket, SourceFile file) {
  const std::string target = escaped_key(file.locator);
  CO_TRY(const http::Headers headers, co_await describe(bucket, target));
  file.offered = s3_digest(headers, file.size, 0);
  const std::uint64_t parts = s3_part_count(headers);
  if (file.offered.kind == OfferedDigest::Kind::kNone && parts > 0 && parts <= kUploadPartsMax) {
    // Nearly all uploads have equal parts. For the others, exact_digest() asks for every size.
    CO_TRY(const http::Headers first, co_await describe(bucket, target + "?partNumber=1"));
    const std::uint64_t first_bytes = http::content_length(first).value_or(0);
    file.offered = s3_digest(headers, file.size, first_bytes);
    const bool reports_parts = first_bytes > 0 && first_bytes < file.size;
    if (file.offered.kind == OfferedDigest::Kind::kNone && reports_parts) {
      file.offered = s3_digest(headers, file.size, (file.size + parts - 1) / parts);
    }
  }
  if (file.offered.kind == OfferedDigest::Kind::kSha256 && file.offered.part_bytes == 0) {
    file.sha256 = to_hex(file.offered.value);
    file.offered = {};
  }
  co_return file;
}

Async<OfferedDigest> S3Source::exact_digest(lora::SourceUri uri, SourceFile file) {
  if (file.offered.part_bytes == 0) co_return file.offered;
  const std::string target = escaped_key(file.locator);
  CO_TRY(const http::Headers headers, co_await describe(uri.authority, target));
  const std::uint64_t parts = s3_part_count(headers);
  if (parts == 0 || parts > kUploadPartsMax) co_return file.offered;
  std::vector<std::uint64_t> sizes;
  std::uint64_t left = file.size;
  while (sizes.size() < parts) {
    const std::string part = fmt::format("{}?partNumber={}", target, sizes.size() + 1);
    CO_TRY(const http::Headers described, co_await describe(uri.authority, part));
    const auto size = http::content_length(described);
    if (!size || *size > left) break;
    sizes.push_back(*size);
    left -= *size;
  }
  // The server does not report every part. The guess stands if the first one supports it.
  if (sizes.size() < parts || left != 0) {
    co_return sizes.empty() ? file.offered : s3_digest(headers, file.size, sizes.front());
  }
  co_return s3_digest_of_parts(headers, std::move(sizes));
}

Task<Error> S3Source::refusal(std::string what, int status, http::Headers headers,
                              std::string body) {
  const S3Refusal refused = parse_s3_refusal(body);
  std::string why = refused.code.empty() ? fmt::format("the server answers {} {}", status,
                                                       http::reason_phrase(status))
                                         : fmt::format("{} ({})", server_text(refused.code),
                                                       server_text(refused.message));
  if (refused.code == "PathStyleRequestNotAllowed" || refused.code == "SecondLevelDomainForbidden") {
    why += ". Set AWS_VIRTUAL_HOSTED_STYLE_REQUEST=true, or addressing_style = virtual in the profile";
  }
  if (status == 401 || status == 403) {
    const auto who = co_await identity_.credentials();
    if (who && *who && !identity_.services().secret.empty()) {
      why += ". Asked with the Secret's access key";
    } else if (who && *who) {
      why += fmt::format(". Asked with the access key {} of {}", server_text((*who)->access_key),
                         (*who)->origin);
      const bool is_at_aws = identity_.config().endpoint("s3").value_or(AwsSetting()).value.empty();
      const bool is_paying = is_requester_paying(identity_.config()).value_or(false);
      if (refused.code == "AccessDenied" && is_at_aws && !is_paying) {
        why += ". A requester-pays bucket needs AWS_REQUEST_PAYER=requester";
      }
    } else {
      why += ". Asked without credentials: none are in " + identity_.places();
    }
    identity_.forget();
  }
  Error error = status_error(status, headers, fmt::format("{}: {}", what, why));
  if (refused.code == "NoSuchBucket") error.kind = Error::Kind::kNotFound;
  if (refused.code == "SlowDown") error.kind = Error::Kind::kRateLimited;
  if (refused.code == "ExpiredToken" || refused.code == "RequestTimeTooSkewed") {
    error.kind = Error::Kind::kForbidden;
  }
  co_return error;
}

Async<ObjectPage> S3Source::list_page(std::string bucket, std::string prefix, Depth depth,
                                      std::string next) {
  std::vector<std::pair<std::string, std::string>> query = {
      {"encoding-type", "url"}, {"list-type", "2"}, {"prefix", prefix}};
  if (depth == Depth::kTop) query.emplace(query.begin(), "delimiter", "/");
  if (!next.empty()) query.emplace_back("continuation-token", next);
  const std::string target = "?" + encode_query(query);
  const http::Headers none;
  CO_TRY(WebAnswer answer, co_await get(bucket, target, none));
  auto body = co_await http::read_all(std::move(answer.response.body), kTextAnswerMax);
  if (answer.response.status != 200) {
    const std::string what = place(bucket, prefix);
    Error error = co_await refusal(what, answer.response.status, answer.response.headers,
                                   std::move(body).value_or(""));
    co_return std::unexpected(std::move(error));
  }
  if (!body) co_return server_fault(std::move(body).error(), place(bucket, prefix));
  auto page = parse_s3_page(*body);
  if (!page) co_return server_fault(std::move(page).error(), answer.url.origin());
  ObjectPage listed{{}, std::move(page->folders), std::move(page->next)};
  for (const S3Object& object : page->objects) listed.objects.push_back({object.key, file_of(object)});
  listed.set_date(parse_http_date(answer.response.headers.get("Date")));
  co_return listed;
}

Async<Snapshot> S3Source::look(lora::SourceUri uri) {
  if (uri.query.contains("versionId=")) {
    co_return fail(Error::Kind::kBadRequest,
                   "source.uri names a versionId, which is not supported: copy that version to a "
                   "key of its own");
  }
  co_return co_await ObjectStoreSource::look(std::move(uri));
}

Async<SourceFile> S3Source::describe_object(std::string bucket, std::string key) {
  http::Headers first;
  first.set("Range", "bytes=0-0");
  CO_TRY(WebAnswer answer, co_await get(bucket, escaped_key(key), std::move(first)));
  if (answer.response.status >= 400) {
    const auto body = co_await http::read_all(std::move(answer.response.body), kErrorTextMax);
    Error error = co_await refusal(place(bucket, key), answer.response.status,
                                   answer.response.headers, body.value_or(""));
    co_return std::unexpected(std::move(error));
  }
  CO_TRY(SourceFile file, describe_file(answer.response));
  file.name = object_name(key);
  file.locator = std::move(key);
  co_return file;
}

Async<OpenRange> S3Source::open(lora::SourceUri uri, SourceFile file, ByteRange range) {
  const bool is_whole = range.begin == 0 && range.end == file.size && file.size <= whole_bytes_;
  http::Headers headers;
  if (is_whole) {
    headers.set("x-amz-checksum-mode", "ENABLED");
  } else {
    headers.set("Range", range_header(range));
  }
  if (!file.version.empty()) headers.set("If-Match", "\"" + file.version + "\"");
  CO_TRY(WebAnswer answer,
         co_await get(uri.authority, escaped_key(file.locator), std::move(headers)));
  const int status = answer.response.status;
  if (status >= 300 && status != 412 && status != 416) {
    const auto body = co_await http::read_all(std::move(answer.response.body), kErrorTextMax);
    Error error = co_await refusal(place(uri.authority, file.locator), status,
                                   answer.response.headers, body.value_or(""));
    co_return std::unexpected(std::move(error));
  }
  CO_CHECK(check_range(answer.response, file, range));
  OpenRange opened{std::move(answer.response.body)};
  if (is_whole) opened.offered = s3_digest(answer.response.headers, file.size, 0);
  co_return opened;
}

}  // namespace dynamod::adapter
