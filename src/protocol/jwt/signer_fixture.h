// A token issuer for tests, with a new key of any algorithm that Kubernetes signs with.
#pragma once

#include <string>
#include <utility>

#include <openssl/ec.h>
#include <openssl/rsa.h>

#include "base/document/json.h"
#include "base/text/base64url.h"
#include "http/openssl.h"

namespace dynamod::jwt {

class TestSigner {
 public:
  // `algorithm` is RS256, ES256, ES384 or ES512.
  explicit TestSigner(std::string key_id, std::string algorithm = "ES256", unsigned rsa_bits = 2048)
      : key_id_(std::move(key_id)),
        algorithm_(std::move(algorithm)),
        curve_(algorithm_ == "ES512" ? "P-521" : "P-" + algorithm_.substr(2)),
        key_(is_rsa() ? EVP_RSA_gen(rsa_bits) : EVP_EC_gen(curve_.c_str())) {}

  // Its entry in a key set.
  [[nodiscard]] json::object public_key() const {
    if (is_rsa()) {
      return {{"kty", "RSA"}, {"kid", key_id_}, {"n", parameter("n")}, {"e", "AQAB"}};
    }
    return {{"kty", "EC"},
            {"kid", key_id_},
            {"crv", curve_},
            {"x", parameter("qx")},
            {"y", parameter("qy")}};
  }

  // `claimed_algorithm` replaces the true one in the header.
  [[nodiscard]] std::string sign(const json::object& claims,
                                 const std::string& claimed_algorithm = "") const {
    const json::object header{{"alg", claimed_algorithm.empty() ? algorithm_ : claimed_algorithm},
                              {"kid", key_id_}};
    const std::string text =
        encode_base64url(encode_json(header)) + "." + encode_base64url(encode_json(claims));
    return text + "." + encode_base64url(signature(text));
  }

 private:
  [[nodiscard]] bool is_rsa() const { return algorithm_ == "RS256"; }

  [[nodiscard]] std::string padded(const BIGNUM* number) const {
    const int size = (EVP_PKEY_get_bits(key_.get()) + 7) / 8;
    std::string bytes(static_cast<std::size_t>(size), '\0');
    BN_bn2binpad(number, reinterpret_cast<unsigned char*>(bytes.data()), size);
    return bytes;
  }

  [[nodiscard]] std::string parameter(const char* name) const {
    BIGNUM* number = nullptr;
    DYN_ASSERT(EVP_PKEY_get_bn_param(key_.get(), name, &number) == 1);
    const std::unique_ptr<BIGNUM, http::OpensslFree<&BN_free>> owner(number);
    return encode_base64url(padded(number));
  }

  [[nodiscard]] std::string signature(const std::string& text) const {
    const std::unique_ptr<EVP_MD_CTX, http::OpensslFree<&EVP_MD_CTX_free>> context(
        EVP_MD_CTX_new());
    const EVP_MD* digest = EVP_get_digestbyname(("SHA" + algorithm_.substr(2)).c_str());
    auto size = static_cast<std::size_t>(EVP_PKEY_get_size(key_.get()));
    std::string bytes(size, '\0');
    auto* start = reinterpret_cast<unsigned char*>(bytes.data());
    DYN_ASSERT(EVP_DigestSignInit(context.get(), nullptr, digest, nullptr, key_.get()) == 1);
    DYN_ASSERT(EVP_DigestSign(context.get(), start, &size,
                              reinterpret_cast<const unsigned char*>(text.data()),
                              text.size()) == 1);
    if (is_rsa()) return bytes;
    const unsigned char* der = start;
    const std::unique_ptr<ECDSA_SIG, http::OpensslFree<&ECDSA_SIG_free>> pair(
        d2i_ECDSA_SIG(nullptr, &der, static_cast<long>(size)));
    return padded(ECDSA_SIG_get0_r(pair.get())) + padded(ECDSA_SIG_get0_s(pair.get()));
  }

  std::string key_id_;
  std::string algorithm_;
  std::string curve_;
  http::KeyPtr key_;
};

}  // namespace dynamod::jwt
