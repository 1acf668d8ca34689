// Everything here reads input of unauthenticated callers, in time linear in its size.
#include "protocol/jwt/token.h"

#include <openssl/ec.h>
#include <openssl/err.h>

#include "base/document/json_fields.h"
#include "base/text/base64url.h"
#include "http/openssl.h"

namespace dynamod::jwt {

namespace {

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

// A token has r and s side by side, and OpenSSL takes DER. Returns "" for a wrong length.
std::string ecdsa_der(const EVP_PKEY* key, std::string_view raw) {
  const int size = (EVP_PKEY_get_bits(key) + 7) / 8;
  if (raw.size() != 2 * static_cast<std::size_t>(size)) return "";
  const std::unique_ptr<ECDSA_SIG, http::OpensslFree<&ECDSA_SIG_free>> signature(ECDSA_SIG_new());
  ECDSA_SIG_set0(signature.get(), BN_bin2bn(bytes_of(raw), size, nullptr),
                 BN_bin2bn(bytes_of(raw) + size, size, nullptr));
  const int der_size = i2d_ECDSA_SIG(signature.get(), nullptr);
  if (der_size <= 0) return "";
  std::string der(static_cast<std::size_t>(der_size), '\0');
  auto* end = reinterpret_cast<unsigned char*>(der.data());
  i2d_ECDSA_SIG(signature.get(), &end);
  return der;
}

const EVP_MD* digest_of(std::string_view algorithm) {
  if (algorithm == "ES384") return EVP_sha384();
  return algorithm == "ES512" ? EVP_sha512() : EVP_sha256();
}

}  // namespace

std::optional<Parts> split(std::string_view token) {
  const auto first = token.find('.');
  if (first == std::string_view::npos || token.size() > kTokenSizeMax) return std::nullopt;
  const auto second = token.find('.', first + 1);
  if (second == std::string_view::npos || token.find('.', second + 1) != std::string_view::npos) {
    return std::nullopt;
  }
  return Parts{token.substr(0, first), token.substr(first + 1, second - first - 1),
               token.substr(second + 1), token.substr(0, second)};
}

Result<json::value> decode_part(std::string_view part) {
  TRY(const std::string text, decode_base64url(part));
  TRY(json::value value, decode_json(text));
  if (!value.is_object()) return fail(Error::Kind::kInvalid, "not an object");
  return value;
}

std::string_view algorithm_of(const EVP_PKEY* key) {
  if (EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA) return "RS256";
  const int bits = EVP_PKEY_get_bits(key);
  if (bits == 256) return "ES256";
  return bits == 384 ? "ES384" : "ES512";
}

bool is_signed(EVP_PKEY* key, const Parts& parts, const json::value& header) {
  const std::string_view algorithm = algorithm_of(key);
  const Result<std::string> raw = decode_base64url(parts.signature);
  if (!raw || string_at(header, "alg") != algorithm) return false;
  const std::string signature = algorithm == "RS256" ? *raw : ecdsa_der(key, *raw);
  const std::unique_ptr<EVP_MD_CTX, http::OpensslFree<&EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  const bool is_valid =
      !signature.empty() &&
      EVP_DigestVerifyInit(context.get(), nullptr, digest_of(algorithm), nullptr, key) == 1 &&
      EVP_DigestVerify(context.get(), bytes_of(signature), signature.size(),
                       bytes_of(parts.signed_text), parts.signed_text.size()) == 1;
  ERR_clear_error();  // TLS on this thread would take a leftover error for its own
  return is_valid;
}

std::optional<WallTime> time_at(const json::object& payload, std::string_view name) {
  const json::value* value = payload.if_contains(name);
  const std::int64_t* seconds = value ? value->if_int64() : nullptr;
  // A later time would overflow as nanoseconds.
  constexpr std::int64_t kSecondsMax = 9'000'000'000;
  if (!seconds || *seconds < 0 || *seconds > kSecondsMax) return std::nullopt;
  return WallTime(std::chrono::seconds(*seconds));
}

std::vector<std::string> audiences_of(const json::object& payload) {
  const json::value* value = payload.if_contains("aud");
  if (value && value->is_string()) return {std::string(value->get_string())};
  return texts_in(payload, "aud");
}

}  // namespace dynamod::jwt
