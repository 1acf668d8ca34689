// The canonical request, the string to sign, and the key derived for one day, region and service.
#include "adapter/sources/aws/sigv4.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <ctime>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";

std::string canonical_query(std::string_view target) {
  const auto mark = target.find('?');
  if (mark == std::string_view::npos) return "";
  std::vector<std::string> pairs;
  std::string_view rest = target.substr(mark + 1);
  while (!rest.empty()) {
    const auto end = std::min(rest.find('&'), rest.size());
    std::string pair(rest.substr(0, end));
    if (!pair.contains('=')) pair += '=';
    pairs.push_back(std::move(pair));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  // By name, then by value: "=" must not take part in the order of names.
  std::ranges::sort(pairs, {}, [](const std::string& pair) {
    const auto equals = pair.find('=');
    return std::pair(pair.substr(0, equals), pair.substr(equals + 1));
  });
  return fmt::format("{}", fmt::join(pairs, "&"));
}

std::string host_header(const Url& url) {
  const std::string origin = url.origin();
  return origin.substr(origin.find("://") + 3);
}

std::string trimmed(std::string_view text) {
  const auto begin = text.find_first_not_of(' ');
  if (begin == std::string_view::npos) return "";
  return std::string(text.substr(begin, text.find_last_not_of(' ') - begin + 1));
}

}  // namespace

std::string hmac_sha256(std::string_view key, std::string_view data) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  const auto* made =
      HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
           reinterpret_cast<const unsigned char*>(data.data()), data.size(), digest.data(), &size);
  DYN_ASSERT(made != nullptr);
  return {reinterpret_cast<const char*>(digest.data()), size};
}

std::string amz_date(WallTime time) {
  const std::time_t seconds =
      std::chrono::duration_cast<std::chrono::seconds>(time.time_since_epoch()).count();
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", parts.tm_year + 1900, parts.tm_mon + 1,
                     parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec);
}

const std::string& RequestSigner::key_of(const std::string& secret_key, const std::string& day,
                                         const SigningScope& scope) {
  std::array from = {secret_key, day, scope.region, scope.service};
  if (from == derived_from_) return key_;
  derived_from_ = std::move(from);
  key_ = "AWS4" + secret_key;
  for (const std::string& part : {day, scope.region, scope.service, std::string("aws4_request")}) {
    key_ = hmac_sha256(key_, part);
  }
  return key_;
}

void RequestSigner::sign(http::Headers& headers, const RequestToSign& request,
                         const AwsCredentials& credentials, const SigningScope& scope,
                         WallTime now) {
  const std::string date = amz_date(now);
  const std::string day = date.substr(0, 8);
  const Url& url = request.url;
  static const std::string no_payload = sha256_hex("");
  const std::string payload = request.body.empty() ? no_payload : sha256_hex(request.body);
  headers.set("x-amz-content-sha256", payload);
  headers.set("x-amz-date", date);
  if (!credentials.session_token.empty()) {
    headers.set("x-amz-security-token", credentials.session_token);
  }
  std::map<std::string, std::string> signed_headers = {{"host", host_header(url)}};
  for (const auto& [name, value] : headers.fields()) {
    std::string lower = name;
    for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    signed_headers[lower] = trimmed(value);
  }
  std::string lines;
  std::string names;
  for (const auto& [name, value] : signed_headers) {
    lines += name + ":" + value + "\n";
    names += (names.empty() ? "" : ";") + name;
  }
  const std::string canonical = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method,
                                            url.target.substr(0, url.target.find('?')),
                                            canonical_query(url.target), lines, names, payload);
  const std::string place = fmt::format("{}/{}/{}/aws4_request", day, scope.region, scope.service);
  const std::string to_sign =
      fmt::format("{}\n{}\n{}\n{}", kAlgorithm, date, place, sha256_hex(canonical));
  const std::string& key = key_of(credentials.secret_key, day, scope);
  headers.set("Authorization",
              fmt::format("{} Credential={}/{},SignedHeaders={},Signature={}", kAlgorithm,
                          credentials.access_key, place, names,
                          to_hex(hmac_sha256(key, to_sign))));
}

}  // namespace dynamod::adapter
