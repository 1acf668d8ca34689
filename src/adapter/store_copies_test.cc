// What a model gets from the cache's record, after an overwrite and during an outage.
#include "adapter/copies/copies_fixture.h"

namespace dynamod::adapter {
namespace {

class StoreCopiesTest : public ::testing::Test, protected CopiesWorld {};

TEST_F(StoreCopiesTest, APinnedDigestSurvivesAnOverwriteForItsOwnModelAndUriAlone) {
  const std::string first = outcome({.owner = "uid"});
  const std::string revision = resolve(kUri).revision;
  overwrite();
  restart_agent();
  EXPECT_EQ(outcome({.owner = "uid", .terms = {.digest = first}}), first);
  const auto resolved =
      loop.await(store->resolve_for(kUri, {.owner = "uid", .terms = {.digest = first}}));
  EXPECT_EQ(resolved.value().digest, first);
  EXPECT_EQ(resolved.value().revision, revision);
  EXPECT_EQ(outcome({revision, "uid"}), first);

  EXPECT_EQ(outcome({.owner = "other", .terms = {.digest = first}}), "DigestMismatch");
  EXPECT_EQ(outcome({.terms = {.digest = first}}), "DigestMismatch");
  EXPECT_EQ(outcome({.revision = revision, .owner = "other", .known_digest = first}),
            "SourceChanged");
  EXPECT_EQ(outcome({.owner = "uid", .terms = {.digest = first}}, "s3://bucket/b"),
            "SourceNotFound");
  EXPECT_EQ(outcome({.owner = "uid", .terms = {.digest = first, .allowed = {"s3://other/"}}}),
            "SourceDenied");
}

TEST_F(StoreCopiesTest, AHintDecidesOnlyDuringAnOutage) {
  const std::string first = outcome({.owner = "uid"});
  const std::string revision = resolve(kUri).revision;
  const Pin hinted{.owner = "uid", .known_digest = first};
  overwrite();
  const std::string second = outcome(hinted);
  EXPECT_THAT(second, ::testing::AllOf(::testing::StartsWith("sha256:"), ::testing::Ne(first)));

  status = 503;
  EXPECT_EQ(outcome(hinted), first);
  EXPECT_EQ(get(kUri, hinted).value().adapter.revision, revision);
  EXPECT_EQ(loop.await(store->resolve_for(kUri, hinted)).value().revision, revision);
  EXPECT_EQ(outcome({.owner = "uid"}), second) << "the newest";
  EXPECT_NE(loop.await(store->resolve_for(kUri, {.owner = "uid"})).value().revision, revision);
  EXPECT_EQ(outcome({.owner = "uid", .known_digest = "sha256:" + std::string(64, '0')}),
            "SourceUnavailable");
  EXPECT_EQ(outcome({.owner = "other", .known_digest = first}), "SourceUnavailable");
  for (const int refusal : {403, 404}) {
    status = refusal;
    EXPECT_THAT(outcome(hinted), ::testing::StartsWith("Source")) << refusal;
  }
  status = 200;
  EXPECT_EQ(outcome(hinted), second);
}

TEST_F(StoreCopiesTest, ARollbackDoesNotWaitLongForASourceThatHangs) {
  struct HungBody final : http::Body {
    explicit HungBody(Clock& source) : clock(source) {}

    Async<std::optional<std::string>> next() override {
      co_await clock.sleep_for(std::chrono::minutes(10));
      co_return std::nullopt;
    }

    Clock& clock;
  };

  const std::string digest = outcome({.owner = "uid"});
  web.custom = [this](const auto& /*place*/, const auto& /*request*/) {
    return std::optional(http::Response{.status = 200, .body = std::make_unique<HungBody>(loop)});
  };
  const SteadyTime began = loop.now();
  const auto asked = loop.await(store->resolve_for(
      kUri, {.terms = {.digest = digest}, .listing_limit = std::chrono::seconds(20)}));
  ASSERT_FALSE(asked);
  EXPECT_EQ(to_string(source_reason(asked.error())), "SourceUnavailable");
  EXPECT_TRUE(loop.await(store->resolve_for(kUri, {.owner = "uid", .terms = {.digest = digest}})));
  EXPECT_LE(loop.now() - began, std::chrono::seconds(21));
}

TEST_F(StoreCopiesTest, APinnedResolveWaitsForARateLimit) {
  const std::string digest = outcome({.owner = "uid"});
  const SteadyTime limited_until = loop.now() + std::chrono::seconds(45);
  web.custom = [&](const auto& place, const auto& /*request*/) {
    if (loop.now() >= limited_until) return list_bucket(web, place);
    return std::optional(http::Response{.status = 429, .headers = {{"Retry-After", "45"}}});
  };
  const auto resolved =
      loop.await(store->resolve_for(kUri, {.owner = "new", .terms = {.digest = digest}}));
  ASSERT_TRUE(resolved) << resolved.error().message;
  EXPECT_EQ(resolved->digest, digest);
  EXPECT_GE(loop.now(), limited_until);
}

TEST_F(StoreCopiesTest, WithoutTimeForAListingOnlyTheCacheAnswers) {
  Pin pin{.owner = "uid", .listing_limit = Duration::zero()};
  pin.terms.digest = outcome(pin);
  web.custom = [](const auto& /*place*/, const auto& /*request*/) {
    ADD_FAILURE() << "the source was asked";
    return std::optional<http::Response>();
  };
  EXPECT_TRUE(loop.await(store->resolve_for(kUri, pin)));
  pin.owner = "new";
  EXPECT_EQ(source_reason(loop.await(store->resolve_for(kUri, pin)).error()),
            lora::EndpointReason::kSourceUnavailable);
}

TEST_F(StoreCopiesTest, OnlyAnOutageWaivesTheCheckOfASecret) {
  Pin pin{.owner = "uid", .terms = {.secret = "team"}};
  pin.terms.digest = outcome(pin);
  restart_agent();
  status = 503;
  EXPECT_EQ(outcome(pin), pin.terms.digest);
  for (const auto& [refusal, reason] : {std::pair(403, "SourceDenied"), {404, "SourceNotFound"}}) {
    status = refusal;
    EXPECT_EQ(outcome(pin), reason);
    EXPECT_EQ(outcome({.owner = "uid", .terms = {.digest = pin.terms.digest}}), reason);
  }
  status = 200;
  overwrite();
  EXPECT_EQ(outcome(pin), pin.terms.digest);

  status = 503;
  secrets.objects.clear();
  loop.run_for(kSecretFreshFor);
  EXPECT_EQ(outcome(pin), "SourceDenied");
}

TEST_F(StoreCopiesTest, ARecordDoesNotStandInForASignatureOrAnotherAllowList) {
  serve("w.test/a");
  const std::string uri = "https://w.test/a";
  const std::string digest = outcome({.owner = "uid"}, uri);
  status = 503;
  EXPECT_EQ(outcome({.owner = "uid", .terms = {.digest = digest}}, uri), digest);
  for (const lora::SourceTerms& terms : {lora::SourceTerms{.digest = digest, .trust = {"key"}},
                                         {.digest = digest, .allowed = {"https://w.test/"}}}) {
    EXPECT_EQ(outcome({.owner = "uid", .terms = terms}, uri), "SourceUnavailable");
  }
}

TEST_F(StoreCopiesTest, AFoldersModelKeepsItsCopyWhenItsLinksAreConfined) {
  serve("w.test/l/sales/a");
  const std::string uri = "https://w.test/l/sales/a";
  const std::string digest =
      outcome({.owner = "uid", .terms = {.within = {"https://w.test/l"}}}, uri);
  status = 503;
  const lora::SourceTerms confined{.digest = digest, .within = {"https://w.test/l/./sales"}};
  EXPECT_EQ(outcome({.owner = "uid", .terms = confined}, uri), digest);
  EXPECT_EQ(outcome({.owner = "other", .terms = confined}, uri), "SourceUnavailable");
}

TEST_F(StoreCopiesTest, ACacheWithoutRecordsGetsThemFromItsPinnedRevisions) {
  const Pin pin{resolve(kUri).revision, "uid"};
  const std::string digest = outcome(pin);
  ASSERT_TRUE(remove_tree(store->cache().root() + "/reads-1"));
  status = 503;
  const Pin by_digest{.owner = "uid", .terms = {.digest = digest}};
  EXPECT_EQ(outcome(by_digest), "SourceUnavailable");
  EXPECT_EQ(outcome(pin), digest);
  EXPECT_EQ(outcome(by_digest), digest);
}

}  // namespace
}  // namespace dynamod::adapter
