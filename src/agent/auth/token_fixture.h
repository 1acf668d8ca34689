// The accounts and claims that the tests of this layer use.
#pragma once

#include <string>

#include "agent/auth/identity.h"
#include "protocol/jwt/signer_fixture.h"

namespace dynamod::agent {

inline TrustedAccounts team_accounts() {
  return {"team", "system/operator", {"gateway", "second-gateway"}, "team/worker"};
}

// Of a token for the agents of "team" that is valid for ten minutes. `account` is "NS:NAME".
inline json::object claims_of(const std::string& account, WallTime issued) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(issued.time_since_epoch()).count();
  return {{"sub", "system:serviceaccount:" + account},
          {"aud", json::array(1, "dynamod.dev/agent/team")},
          {"nbf", seconds},
          {"exp", seconds + 600}};
}

inline json::value key_set_of(const jwt::TestSigner& signer) {
  return json::object{{"keys", json::array(1, signer.public_key())}};
}

}  // namespace dynamod::agent
