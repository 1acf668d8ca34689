// Requests beyond the URI itself: listings for a hint, redirects, and a caller's revision.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/secrets/secrets_fixture.h"
#include "adapter/signature/signature_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::SizeIs;
using ::testing::StartsWith;

class SourceSetupTest : public ::testing::Test, public TermsWorld {
 protected:
  SourceSetupTest() {
    serve_everywhere();
    secrets.put(loop, "team", {{"bearerToken", "team-token"}});
  }

  void annotate(std::string_view prefixes) {
    restrict_secret(secrets.objects["team"], prefixes);
    loop.run_for(kSecretFreshFor);
  }

  // Files under `from` have moved to `to`, where only the Secret's token reads them.
  void redirect(const std::string& from, const std::string& to) {
    web.custom = [from, to, usual = web.custom](const std::string& place,
                                                const http::Request& request) {
      std::optional<http::Response> answer = usual(place, request);
      if (place.starts_with(from)) {
        answer = http::text_response(302, "");
        answer->headers.set("Location", "https://" + to + place.substr(place.rfind('/')));
      } else if (place.starts_with(to) && !request.headers.find("Authorization")) {
        answer = http::text_response(401, "");
      }
      return answer;
    };
  }

  const Pin with_secret{.terms = {.secret = "team"}};
};

TEST_F(SourceSetupTest, AnEmptyPrefixShowsItsParentOnlyIfThatIsAllowed) {
  const std::string uri = "s3://bucket/empty";
  EXPECT_THAT(load(uri, {}), HasSubstr("s3://bucket/ has a/"));
  EXPECT_THAT(load(uri, {.terms = {.allowed = {"s3://bucket"}}}), HasSubstr("s3://bucket/ has a/"));
  EXPECT_THAT(load(uri, with_secret), HasSubstr("s3://bucket/ has a/"));

  annotate(uri);
  for (const Pin& pin : {Pin{.terms = {.allowed = {uri}}}, with_secret}) {
    web.calls.clear();
    EXPECT_THAT(load(uri, pin), EndsWith("nothing is there"));
    // One listing, and the object itself, which may be an archive without an ending.
    EXPECT_THAT(web.calls, ::testing::ElementsAre(EndsWith("/"), EndsWith("/empty")));
  }
  restrictions.prefixes = {uri};
  restart_agent();
  EXPECT_THAT(load(uri, {}), EndsWith("nothing is there"));
}

TEST_F(SourceSetupTest, ASecretFollowsNoRedirectOutOfItsPrefixes) {
  const std::string uri = "https://w.test/team/x";
  redirect("w.test/team/", "w.test/a");
  annotate("https://w.test/team/, https://w.test/a");
  const Pin pinned{resolve(uri, with_secret.terms).revision, "uid", with_secret.terms};
  EXPECT_EQ(load(uri, pinned), "");

  annotate("https://w.test/team/");
  for (const Pin& pin : {with_secret, pinned}) {
    EXPECT_THAT(load(uri, pin), StartsWith("SourceDenied"));
    EXPECT_THAT(web.calls.back(), StartsWith("w.test/a/"));
    EXPECT_FALSE(web.headers.back().find("Authorization"));
  }
}

TEST_F(SourceSetupTest, AStoresErrorLosesTheSessionTokenThatItQuotes) {
  set_own_variables({{"AWS_SESSION_TOKEN", "a/session+token"}});
  web.custom = [](const std::string& /*place*/, const http::Request& request) {
    return http::text_response(400, "<Error><Code>InvalidToken</Code><Message>bad " +
                                        request.headers.get("x-amz-security-token") +
                                        "</Message></Error>");
  };
  EXPECT_THAT(load("s3://bucket/a", {}), HasSubstr("InvalidToken (bad ***)"));
}

TEST_F(SourceSetupTest, WithASecretTheAgentsHubMayNotRedirectToLoopback) {
  redirect("hub.test/org/a/resolve/", "localhost");
  EXPECT_THAT(load("hf://org/a", with_secret), HasSubstr("may not reach loopback"));
  EXPECT_THAT(web.calls, Not(Contains(StartsWith("localhost"))));
}

TEST_F(SourceSetupTest, ACallersRevisionCannotLeaveTheBranchThatTheAgentAllows) {
  const std::string uri = "hf://org/a@v1";
  const std::string other(40, 'f');
  restrictions.prefixes = {uri};
  restart_agent();
  EXPECT_EQ(load(uri, {kCommit, "uid"}), "");
  EXPECT_THAT(load(uri, {other, "uid"}), StartsWith("SourceChanged"));
  EXPECT_THAT(web.calls, Not(Contains(HasSubstr(other))));

  restrictions.prefixes = {"hf://org/a"};
  restart_agent();
  (void)load(uri, {other, "uid"});
  EXPECT_THAT(web.calls, Contains(EndsWith("/revision/" + other)));
}

TEST_F(SourceSetupTest, AResolveFindsLargeWeightsThatDifferFromTheirSignature) {
  for (const std::string name : {"adapter_config.json", "vocab.json"}) {
    web.files[fmt::format("{}/signed/{}", kBucket, name)] = recorded("adapter/" + name);
  }
  web.files[fmt::format("{}/signed/model.sig", kBucket)] = recorded("p256.sig");
  web.files[fmt::format("{}/signed/{}", kBucket, kWeightsFile)] = safetensors(
      {{"base_model.model.model.layers.0.self_attn.q_proj.lora_A.weight", {1000, 8}},
       {"base_model.model.model.layers.0.self_attn.q_proj.lora_B.weight", {2200, 1000}}});
  options.part_bytes = kPartBytes;
  restart_agent();
  const Resolved resolved = resolve("s3://bucket/signed", {.trust = {recorded("p256.pub")}});
  ASSERT_TRUE(breaks_integrity(resolved.problems));
  EXPECT_THAT(resolved.problems.front().message,
              AllOf(StartsWith("model.sig does not match"), HasSubstr(kWeightsFile)));
}

}  // namespace
}  // namespace dynamod::adapter
