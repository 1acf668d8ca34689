// Checks that a bundle was signed by a trusted key, or under a trusted CA. It never uses the
// system's CAs, and fetches nothing. Pure; uses OpenSSL.
//
// The verdict differs from that of model-signing 1.1.1 in a few cases. dynamod accepts a change to
// a file that no engine reads, an intermediate CA as the trusted one, and a certificate whose
// public key is trusted. It refuses an expired certificate, as the specification requires, a
// signature that ignores a file of the digest, and one over shards or with other hashes than
// SHA-256.
#pragma once

#include "adapter/signature/bundle.h"
#include "base/system/clock.h"
#include "protocol/lora/trust_bundle.h"

namespace dynamod::adapter {

// Succeeds if one of the public keys of `trust` made the signature, or the key of a certificate
// that may sign, is valid at `now` and leads to one of the certificates of `trust`. Keys are ECDSA
// on P-256, P-384 or P-521. Error kInvalid, with a message as in bundle.h.
[[nodiscard]] Result<> verify_signer(const SignatureBundle& bundle, const lora::TrustBundle& trust,
                                     WallTime now);

}  // namespace dynamod::adapter
