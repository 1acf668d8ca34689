// Terms in loads, resolves and carried requests, and across restarts.
#include "agent/demand/demand_fixture.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::agent {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class AgentTermsTest : public DemandTest, public ::testing::WithParamInterface<Naming> {
 protected:
  AgentTermsTest() { configure(GetParam(), 2); }

  [[nodiscard]] std::string digest_at_source() {
    const auto fetched = loop.await(store->fetch(uri("a"), std::make_shared<adapter::Watch>()));
    return "sha256:" + fetched->adapter.digest;
  }

  static CarriedRequest under(CarriedRequest request, const lora::SourceTerms& terms) {
    request.terms = terms;
    request.version.digest = terms.digest;
    return request;
  }

  // The reason of the refusal, or "".
  std::string post(const CarriedRequest& request) {
    const std::string body = worker::encode_load_request({.name = request.model,
                                                          .uri = request.uri,
                                                          .uid = request.version.uid,
                                                          .revision = request.version.revision,
                                                          .terms = request.terms});
    return worker::parse_lora_answer(call("POST", "/v1/loras", body).second)->reason;
  }

  worker::AdapterReport report() { return worker::parse_lora_answer(list())->adapters.at(0); }

  // Returns the request for the new revision.
  CarriedRequest replace_weights() {
    write_adapter(folder.path() + "/a", {.rank = 4});
    revisions["a"] = loop.await(store->resolve(uri("a")))->revision;
    return model("a");
  }

  const lora::SourceTerms wrong{.digest = "sha256:" + std::string(64, '0')};
};

TEST_P(AgentTermsTest, AMismatchNeverReachesTheEngine) {
  const CarriedRequest request = under(model("a"), wrong);
  EXPECT_EQ(post(request), "DigestMismatch");
  EXPECT_EQ(acquire(request).error().reason, lora::EndpointReason::kDigestMismatch);
  EXPECT_THAT(engine.calls, IsEmpty());
  EXPECT_THAT(adapters->capabilities(), Contains("terms"));
}

TEST_P(AgentTermsTest, OtherTermsForALoadedNameAreCheckedAndLeaveTheEngineAlone) {
  const CarriedRequest plain = model("a");
  const CarriedRequest pinned = under(plain, {.digest = digest_at_source()});
  ASSERT_EQ(post(plain), "");
  engine.calls.clear();
  EXPECT_EQ(post(under(plain, wrong)), "DigestMismatch");
  EXPECT_EQ(post(under(plain, {.trust = {"no key"}})), "SignatureInvalid");
  EXPECT_EQ(post(under(plain, {.secret = "unreadable"})), "SourceDenied");
  EXPECT_EQ(report().integrity, "");
  EXPECT_EQ(ask(without_uri(plain)), "hit");
  EXPECT_EQ(ask(without_uri(under(plain, wrong))), "elsewhere");

  EXPECT_EQ(post(pinned), "");
  EXPECT_EQ(report().integrity, lora::integrity_hash(pinned.terms));
  EXPECT_EQ(ask(without_uri(pinned)), "hit");
  EXPECT_EQ(post(plain), "");
  EXPECT_EQ(report().integrity, "");
  EXPECT_THAT(engine.calls, IsEmpty());
}

TEST_P(AgentTermsTest, TheLastGoodVersionServesAfterTheSourceIsTamperedWith) {
  CarriedRequest pinned = model("a");
  pinned = under(pinned, {.digest = digest_at_source()});
  pinned.version.revision.clear();
  ASSERT_EQ(post(pinned), "");
  (void)replace_weights();
  EXPECT_EQ(post(pinned), "") << "the cache has read it for this model";
  CarriedRequest recreated = pinned;
  recreated.version.uid = "recreated";
  EXPECT_EQ(post(recreated), "") << "a model that may read any path could name the cache's copy";
  EXPECT_EQ(report().digest, pinned.terms.digest);
  EXPECT_EQ(acquire(pinned)->digest(), pinned.terms.digest);
}

TEST_P(AgentTermsTest, AnotherRevisionOfTheSameUriIsRolledOut) {
  const CarriedRequest first = model("a");
  ASSERT_EQ(post(first), "");
  const std::string before = report().digest;
  const CarriedRequest second = replace_weights();
  ASSERT_EQ(post(second), "");
  EXPECT_EQ(report().revision, second.version.revision);
  EXPECT_NE(report().digest, before);
  EXPECT_EQ(acquire(without_uri(second))->digest(), digest_at_source());
}

