// Checks that a bundle was signed by a trusted key, or under a trusted CA. It never uses the
// system's CAs, and fetches nothing. Pure; uses OpenSSL.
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
