// Prefixes and the address rule for sources over HTTP, on the simulated network.
#include "adapter/sources/source_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/sources/web.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

// Redirects to what follows "?to=", and answers everything else with 200.
class RedirectingServer final : public http::Handler {
 public:
  Async<http::Response> handle(http::Request request) override {
    const bool redirects = request.query().starts_with("to=");
    http::Response response = http::text_response(redirects ? 302 : 200, "");
    if (redirects) response.headers.set("Location", std::string(request.query().substr(3)));
    co_return response;
  }
};

class GuardedWeb : public ::testing::Test {
 protected:
  static constexpr const char* kPublic = "192.0.2.7:80";
  static constexpr const char* kMetadata = "169.254.169.254:80";
  static constexpr const char* kLoopback = "127.0.0.1:80";

  GuardedWeb() {
    for (const char* address : {kPublic, kMetadata, kLoopback, "127.0.0.1:9090", "cdn.test:80"}) {
      net_.listen(address, server_);
    }
    net_.set_name("models.test", {"192.0.2.7"});
    net_.set_name("inside.test", {"169.254.169.254"});
    net_.set_name("localhost", {"127.0.0.1"});
  }

  void guard(const SourceRestrictions& agent, const lora::SourceTerms& terms,
             lora::SourceScheme scheme = lora::SourceScheme::kHttp) {
    transport_ = SourceGuard(agent, terms).transport(scheme, net_);
  }

  // "" for a 200, else the refusal.
  std::string get(const std::string& url) {
    Web web(*transport_);
    const auto answer = loop_.await(web.send({.url = *parse_url(url)}));
    if (answer) return answer->response.status == 200 ? "" : "another status";
    EXPECT_EQ(source_reason(answer.error()), lora::EndpointReason::kSourceDenied) << url;
    return answer.error().message;
  }

  testing::SimLoop loop_;
  testing::SimNet net_{loop_};
  RedirectingServer server_;
  std::unique_ptr<http::Transport> transport_;
};

TEST(SourceGuard, BothListsMustCoverAUri) {
  const SourceGuard guard({.prefixes = {"s3://b/a", "s3://b/c"}},
                          {.allowed = {"s3://b/a", "gs://"}});
  EXPECT_TRUE(guard.check("s3://b/a/x"));
  EXPECT_THAT(guard.check("s3://b/c/x").error().message,
              StartsWith("the source policy allows only s3://b/a, gs://:"));
  EXPECT_THAT(guard.check("gs://b/x").error().message,
              StartsWith("the agent's --allow-source allows only s3://b/a, s3://b/c:"));
  EXPECT_TRUE(SourceGuard().check("file:///a/../b"));
}

TEST_F(GuardedWeb, WithoutRestrictionsEverythingIsReached) {
  guard({}, {});
  EXPECT_EQ(get("http://models.test/a?to=http://inside.test/b"), "");
  EXPECT_EQ(net_.calls(kMetadata), 1);
}

TEST_F(GuardedWeb, ARedirectMustStayUnderAnInnerPrefix) {
  guard({}, {.within = {"http://models.test/l/./sales"}});
  EXPECT_EQ(get("http://models.test/l/sales/latest?to=v1"), "");
  EXPECT_THAT(get("http://models.test/l/sales/latest?to=../legal/v1"),
              StartsWith("refused a redirect: spec.source.within allows only"));
}

TEST_F(GuardedWeb, UnderAnInnerPrefixTheHubMayNotRedirectToAnotherRepository) {
  for (const auto& [within, target, is_read] :
       {std::tuple("hf://o/./r", "/api/models/o/r/revision/v1", true),
        {"hf://o/./r/directory@v1", "/api/models/o/r/revision/v1", true},
        {"hf://o/./r", "http://cdn.test/blobs/1", true},
        {"hf://o", "/api/models/new/r/revision/main", true},
        {"hf://o/./r", "/api/models/o/r2/revision/main", false},
        {"hf://o/./r", "/api/models/o/R/revision/main", false},
        {"hf://o/./r", "/api/models/new/r/revision/main", false}}) {
    guard({}, {.within = {within}}, lora::SourceScheme::kHf);
    const std::string refusal =
        get(std::string("http://models.test/api/models/o/r/revision/main?to=") + target);
    EXPECT_EQ(refusal.empty(), is_read) << within << " " << target << ": " << refusal;
  }
}

