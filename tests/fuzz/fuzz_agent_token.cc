// What an agent with --agent-auth parses: any text as a token, as the claims of a token that the
// cluster has signed, as a key set, and as a request's path. A token without the cluster's
// signature identifies no caller.
#include <cstddef>
#include <cstdint>
#include <string>

#include "agent/auth/token_fixture.h"

namespace {

using namespace dynamod;

constexpr WallTime kNow = WallTime(std::chrono::seconds(1'767'322'800));

void try_document(const json::value& document, const jwt::TestSigner& signer,
                  const jwt::KeySet& keys) {
  if (const auto other_keys = jwt::read_key_set(document)) {
    static const std::string kToken = signer.sign(agent::claims_of("system:operator", kNow));
    DYN_ASSERT(!agent::identify(kToken, *other_keys, agent::team_accounts(), kNow));
  }
  if (!document.is_object()) return;
  const std::string token = signer.sign(document.get_object());
  if (const auto identity = agent::identify(token, keys, agent::team_accounts(), kNow)) {
    DYN_ASSERT(identity->valid_until > kNow);
    DYN_ASSERT(encode_json(document).contains("\"dynamod.dev/agent/team\""));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const jwt::TestSigner kSigner("k");
  static const jwt::KeySet kKeys = jwt::read_key_set(agent::key_set_of(kSigner)).value();
  const std::string text(reinterpret_cast<const char*>(data), size);
  DYN_ASSERT(!agent::identify(text, kKeys, agent::team_accounts(), kNow));
  if (const auto document = decode_json(text)) try_document(*document, kSigner, kKeys);
  const agent::Route route = agent::route_of({.method = "POST", .target = text});
  DYN_ASSERT(!is_permitted(route, agent::Caller::kLoopback, agent::DirectInference::kGatewayOnly));
  return 0;
}