TEST_P(AgentTermsTest, TermsSurviveARestartOfTheAgentAndOfTheEngine) {
  CarriedRequest pinned = model("a");
  pinned = under(pinned, {.digest = digest_at_source()});
  ASSERT_EQ(post(pinned), "");
  std::filesystem::remove_all(folder.path() + "/a");
  stop();
  start();
  EXPECT_EQ(ask(without_uri(pinned)), "hit");
  engine.held.clear();
  loop.run_for(std::chrono::seconds(10));
  EXPECT_EQ(report().integrity, lora::integrity_hash(pinned.terms));
  EXPECT_EQ(acquire(without_uri(pinned))->digest(), pinned.terms.digest);
}

TEST_P(AgentTermsTest, ACopyInTheEngineIsNotSharedWithAModelThatCannotReadItsSource) {
  const CarriedRequest first = model("a");
  ASSERT_EQ(ask(first), "fetch");
  CarriedRequest second = under(first, {.secret = "unreadable"});
  second.version.uid = "another";
  EXPECT_EQ(acquire(second).error().reason, lora::EndpointReason::kSourceDenied);
  EXPECT_EQ(post(second), "SourceDenied");
  // The failure is not remembered for other terms.
  EXPECT_TRUE(acquire(under(second, {})));
}

TEST_P(AgentTermsTest, ARequestIsNeverServedByACopyWithAnotherDigest) {
  const CarriedRequest plain = model("a");
  ASSERT_EQ(ask(plain), "fetch");
  EXPECT_EQ(ask(under(plain, wrong)), "failed");
  EXPECT_EQ(ask(under(plain, {.digest = digest_at_source()})), "hit");
  EXPECT_EQ(engine.calls.size(), 1U);
}

TEST_P(AgentTermsTest, AResolveReturnsTheDigestOnlyForContentThatMeetsTheTerms) {
  (void)model("a");
  const auto resolve = [this](const lora::SourceTerms& terms) {
    const std::string body = worker::encode_resolve_request(uri("a"), terms);
    return *worker::parse_lora_answer(call("POST", "/v1/resolve", body).second);
  };
  EXPECT_EQ(resolve({}).digest, "");
  EXPECT_EQ(resolve({.digest = digest_at_source()}).digest, digest_at_source());
  EXPECT_EQ(resolve(wrong).reason, "DigestMismatch");
  for (const char* path : {"/v1/resolve", "/v1/loras"}) {
    const auto [status, body] =
        call("POST", path, R"({"lora_name":"a","source":{"uri":"s3://b/a"},"terms":{"new":1}})");
    EXPECT_EQ(status, 422);
    EXPECT_THAT(body, HasSubstr("upgrade the agent"));
  }
}

INSTANTIATE_TEST_SUITE_P(Names, AgentTermsTest,
                         ::testing::Values(Naming::kUnchanged, Naming::kVersioned));

TEST(CarriedTerms, GiveTheVersionItsDigestOrAreRefused) {
  const auto read = [](const std::string& terms) {
    return read_carried_request({{"x-dynamod-model", "a"},
                                 {"x-dynamod-uid", "u"},
                                 {"x-dynamod-source", "s"},
                                 {"x-dynamod-terms", percent_encode(terms)}});
  };
  const std::string digest = "sha256:" + std::string(64, 'a');
  const CarriedRequest request = read(R"({"secret":"s","digest":")" + digest + "\"}").value();
  EXPECT_EQ(request.terms, (lora::SourceTerms{"s", digest}));
  EXPECT_EQ(request.version.digest, digest);
  const auto unescaped = [](const std::string& terms) {
    return read_carried_request({{"x-dynamod-model", "a"},
                                 {"x-dynamod-uid", "u"},
                                 {"x-dynamod-source", "s"},
                                 {"x-dynamod-terms", terms}});
  };
  EXPECT_EQ(unescaped(R"({"digest":")" + digest + "\"}").value().version.digest, digest);
  EXPECT_EQ(unescaped(R"({"digest":")" + digest + R"(","secret":"s"})").value(), request);
  EXPECT_FALSE(unescaped(R"({"digest":"})"));
  EXPECT_FALSE(unescaped(R"({"digest":"sha256:a"})"));
  for (const char* terms : {"", "{", R"({"new":1})", R"({"trust":["pem"]})"}) {
    EXPECT_EQ(read(terms).error().kind, Error::Kind::kBadRequest) << terms;
  }
}

TEST(CarriedTerms, TheDigestOfADemandCopyIsStored) {
  const VersionsByName names{{"a", {"uid", "source", "r1", "sha256:1"}}, {"b", {"uid", "source"}}};
  EXPECT_EQ(decode_demand_names(encode_demand_names(names)), names);
}

}  // namespace
}  // namespace dynamod::agent
