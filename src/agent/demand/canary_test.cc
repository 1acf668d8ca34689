// A canary beside a model's stable version: loading, promotion, rollback and abort.
#include "agent/demand/demand_fixture.h"
#include "base/text/url.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class CanaryTest : public DemandTest {
 protected:
  static CarriedRequest as_canary(CarriedRequest request) {
    request.is_canary = true;
    return request;
  }

  // As the operator loads an All or Replicas model.
  static CarriedRequest without_revision(CarriedRequest request) {
    request.version.revision.clear();
    return request;
  }

  std::string digest_for(const CarriedRequest& request) {
    const LeaseResult lease = acquire(request);
    return lease ? lease->digest() : word_of(lease);
  }

  CarriedRequest v1_ = model("a", "v1");
  CarriedRequest v2_ = model("a", "v2");
};

TEST_F(CanaryTest, EnsureLoadsItBesideTheKeptCopyAndReturnsItsDigest) {
  keep(v1_);
  const http::Headers headers{{"x-dynamod-model", "a"},
                              {"x-dynamod-uid", v2_.version.uid},
                              {"x-dynamod-source", v2_.version.source},
                              {"x-dynamod-revision", v2_.version.revision},
                              {"x-dynamod-uri", percent_encode(v2_.uri)},
                              {"x-dynamod-version", "canary"}};
  const auto response = begin_call({.method = "POST", .target = "/v1/ensure", .headers = headers});
  ASSERT_EQ((*response)->status, 200);
  const std::string digest = (*response)->headers.get(placement::kDigestHeader);
  EXPECT_EQ(string_at(listing().at("resident").at(0), "digest"), digest);
  EXPECT_EQ(digest_for(without_uri(as_canary(v2_))), digest);
  EXPECT_NE(digest_for(v1_), digest);
  EXPECT_THAT(in_engine(), ElementsAre("a", "a"));
}

TEST_F(CanaryTest, TheListHasItsLoadUntilThatEnds) {
  engine.latency = 5s;
  const Pending request = begin(as_canary(v2_));
  const json::object load = listing().at("loading").at(0).as_object();
  EXPECT_EQ(text_in(load, "uid"), "uid-a");
  EXPECT_EQ(text_in(load, "state"), "Loading");
  EXPECT_TRUE(true_in(load, "canary"));
  EXPECT_GT(integer_in(load, "bytesDone"), 0);
  loop.run_for(10s);
  EXPECT_EQ(listing().at("loading"), json::array());
}

TEST_F(CanaryTest, AnOverwrittenCopyAnswersOnlyForItsRevision) {
  const std::string old_digest = digest_for(v1_);
  write_adapter(folder.path() + "/v1", {.content = '\77'});
  CarriedRequest rewritten = v1_;
  rewritten.version.revision = "z";  // sorts after the old one
  const auto fetched = loop.await(store->fetch(v1_.uri, {}, std::make_shared<adapter::Watch>()));
  const std::string new_digest = "sha256:" + fetched->adapter.digest;
  rewritten.version.digest = rewritten.terms.digest = new_digest;
  ASSERT_NE(new_digest, old_digest);
  ASSERT_EQ(digest_for(rewritten), new_digest);
  EXPECT_EQ(digest_for(without_uri(without_revision(v1_))), new_digest);
  EXPECT_EQ(digest_for(without_uri(v1_)), old_digest);
}

TEST_F(CanaryTest, NeitherDemandCopyRetiresTheOther) {
  for (const bool is_canary_first : {false, true}) {
    engine.held.clear();
    configure(Naming::kVersioned, 4);
    ask(is_canary_first ? as_canary(v2_) : v1_);
    ask(is_canary_first ? v1_ : as_canary(v2_));
    loop.run_for(1h);
    EXPECT_EQ(ask(v1_), "hit");
    EXPECT_EQ(ask(as_canary(v2_)), "hit");
  }
}

TEST_F(CanaryTest, ANewCanaryRetiresTheLastOne) {
  configure(Naming::kVersioned, 4);
  ask(v1_);
  ask(as_canary(v2_));
  ask(as_canary(model("a", "v3")));
  loop.run_for(1h);
  EXPECT_EQ(ask(without_uri(v1_)), "hit");
  EXPECT_EQ(ask(without_uri(as_canary(v2_))), "elsewhere");
}

TEST_F(CanaryTest, PromotionAndAQuickRollbackLoadAndDownloadNothing) {
  for (const bool has_revision : {true, false}) {
    const std::string name = has_revision ? "pinned" : "unpinned";
    const auto kept = [&](const CarriedRequest& request) {
      return has_revision ? request : without_revision(request);
    };
    const CarriedRequest first = kept(model(name, name + "1"));
    const CarriedRequest second = model(name, name + "2");
    configure(Naming::kVersioned, 8);
    keep(first);
    const std::string old_digest = digest_for(without_uri(first));
    const Pending stream = begin(as_canary(second));
    const std::string new_digest = (**stream)->digest();
    engine.calls.clear();
    const std::size_t reads = files->reads;

    EXPECT_THAT(keep(kept(second)), HasSubstr("success"));
    EXPECT_EQ(digest_for(without_uri(kept(second))), new_digest);
    EXPECT_EQ(digest_for(as_canary(second)), new_digest) << "for a gateway that lags";
    EXPECT_EQ(digest_for(without_uri(first)), old_digest);
    loop.run_for(5s);
    EXPECT_THAT(keep(first), HasSubstr("success"));
    EXPECT_EQ(digest_for(without_uri(first)), old_digest);
    EXPECT_EQ(digest_for(without_uri(kept(second))), new_digest);
    EXPECT_THAT(engine.calls, IsEmpty()) << name;
    EXPECT_EQ(files->reads, reads) << name;
  }
}

