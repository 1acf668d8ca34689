// Lists a prefix, then reads ranges of the blobs whose ETags it listed.
#include "adapter/sources/cloud/azure_source.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/sources/aws/s3_xml.h"
#include "adapter/sources/cloud/azure_account.h"
#include "adapter/sources/cloud/cloud_listings.h"
#include "adapter/sources/server_text.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

// Listings have ResourceType since 2020-10-02, and encoded names since 2021-02-12.
constexpr const char* kAzureApiVersion = "2021-12-02";

// vLLM writes az://CONTAINER/path, and takes the account from this variable.
Error with_account_hint(Error error, const Env& env, const std::string& account,
                        const std::string& path) {
  const std::string named = azure_setting(env, "AZURE_STORAGE_ACCOUNT_NAME");
  if (named.empty() || lower(named) == account) return error;
  error.message +=
      fmt::format("; if {} is a container of AZURE_STORAGE_ACCOUNT_NAME, write az://{}/{}/{}",
                  account, server_text(named), account, path);
  return error;
}

}  // namespace

Async<OpenRange> AzureSource::open(lora::SourceUri uri, SourceFile file, ByteRange range) {
  Query query{uri.authority, file.locator, percent_encode(file.locator, "/")};
  query.headers.set("Range", range_header(range));
  if (!file.version.empty()) query.headers.set("If-Match", "\"" + file.version + "\"");
  CO_TRY(http::Response response, co_await get(std::move(query)));
  CO_CHECK(check_range(response, file, range));
  co_return OpenRange{std::move(response.body)};
}

Async<ObjectPage> AzureSource::list_page(std::string account, std::string prefix, Depth depth,
                                         std::string next) {
  const auto slash = prefix.find('/');
  const std::string container = prefix.substr(0, slash);
  Query query{account,
              prefix,
              percent_encode(container),
              {{"restype", "container"},
               {"comp", "list"},
               {"include", "metadata"},
               {"maxresults", "1000"}}};
  if (slash + 1 < prefix.size()) query.parameters.emplace_back("prefix", prefix.substr(slash + 1));
  if (depth == Depth::kTop) query.parameters.emplace_back("delimiter", "/");
  if (!next.empty()) query.parameters.emplace_back("marker", next);
  const Result<TextAnswer> answer = co_await get_text(std::move(query));
  if (!answer) {
    co_return std::unexpected(
        with_account_hint(answer.error(), services_.credentials.env, account, prefix));
  }
  auto page = parse_azure_page(answer->text, container);
  if (!page) co_return server_fault(std::move(page).error(), place(account, prefix));
  page->set_date(answer->date);
  co_return page;
}

// A GET of the first byte, because the refusal of a HEAD has no explanation.
Async<SourceFile> AzureSource::describe_object(std::string account, std::string key) {
  Query query{account, key, percent_encode(key, "/"), {}, {{"Range", "bytes=0-0"}}};
  CO_TRY(const http::Response response, co_await get(std::move(query)));
  if (response.status == 416) {
    co_return fail(Error::Kind::kInvalid, place(account, key) + " is empty");
  }
  CO_TRY(SourceFile file, describe_file(response));
  file.name = object_name(key);
  file.locator = key;
  if (response.status == 206) {
    file.offered =
        decode_digest(OfferedDigest::Kind::kMd5, response.headers.get("x-ms-blob-content-md5"));
  }
  co_return file;
}

Async<CloudSource::Authorized> AzureSource::authorize(Query query) {
  const Credentials& credentials = services_.credentials;
  CO_TRY(const AzureAccount account, find_azure_account(credentials.env, query.bucket));
  const std::string origin =
      account.origin + (credentials.is_own() ? "" : " of Secret " + credentials.secret);
  Authorized request{{.url = account.endpoint, .secret = std::move(query.headers)}};
  request.web.url.target += query.path;
  request.web.secret.set("x-ms-version", kAzureApiVersion);
  std::string parameters = encode_query(query.parameters);
  if (!account.key.empty()) {
    sign_shared_key(request.web.secret, account, request.web.url.target, query.parameters,
                    services_.clock.wall());
    request.identity = "with the account key in " + origin;
  } else if (!account.sas.empty()) {
    parameters += (parameters.empty() ? "" : "&") + account.sas;
    request.identity = "with the SAS in " + origin;
  } else if (account.endpoint.scheme != "https") {
    request.identity = "without credentials: a token is not sent to a BlobEndpoint without TLS";
  } else {
    CO_TRY(const auto token, co_await identity_.token(kAzureStorageScope));
    use_token(request, token,
              "AZURE_STORAGE_CONNECTION_STRING, AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN for "
              "this account, " +
                  identity_.places());
  }
  if (!parameters.empty()) request.web.url.target += "?" + parameters;
  co_return request;
}

CloudSource::Refusal AzureSource::read_refusal(std::string_view body) const {
  const S3Refusal refused = parse_s3_refusal(body);  // Azure's errors have the same elements.
  if (refused.code.empty()) return {};
  // Further lines have the request's ID and time.
  const std::string sentence = refused.message.substr(0, refused.message.find('\n'));
  const std::string text = fmt::format(": {} ({})", refused.code, sentence);
  return {server_text(text), refused.code == "PublicAccessNotPermitted"};
}

}  // namespace dynamod::adapter