TEST_F(GuardedWeb, EveryRedirectMustStayUnderAPrefix) {
  guard({}, {.allowed = {"http://models.test/a", "http://cdn.test/a"}});
  EXPECT_EQ(get("http://models.test/a?to=http://cdn.test/a/x"), "");
  const std::string refusal = get("http://models.test/a?to=http://cdn.test/private");
  EXPECT_THAT(refusal, StartsWith("refused a redirect: the source policy allows only"));
  EXPECT_FALSE(refusal.contains("private"));
  for (const std::string target : {"/b", "../b", "/a/%2e%2e/b", "//nowhere.test/a", "/a/x?to=/b"}) {
    EXPECT_EQ(get("http://models.test/a/x?to=" + target), refusal) << target;
  }
  EXPECT_EQ(net_.calls("cdn.test:80"), 1);
}

TEST_F(GuardedWeb, EachRestrictionTurnsOnTheAddressRule) {
  const std::vector<std::pair<SourceRestrictions, lora::SourceTerms>> cases = {
      {{.restrict_addresses = true}, {}},
      {{.prefixes = {"http://"}}, {}},
      {{}, {.allowed = {"http://"}}},
      {{}, {.secret = "s"}}};
  for (const auto& [agent, terms] : cases) {
    guard(agent, terms);
    EXPECT_EQ(get("http://models.test/a"), "");
    const std::string refusal = get("http://inside.test/a");
    EXPECT_THAT(refusal, HasSubstr("--allow-address"));
    EXPECT_FALSE(refusal.contains("169"));
    for (const std::string host : {"169.254.169.254", "169.254.0.9", "localhost", "[::1]"}) {
      EXPECT_EQ(get("http://" + host + "/a"), refusal) << host;
    }
    const std::string redirected = get("http://models.test/a?to=http://inside.test/");
    EXPECT_THAT(redirected, StartsWith("refused a redirect: sources may not reach"));
    EXPECT_FALSE(redirected.contains("inside"));
  }
  EXPECT_EQ(net_.calls(kMetadata) + net_.calls(kLoopback), 0);
}

TEST_F(GuardedWeb, AUrlReachesAPrivateAddressOnlyIfAnAdministratorNamesItsServer) {
  using enum lora::SourceScheme;
  net_.listen("10.0.0.5:80", server_);
  net_.set_name("store.test", {"10.0.0.5"});
  const SourceRestrictions cluster{.restrict_addresses = true};
  const auto allowing = [](const char* range) {
    return SourceRestrictions{.restrict_addresses = true,
                              .allowed_addresses = {*parse_address_range(range)}};
  };

  struct Case {
    const char* what;
    SourceRestrictions agent;
    lora::SourceTerms terms;
    lora::SourceScheme scheme;
    bool is_reached;
  };

  const std::vector<Case> cases = {
      {"a scheme", cluster, {.allowed = {"http://"}}, kHttp, false},
      {"no list", cluster, {}, kHttp, false},
      {"another host", cluster, {.allowed = {"http://", "http://models.test"}}, kHttp, false},
      {"another port", cluster, {.allowed = {"http://", "http://store.test:81"}}, kHttp, false},
      {"the author",
       cluster,
       {.within = {"http://store.test", "http://models.test"}},
       kHttp,
       false},
      {"a Secret", cluster, {.secret = "s", .allowed = {"http://"}}, kHttp, false},
      {"the policy", cluster, {.allowed = {"http://", "http://Store.test/a"}}, kHttp, true},
      {"the agent",
       {.prefixes = {"http://", "http://store.test"}},
       {.allowed = {"http://"}},
       kHttp,
       true},
      {"a range", allowing("10.0.0.0/24"), {.allowed = {"http://"}}, kHttp, true},
      {"one machine", allowing("127.0.0.0/8"), {}, kHttp, true},
      {"a policy there", allowing("127.0.0.0/8"), {.allowed = {"http://"}}, kHttp, false},
      {"a bucket", cluster, {.allowed = {"s3://"}}, kS3, true},
      {"a Secret's endpoint", cluster, {.secret = "s", .allowed = {"s3://"}}, kS3, true},
      {"a registry", cluster, {.allowed = {"oci://"}}, kOci, true},
      {"a mirror of the hub", cluster, {.allowed = {"hf://"}}, kHf, true}};
  for (const Case& one : cases) {
    guard(one.agent, one.terms, one.scheme);
    EXPECT_EQ(get("http://models.test/a"), "") << one.what;
    for (const char* url : {"http://store.test/a", "http://models.test/a?to=http://store.test/a"}) {
      const std::string refusal = get(url);
      EXPECT_EQ(refusal.empty(), one.is_reached) << one.what << ": " << url;
      EXPECT_EQ(refusal.contains("in the source policy"), !one.is_reached) << refusal;
    }
  }
}

