// The members of each key type are those of RFC 7518, section 6.
#include "protocol/jwt/key_set.h"

#include <utility>

#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>

#include "base/document/json_fields.h"
#include "base/text/base64url.h"

namespace dynamod::jwt {

namespace {

// The upper limits bound the time of one verification.
constexpr int kModulusBitsMin = 2048;
constexpr int kModulusBitsMax = 8192;
constexpr int kExponentBitsMax = 32;

using BuilderPtr = std::unique_ptr<OSSL_PARAM_BLD, http::OpensslFree<&OSSL_PARAM_BLD_free>>;
using NumberPtr = std::unique_ptr<BIGNUM, http::OpensslFree<&BN_free>>;

std::string bytes_in(const json::object& key, std::string_view name) {
  return decode_base64url(text_in(key, name)).value_or("");
}

NumberPtr number_in(const json::object& key, std::string_view name) {
  const std::string bytes = bytes_in(key, name);
  return NumberPtr(BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()),
                             static_cast<int>(bytes.size()), nullptr));
}

// Null if OpenSSL refuses the parameters, as it does a point that is not on the curve.
http::KeyPtr build_key(const char* type, const BuilderPtr& builder) {
  const std::unique_ptr<OSSL_PARAM, http::OpensslFree<&OSSL_PARAM_free>> parameters(
      OSSL_PARAM_BLD_to_param(builder.get()));
  const std::unique_ptr<EVP_PKEY_CTX, http::OpensslFree<&EVP_PKEY_CTX_free>> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1) {
    ERR_clear_error();
    return nullptr;
  }
  return http::KeyPtr(key);
}

http::KeyPtr rsa_key(const json::object& key) {
  const NumberPtr modulus = number_in(key, "n");
  const NumberPtr exponent = number_in(key, "e");
  if (!modulus || !exponent) return nullptr;
  const int bits = BN_num_bits(modulus.get());
  const int exponent_bits = BN_num_bits(exponent.get());
  if (bits < kModulusBitsMin || bits > kModulusBitsMax) return nullptr;
  if (exponent_bits < 2 || exponent_bits > kExponentBitsMax) return nullptr;
  const BuilderPtr builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return build_key("RSA", builder);
}

http::KeyPtr curve_key(const json::object& key) {
  const std::string curve(text_in(key, "crv"));
  if (curve != "P-256" && curve != "P-384" && curve != "P-521") return nullptr;
  const std::string point = "\x04" + bytes_in(key, "x") + bytes_in(key, "y");  // uncompressed
  const BuilderPtr builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                   point.size());
  return build_key("EC", builder);
}

http::KeyPtr signing_key(const json::object& key) {
  const std::string_view use = text_in(key, "use");
  if (!use.empty() && use != "sig") return nullptr;
  const std::string_view type = text_in(key, "kty");
  if (type == "RSA") return rsa_key(key);
  return type == "EC" ? curve_key(key) : nullptr;
}

}  // namespace

Result<KeySet> read_key_set(const json::value& document) {
  if (!document.is_object()) return fail(Error::Kind::kInvalid, "the key set is not an object");
  const json::array& listed = array_in(document.get_object(), "keys");
  if (listed.size() > kKeysMax) {
    return fail(Error::Kind::kInvalid, fmt::format("the key set has over {} keys", kKeysMax));
  }
  KeySet keys;
  for (const json::value& entry : listed) {
    if (!entry.is_object()) continue;
    const std::string_view id = text_in(entry.get_object(), "kid");
    http::KeyPtr key = signing_key(entry.get_object());
    if (key && !id.empty()) keys.emplace(id, std::move(key));
  }
  if (keys.empty()) {
    return fail(Error::Kind::kInvalid,
                "the key set has no RSA key of at least 2048 bits and no ECDSA key");
  }
  return keys;
}

}  // namespace dynamod::jwt