TEST_F(CanaryTest, APromotionWithoutAKeptCopyRetiresThePreviousVersion) {
  ask(v1_);
  ask(as_canary(v2_));
  EXPECT_EQ(ask(v2_), "hit");
  loop.run_for(1h);
  EXPECT_THAT(in_engine(), ElementsAre("a"));
  ask(as_canary(v1_));
  loop.run_for(1h);
  EXPECT_EQ(ask(v2_), "hit");
}

TEST_F(CanaryTest, ThePreviousVersionCanBeTheCanary) {
  keep(v1_);
  keep(v2_);
  EXPECT_EQ(ask(as_canary(v1_)), "hit");
  loop.run_for(1h);
  EXPECT_EQ(ask(as_canary(v1_)), "hit");
}

TEST_F(CanaryTest, AStableVersionWithoutARevisionNeverGetsTheCanaryOfItsUri) {
  const CarriedRequest stable = without_uri(without_revision(v1_));
  keep(without_revision(v1_));
  const std::string old_digest = digest_for(stable);
  write_adapter(folder.path() + "/v1", {.content = '\77'});
  CarriedRequest moved = as_canary(v1_);
  moved.version.revision = "new";
  moved.version.digest = moved.terms.digest =
      "sha256:" +
      loop.await(store->fetch(moved.uri, {}, std::make_shared<adapter::Watch>()))->adapter.digest;
  EXPECT_EQ(digest_for(moved), moved.version.digest);
  EXPECT_NE(old_digest, moved.version.digest);
  EXPECT_EQ(digest_for(stable), old_digest);

  unload("a");
  loop.run_for(1min);
  EXPECT_EQ(digest_for(stable), "elsewhere");
  EXPECT_THAT(adapters->slots().table().copies().snapshot(),
              ElementsAre(placement::Copy{.version = moved.version,
                                          .name = "a",
                                          .is_canary = true,
                                          .content = moved.version.digest}));
}

TEST_F(CanaryTest, TheSameContentUnderTwoUrisSharesOneSlot) {
  write_adapter(folder.path() + "/again", {.content = '\3'});  // as v1
  revisions["again"] = loop.await(store->resolve(uri("again")))->revision;
  const CarriedRequest again = model("a", "again");
  keep(v1_);
  EXPECT_EQ(digest_for(as_canary(again)), digest_for(v1_));
  keep(again);
  EXPECT_EQ(ask(without_uri(v1_)), "hit");
  loop.run_for(1h);
  EXPECT_EQ(ask(without_uri(again)), "hit");
  EXPECT_EQ(engine.calls.size(), 1U);
}

TEST_F(CanaryTest, AnAbortedCanaryGivesUpItsSlot) {
  keep(v1_);
  ask(as_canary(v2_));
  EXPECT_EQ(ask(model("b")), "fetch");
  EXPECT_THAT(in_engine(), ElementsAre("a", "b"));
  ask(as_canary(v2_));
  keep(model("c"));
  EXPECT_THAT(in_engine(), ElementsAre("a", "c"));
  EXPECT_EQ(ask(without_uri(v1_)), "hit");
}

TEST_F(CanaryTest, WithoutVersionedNamesItDoesNotDisplaceTheStableVersion) {
  configure(Naming::kUnchanged, 4);
  ask(v1_);
  const LeaseResult refused = acquire(as_canary(v2_));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("--versioned-names"));
  EXPECT_EQ(ask(v1_), "hit");
}

TEST_F(CanaryTest, ItsLoadSparesTheStableVersionWhileAnotherSlotCanBeFreed) {
  ask(v1_);
  ask(model("b"));
  EXPECT_EQ(ask(as_canary(v2_)), "fetch");
  EXPECT_EQ(ask(v1_), "hit");

  ask(model("b"));  // evicts the canary
  Pending busy = begin(model("b"));
  const Pending trial = begin(as_canary(v2_));
  loop.run_for(5s);
  EXPECT_EQ(word_of(trial), "waiting");
  busy.reset();
  loop.run_for(1s);
  EXPECT_EQ(word_of(trial), "disk");
  EXPECT_EQ(ask(v1_), "hit");
}

TEST_F(CanaryTest, ItsLoadTakesTheStableVersionsSlotIfThereIsNoOther) {
  keep(model("b"));
  ask(v1_);
  EXPECT_EQ(ask(as_canary(v2_)), "fetch");
  EXPECT_THAT(in_engine(), ElementsAre("a", "b"));
}

TEST_F(CanaryTest, ItsCopyServesTheSameVersionEvenWithoutARevision) {
  ask(as_canary(without_revision(v2_)));
  EXPECT_EQ(ask(without_uri(without_revision(v2_))), "hit");
}

}  // namespace
}  // namespace dynamod::agent