TEST_F(GuardedWeb, AnAllowedNameThatIsReboundIsRefused) {
  guard({}, {.allowed = {"http://models.test"}});
  EXPECT_EQ(get("http://models.test/a"), "");
  net_.set_name("models.test", {"169.254.169.254"});
  EXPECT_THAT(get("http://models.test/a"), HasSubstr("--allow-address"));
  net_.set_name("models.test", {"169.254.169.254", "192.0.2.7"});
  EXPECT_EQ(get("http://models.test/a"), "");
  EXPECT_EQ(net_.calls(kMetadata), 0);
}

TEST_F(GuardedWeb, AllowAddressLiftsTheRuleForItsRange) {
  guard({.restrict_addresses = true, .allowed_addresses = {*parse_address_range("127.0.0.0/8")}},
        {});
  EXPECT_EQ(get("http://localhost/a"), "");
  EXPECT_NE(get("http://inside.test/a"), "");
}

TEST_F(GuardedWeb, APrefixWithALiteralAddressLiftsTheRuleForItsPort) {
  const std::vector<std::string> prefixes = {"http://", "http://127.0.0.1/a", "http://localhost"};
  guard({}, {.allowed = prefixes});
  EXPECT_EQ(get("http://127.0.0.1/a"), "");
  EXPECT_EQ(get("http://localhost/a"), "");
  EXPECT_NE(get("http://127.0.0.1/a?to=http://127.0.0.1:9090/"), "");
  guard({.prefixes = prefixes}, {});
  EXPECT_EQ(get("http://127.0.0.1/a"), "");
}

TEST_F(GuardedWeb, TermsCannotLiftTheAgentsRestriction) {
  guard({.restrict_addresses = true}, {.allowed = {"http://169.254.169.254"}});
  EXPECT_THAT(get("http://169.254.169.254/a"), HasSubstr("--allow-address"));
}

TEST_F(GuardedWeb, TheAgentsOwnEndpointIsReachedButNotItsRedirects) {
  guard({}, {.allowed = {"hf://org"}}, lora::SourceScheme::kHf);
  EXPECT_EQ(get("http://127.0.0.1/api?to=/other"), "");
  EXPECT_EQ(get("http://127.0.0.1/file?to=http://models.test/blob"), "");
  EXPECT_NE(get("http://127.0.0.1/file?to=http://inside.test/"), "");
  net_.set_name("models.test", {"169.254.169.254"});
  EXPECT_NE(get("http://models.test/blob"), "");  // the hub's source keeps the redirect's target
  EXPECT_EQ(net_.calls(kMetadata), 0);
}

TEST_F(GuardedWeb, ARegistryAndASecretsEndpointAreRestricted) {
  guard({}, {.allowed = {"oci://"}}, lora::SourceScheme::kOci);
  EXPECT_EQ(get("http://models.test/v2/?to=http://cdn.test/blob"), "");
  EXPECT_NE(get("http://localhost/v2/"), "");
  guard({}, {.secret = "s"}, lora::SourceScheme::kS3);
  EXPECT_NE(get("http://127.0.0.1/bucket"), "");
  EXPECT_EQ(net_.calls(kLoopback), 0);
}

}  // namespace
}  // namespace dynamod::adapter
