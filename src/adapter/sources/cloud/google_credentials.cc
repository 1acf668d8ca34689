// The file formats are those of Application Default Credentials (AIP-4112, 4113 and 4117).
#include "adapter/sources/cloud/google_credentials.h"

#include <memory>
#include <utility>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/document/json_fields.h"
#include "base/text/base64url.h"
#include "http/openssl.h"

namespace dynamod::adapter {

namespace {

constexpr const char* kGoogleTokenUrl = "https://oauth2.googleapis.com/token";
constexpr const char* kGoogleStsUrl = "https://sts.googleapis.com/v1/token";
constexpr std::int64_t kAssertionSeconds = 3600;  // the most that Google accepts
constexpr int kRsaBitsMax = 4096;                 // Google's have 2,048; larger keys block the loop

Result<std::string> required_member(const json::object& file, std::string_view name) {
  const std::string_view value = text_in(file, name);
  if (value.empty()) return fail(Error::Kind::kInvalid, fmt::format("{} is missing", name));
  return std::string(value);
}

Result<Url> url_member(const json::object& file, std::string_view name, const char* fallback) {
  const std::string_view value = text_in(file, name);
  auto url = parse_url(value.empty() ? fallback : value);
  if (!url) return fail(Error::Kind::kInvalid, fmt::format("{} is not an http or https URL", name));
  return url;
}

Result<GoogleExternalAccount> read_external_account(const json::object& file) {
  const json::object& source = object_in(file, "credential_source");
  GoogleExternalAccount account;
  account.token_file = text_in(source, "file");
  if (account.token_file.empty()) {
    return fail(Error::Kind::kInvalid,
                "credential_source must name a file: URL, executable, certificate and AWS sources "
                "are not supported");
  }
  TRY(account.audience, required_member(file, "audience"));
  TRY(account.token_type, required_member(file, "subject_token_type"));
  const json::object& format = object_in(source, "format");
  if (text_in(format, "type") == "json") {
    TRY(account.token_field, required_member(format, "subject_token_field_name"));
  }
  return account;
}

Result<GoogleCredentials> read_google_account(const json::object& file) {
  const std::string_view type = text_in(file, "type");
  if (type == "external_account") {
    TRY(GoogleExternalAccount account, read_external_account(file));
    TRY(Url url, url_member(file, "token_url", kGoogleStsUrl));
    return GoogleCredentials{std::move(account), std::move(url)};
  }
  TRY(Url url, url_member(file, "token_uri", kGoogleTokenUrl));
  if (type == "service_account") {
    GoogleServiceAccount account;
    account.key_id = text_in(file, "private_key_id");
    TRY(account.email, required_member(file, "client_email"));
    TRY(account.private_key, required_member(file, "private_key"));
    return GoogleCredentials{std::move(account), std::move(url)};
  }
  if (type == "authorized_user") {
    GoogleUser user;
    TRY(user.client_id, required_member(file, "client_id"));
    TRY(user.client_secret, required_member(file, "client_secret"));
    TRY(user.refresh_token, required_member(file, "refresh_token"));
    return GoogleCredentials{std::move(user), std::move(url)};
  }
  return fail(Error::Kind::kInvalid,
              "type must be service_account, authorized_user, external_account or "
              "impersonated_service_account");
}

Result<std::string> sign_rs256(const std::string& pem, std::string_view text) {
  const http::BioPtr bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  // Without a callback, an encrypted key would prompt on the terminal.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const http::KeyPtr key(PEM_read_bio_PrivateKey(bio.get(), nullptr, no_password, nullptr));
  const std::unique_ptr<EVP_MD_CTX, http::OpensslFree<&EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  std::string signature(kRsaBitsMax / 8, '\0');
  std::size_t size = signature.size();
  const bool is_signed =
      key && EVP_PKEY_is_a(key.get(), "RSA") == 1 && EVP_PKEY_get_bits(key.get()) <= kRsaBitsMax &&
      EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key.get()) == 1 &&
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                     reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1;
  ERR_clear_error();
  if (!is_signed) {
    return fail(Error::Kind::kInvalid,
                fmt::format("private_key must be an unencrypted RSA key of up to {} bits, as PEM",
                            kRsaBitsMax));
  }
  signature.resize(size);
  return signature;
}

}  // namespace

Result<GoogleCredentials> parse_google_credentials(std::string_view text) {
  const auto document = decode_json(text);
  if (!document || !document->is_object()) {
    return fail(Error::Kind::kInvalid, "it is not a JSON object");
  }
  const json::object& file = document->get_object();
  const bool wraps = text_in(file, "type") == "impersonated_service_account";
  TRY(GoogleCredentials credentials,
      read_google_account(wraps ? object_in(file, "source_credentials") : file));
  constexpr std::string_view kImpersonation = "service_account_impersonation_url";
  if (wraps || !text_in(file, kImpersonation).empty()) {
    TRY(credentials.impersonation_url, url_member(file, kImpersonation, ""));
  }
  return credentials;
}

Result<std::string> sign_google_assertion(const GoogleServiceAccount& account, const Url& token_url,
                                          WallTime now) {
  const std::int64_t issued =
      std::chrono::floor<std::chrono::seconds>(now.time_since_epoch()).count();
  json::object header{{"alg", "RS256"}, {"typ", "JWT"}};
  if (!account.key_id.empty()) header["kid"] = account.key_id;
  const json::object claims{{"iss", account.email},
                            {"scope", kGoogleScope},
                            {"aud", token_url.text()},
                            {"iat", issued},
                            {"exp", issued + kAssertionSeconds}};
  const std::string text =
      encode_base64url(encode_json(header)) + "." + encode_base64url(encode_json(claims));
  TRY(const std::string signature, sign_rs256(account.private_key, text));
  return text + "." + encode_base64url(signature);
}

}  // namespace dynamod::adapter
