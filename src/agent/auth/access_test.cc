// The pure rules: which token identifies whom, and who may use which route.
#include "agent/auth/access.h"

#include <gmock/gmock.h>

#include "agent/auth/token_fixture.h"

namespace dynamod::agent {
namespace {

// The initials of the permitted callers: Anonymous, Loopback, Operator, Gateway, Peer.
std::string permitted(const http::Request& request,
                      DirectInference direct = DirectInference::kGatewayOnly) {
  std::string initials;
  for (const auto& [caller, initial] : {std::pair{Caller::kAnonymous, 'A'},
                                        {Caller::kLoopback, 'L'},
                                        {Caller::kOperator, 'O'},
                                        {Caller::kGateway, 'G'},
                                        {Caller::kPeer, 'P'}}) {
    if (is_permitted(route_of(request), caller, direct)) initials += initial;
  }
  return initials;
}

TEST(Access, EachRouteHasItsCallersAndTheRestHasNone) {
  struct Row {
    const char* method;
    const char* target;
    const char* callers;
  };

  for (const Row& row : std::initializer_list<Row>{{"GET", "/health", "ALOGP"},
                                                   {"GET", "/live", "ALOGP"},
                                                   {"GET", "/metrics?x=1", "ALOGP"},
                                                   {"GET", "/engine/health", "ALOGP"},
                                                   {"GET", "/engine/metrics", "ALOGP"},
                                                   {"GET", "/v1/drain", "ALOGP"},
                                                   {"GET", "/v1/loras", "LO"},
                                                   {"POST", "/v1/loras", "O"},
                                                   {"POST", "/v1/loras?/health", "O"},
                                                   {"DELETE", "/v1/loras/a%2Fb", "O"},
                                                   {"POST", "/v1/resolve", "O"},
                                                   {"POST", "/v1/revocations", "O"},
                                                   {"GET", "/v1/holdings", "G"},
                                                   {"POST", "/v1/ensure", "OG"},
                                                   {"POST", "/v1/chat/completions", "G"},
                                                   {"GET", "/v1/models", "G"},
                                                   {"GET", "/v1/files", "P"},
                                                   {"GET", "/v1/files/a", "P"},
                                                   {"GET", "/v1/filesystem", ""},
                                                   {"POST", "/v1/files", ""},
                                                   {"POST", "/health", ""},
                                                   {"POST", "/health/../v1/loras", ""},
                                                   {"POST", "/v1/load_lora_adapter", ""},
                                                   {"PUT", "/v1/loras", ""},
                                                   {"GET", "/", ""}}) {
    EXPECT_EQ(permitted({.method = row.method, .target = row.target}), row.callers)
        << row.method << " " << row.target;
  }
}

TEST(Access, TheMockEngineIsOpenOnlyToRequestsThatLoadNothing) {
  http::Request request{.method = "POST", .target = "/v1/completions"};
  EXPECT_EQ(permitted(request, DirectInference::kOpen), "ALOGP");
  request.headers.set("X-Dynamod-Uid", "u");
  EXPECT_EQ(permitted(request, DirectInference::kOpen), "G");
}

TEST(Access, OnlyLoopbackAddressesAreLoopback) {
  for (const char* peer : {"127.0.0.1:1", "127.8.0.2:1", "[::1]:1", "[::ffff:127.0.0.1]:1"}) {
    EXPECT_EQ(caller_without_token(peer), Caller::kLoopback) << peer;
  }
  for (const char* peer : {"", "10.127.0.1:1", "[::1:2]:1", "[127::1]:1", "[::ffff:10.0.0.1]:1"}) {
    EXPECT_EQ(caller_without_token(peer), Caller::kAnonymous) << peer;
  }
}

TEST(Identify, ChecksSignatureTimesAudienceAndSubject) {
  constexpr std::int64_t kNow = 1'800'000'000;
  const WallTime now{std::chrono::seconds(kNow)};
  const jwt::TestSigner signer("k");
  const jwt::KeySet keys = jwt::read_key_set(key_set_of(signer)).value();
  const json::object usual = claims_of("system:operator", now);
  const auto with = [&](std::string_view claim, json::value value) {
    json::object claims = usual;
    claims[claim] = std::move(value);
    return signer.sign(claims);
  };
  const auto of = [&](const char* account) { return signer.sign(claims_of(account, now)); };
  const std::string none = signer.sign(usual, "none");

  const std::vector<std::pair<std::string, std::string_view>> rows{
      {of("system:operator"), "operator"},
      {of("team:gateway"), "gateway"},
      {of("team:second-gateway"), "gateway"},
      {of("team:operator"), "wrong_account"},
      {of("team:default"), "wrong_account"},
      {of("other:gateway"), "wrong_account"},
      {with("sub", "system/operator"), "wrong_account"},
      {with("aud", "dynamod.dev/agent/team"), "operator"},
      {with("aud", "dynamod.dev/agent/team-b"), "wrong_audience"},
      {with("aud", "https://kubernetes.default.svc"), "wrong_audience"},
      {with("aud", nullptr), "wrong_audience"},
      {with("exp", kNow - 59), "operator"},
      {with("exp", kNow - 60), "expired"},
      {with("nbf", kNow + 60), "operator"},
      {with("nbf", kNow + 61), "expired"},
      {with("exp", nullptr), "invalid_token"},
      {with("nbf", "soon"), "invalid_token"},
      {none.substr(0, none.rfind('.') + 1), "invalid_token"},
      {jwt::TestSigner("k").sign(usual), "invalid_token"},
      {jwt::TestSigner("other").sign(usual), "unknown_key"},
      {with("padding", json::string(20'000, 'x')), "invalid_token"},
      {"a.b.c", "invalid_token"}};
  for (std::size_t index = 0; index < rows.size(); ++index) {
    const auto identity = identify(rows[index].first, keys, team_accounts(), now);
    const bool is_operator = identity && identity->caller == Caller::kOperator;
    const std::string_view caller = is_operator ? "operator" : "gateway";
    EXPECT_EQ(identity ? caller : identity.error().word(), rows[index].second) << "row " << index;
  }
}

TEST(Identify, APeerHasTheAgentsOwnAccountAndThePeersAudience) {
  const WallTime now{std::chrono::seconds(1'800'000'000)};
  const jwt::TestSigner signer("k");
  const jwt::KeySet keys = jwt::read_key_set(key_set_of(signer)).value();
  const auto for_peers = [&](const char* account) {
    json::object claims = claims_of(account, now);
    claims["aud"] = "dynamod.dev/peer";
    return signer.sign(claims);
  };
  const std::string token = for_peers("team:worker");
  EXPECT_EQ(claimed_account(token), "team/worker");
  EXPECT_EQ(identify(token, keys, team_accounts(), now).value().caller, Caller::kPeer);
  EXPECT_FALSE(identify(token, keys, {"team", "system/operator", {}}, now));
  for (const std::string& other :
       {for_peers("team:default"), for_peers("other:worker"), for_peers("system:operator"),
        signer.sign(claims_of("team:worker", now))}) {
    EXPECT_EQ(identify(other, keys, team_accounts(), now).error().word(), "wrong_account");
  }
}

TEST(Identify, AccountsMustBeWellFormed) {
  EXPECT_TRUE(validate(team_accounts()));
  for (const char* account : {"", "operator", "/operator", "system/", "a/b/c", "a:b/c"}) {
    EXPECT_FALSE(validate({"team", account, {}})) << account;
  }
  EXPECT_FALSE(validate({"team", "system/operator", {"team/gateway"}}));
}

}  // namespace
}  // namespace dynamod::agent
