#include "adapter/signature/signer.h"

#include <array>
#include <chrono>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

namespace dynamod::adapter {

namespace {

// 112 bits: a chain has no SHA-1 signature and no RSA key below 2048 bits.
constexpr int kChainSecurityLevel = 2;
constexpr std::string_view kSupportedKeys = "ECDSA on P-256, P-384 or P-521";

struct OpenSslFree {
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }

  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }

  void operator()(X509* certificate) const { X509_free(certificate); }

  void operator()(STACK_OF(X509) * stack) const { sk_X509_pop_free(stack, X509_free); }

  void operator()(X509_STORE_CTX* context) const { X509_STORE_CTX_free(context); }
};

template <class T>
using OpenSslPtr = std::unique_ptr<T, OpenSslFree>;

std::unexpected<Error> untrusted(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

const unsigned char* unsigned_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

// Null unless `der` is exactly one object.
template <class T>
OpenSslPtr<T> from_der(T* (*decode)(T**, const unsigned char**, long), std::string_view der) {
  const unsigned char* next = unsigned_bytes(der);
  OpenSslPtr<T> object(decode(nullptr, &next, static_cast<long>(der.size())));
  if (next != unsigned_bytes(der) + der.size()) object.reset();
  return object;
}

// The hash that model-signing uses with the key's curve; null for any other key.
const EVP_MD* hash_for_key(const EVP_PKEY* key) {
  std::array<char, 32> name{};
  if (key == nullptr || EVP_PKEY_is_a(key, "EC") != 1 ||
      EVP_PKEY_get_group_name(key, name.data(), name.size(), nullptr) != 1) {
    return nullptr;
  }
  const std::string_view curve = name.data();
  if (curve == SN_X9_62_prime256v1) return EVP_sha256();
  if (curve == SN_secp384r1) return EVP_sha384();
  return curve == SN_secp521r1 ? EVP_sha512() : nullptr;
}

bool is_signed_by(const SignatureBundle& bundle, EVP_PKEY* key) {
  const EVP_MD* hash = hash_for_key(key);
  const OpenSslPtr<EVP_MD_CTX> context(EVP_MD_CTX_new());
  const std::string message = signed_message(bundle.statement);
  return hash != nullptr && context &&
         EVP_DigestVerifyInit(context.get(), nullptr, hash, nullptr, key) == 1 &&
         EVP_DigestVerify(context.get(), unsigned_bytes(bundle.signature), bundle.signature.size(),
                          unsigned_bytes(message), message.size()) == 1;
}

Result<> verify_with_keys(const SignatureBundle& bundle, const std::vector<std::string>& keys) {
  std::size_t unusable = 0;
  for (const std::string& der : keys) {
    const auto key = from_der(d2i_PUBKEY, der);
    if (hash_for_key(key.get()) == nullptr) ++unusable;
    if (is_signed_by(bundle, key.get())) return {};
  }
  if (unusable > 0) {
    return untrusted(
        fmt::format("matches no trusted public key, and {} of those cannot be used: "
                    "keys must be {}",
                    unusable, kSupportedKeys));
  }
  return untrusted(
      "matches no trusted public key: sign with a trusted key and model-signing 1.0 or later");
}

// Null if one of them is damaged.
OpenSslPtr<STACK_OF(X509)> certificate_stack(const std::vector<std::string>& certificates) {
  OpenSslPtr<STACK_OF(X509)> stack(sk_X509_new_null());
  for (const std::string& der : certificates) {
    const auto certificate = from_der(d2i_X509, der);
    if (!stack || !certificate ||
        X509_add_cert(stack.get(), certificate.get(), X509_ADD_FLAG_UP_REF) != 1) {
      return nullptr;
    }
  }
  return stack;
}

// Applies the same rule as model-signing. OpenSSL reports every usage for an extension that is
// absent.
bool may_sign(X509* certificate) {
  const std::uint32_t extensions = X509_get_extension_flags(certificate);
  return ((extensions & EXFLAG_KUSAGE) != 0 &&
          (X509_get_key_usage(certificate) & KU_DIGITAL_SIGNATURE) != 0) ||
         ((extensions & EXFLAG_XKUSAGE) != 0 &&
          (X509_get_extended_key_usage(certificate) & XKU_CODE_SIGN) != 0);
}

Result<> verify_with_cas(const SignatureBundle& bundle, const std::vector<std::string>& cas,
                         WallTime now) {
  const auto chain = certificate_stack(bundle.certificates);
  if (!chain) return untrusted("has a damaged certificate: sign the adapter again");
  const auto anchors = certificate_stack(cas);
  if (!anchors) return untrusted("cannot be verified: a trusted CA certificate is damaged");
  X509* signer = sk_X509_value(chain.get(), 0);
  const OpenSslPtr<X509_STORE_CTX> context(X509_STORE_CTX_new());
  if (!context || X509_STORE_CTX_init(context.get(), nullptr, signer, chain.get()) != 1) {
    return untrusted("cannot be verified: OpenSSL failed");
  }
  X509_STORE_CTX_set0_trusted_stack(context.get(), anchors.get());
  X509_VERIFY_PARAM* rules = X509_STORE_CTX_get0_param(context.get());
  // An intermediate CA can be trusted without everything else below its root.
  X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);
  X509_VERIFY_PARAM_set_depth(rules, static_cast<int>(kChainLengthMax));
  X509_VERIFY_PARAM_set_auth_level(rules, kChainSecurityLevel);
  X509_VERIFY_PARAM_set_time(
      rules, std::chrono::floor<std::chrono::seconds>(now.time_since_epoch()).count());
  if (X509_verify_cert(context.get()) != 1) {
    return untrusted(
        fmt::format("has a certificate that is not trusted ({}): sign with a valid certificate "
                    "from a trusted CA",
                    X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get()))));
  }
  if (!may_sign(signer)) {
    return untrusted(
        "has a certificate that may not sign: it needs the key usage digitalSignature or the "
        "extended key usage codeSigning");
  }
  if (is_signed_by(bundle, X509_get0_pubkey(signer))) return {};
  return untrusted(fmt::format(
      "does not match its certificate: sign again with model-signing 1.0 or later and {}",
      kSupportedKeys));
}

Result<> verify_with_either(const SignatureBundle& bundle, const lora::TrustBundle& trust,
                            WallTime now) {
  Result<> by_key = verify_with_keys(bundle, trust.public_keys);
  if (by_key || trust.certificates.empty()) return by_key;
  if (!bundle.certificates.empty()) return verify_with_cas(bundle, trust.certificates, now);
  if (!trust.public_keys.empty()) return by_key;
  return untrusted(
      "has no certificate, and only CAs are trusted: sign with `model_signing sign certificate`");
}

}  // namespace

Result<> verify_signer(const SignatureBundle& bundle, const lora::TrustBundle& trust,
                       WallTime now) {
  Result<> verified = verify_with_either(bundle, trust, now);
  ERR_clear_error();  // TLS connections of this thread would take these errors for their own
  return verified;
}

}  // namespace dynamod::adapter
