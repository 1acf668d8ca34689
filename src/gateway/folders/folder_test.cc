// The pure parts of --adapters-from: base models, errors and the order of lookups.
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "gateway/folders/folder_reach.h"
#include "gateway/folders/folder_target.h"
#include "gateway/folders/lookup_errors.h"
#include "gateway/folders/lookup_queue.h"

namespace dynamod::gateway {
namespace {

TEST(BaseOfFolder, IsTheOnlyOneOrTheOneThatThePrefixNames) {
  const struct {
    std::vector<std::string> bases;
    const char* prefix;
    const char* chosen;
  } cases[] = {{{}, "a/", ""},
               {{"q"}, "a/", "q"},
               {{"q", "l"}, "a/", ""},
               {{"q", "l"}, "l:", "l"},
               {{"q", "q-chat"}, "q-chat/", "q-chat"}};

  for (const auto& one : cases) {
    std::vector<BasePtr> bases;
    bases.reserve(one.bases.size());
    for (const std::string& name : one.bases)
      bases.push_back(std::make_shared<BaseWorkers>(name, Upstream::kAgents));
    const BasePtr base = base_of_folder({one.prefix, "s3://b"}, bases);
    EXPECT_EQ(base ? base->name() : "", one.chosen) << one.prefix;
  }
}

TEST(FolderReach, ALookupTriesTheNarrowestPrefixFirstAndNoneThatItsTenantLacks) {
  const struct {
    const char* uri;
    const char* asking;  // It is null on a gateway without keys.
    std::vector<const char*> others;
    std::vector<std::string> prefixes;
  } cases[] = {
      {"file:///l", nullptr, {}, {"file:///l"}},
      {"file:///l", "a/*", {"b/*", "a/t/*", "a/s/y"}, {"file:///l"}},
      {"file:///l", "a/s/*", {"*"}, {"file:///l/./s"}},
      {"file:///l", "a/s/x", {"a/s/*"}, {"file:///l/./s/x"}},
      {"file:///l", "a/*x", {}, {"file:///l/./s/x"}},
      {"file:///l", "*", {"a/s/*", "a/s/x"}, {"file:///l/./s/x", "file:///l/./s", "file:///l"}},
      {"https://h/l/", "*", {"a/s/*"}, {"https://h/l/./s", "https://h/l"}},
      {"hf://org@v1", "a/s*", {}, {"hf://org/./s@v1"}},
      {"hf://org/repository", "a/s/x", {}, {"hf://org/repository"}},
      {"s3://b/l/", "a/s/x", {}, {"s3://b/l/"}},
      {"oci://r/l", "a/s/x", {}, {"oci://r/l"}}};

  const auto tenant_with = [](const char* model) {
    Tenant tenant{.is_named = true, .access = {}};
    tenant.access.add(model);
    return std::make_shared<const Tenant>(std::move(tenant));
  };
  for (const auto& one : cases) {
    const kinds::Folder folder{"a/", one.uri};
    const TenantPtr asking = one.asking != nullptr ? tenant_with(one.asking) : nullptr;
    std::vector<TenantPtr> tenants;
    tenants.reserve(one.others.size());
    for (const char* model : one.others) tenants.push_back(tenant_with(model));
    std::vector<std::string> prefixes;
    for (const std::size_t reach : reaches_to_try(folder, "a/s/x", asking.get(), tenants)) {
      prefixes.push_back(prefix_with_reach(folder, "a/s/x", reach));
      const std::size_t stored =
          reach_of("a/s/x", kinds::adapter_uri(folder, "a/s/x").value(), {&prefixes.back(), 1});
      EXPECT_TRUE(!asking || asking->access.allows_reach("a/s/x", "", stored)) << prefixes.back();
    }
    EXPECT_EQ(prefixes, one.prefixes) << one.uri;
  }
}

TEST(FolderReach, IsWhatTheModelsPrefixLeavesOpen) {
  const struct {
    const char* uri;
    std::vector<std::string> within;
    std::string shared;
  } cases[] = {{"file:///l/s/x", {"file:///l"}, "a-"},
               {"file:///l/s/x", {"file:///l/./s"}, "a-s/"},
               {"file:///l/s/x", {"file:///l/./s/x"}, "a-s/x"},
               {"file:///l/s/x", {"file:///"}, ""},
               {"file:///l/s/x", {"file:///l/./s", "file:///m"}, ""},
               {"file:///l/s/x", {}, ""},
               {"http://h/l/s/x", {"http://h/l/"}, "a-"},
               {"hf://o/s/x@v", {"hf://o@v"}, "a-"},
               {"hf://o/s/x@v", {"hf://o/./s@v"}, "a-s/"},
               {"hf://o/r/s/x", {"hf://o/r"}, "a-s/x"},
               {"s3://b/s/x", {"s3://b/"}, "a-s/x"}};

  for (const auto& one : cases)
    EXPECT_EQ(reach_of("a-s/x", one.uri, one.within), one.shared.size()) << one.uri << one.shared;
}

TEST(UnusableFolder, ShowsTheMessageOnlyIfTheFilesAreAtFault) {
  const struct {
    const char* reason;
    int status;
    bool shows_message;
  } cases[] = {{"SourceNotFound", 404, false},
               {"SourceUnavailable", 503, false},
               {"SourceDenied", 502, false},
               {"InvalidAdapter", 502, true},
               {"RankTooHigh", 502, true}};

  for (const auto& one : cases) {
    const inference::ApiError error = unusable_folder("a/x", one.reason, "the details");
    EXPECT_EQ(error.status, one.status) << one.reason;
    EXPECT_EQ(error.message.contains("the details"), one.shows_message) << one.reason;
  }
}

TEST(WithoutLocation, ReplacesTheUriAndThePath) {
  EXPECT_EQ(without_location("s3://b/x has no s3://b/x/w", "s3://b/x", "a/x"), "a/x has no a/x/w");
  EXPECT_EQ(without_location("/p/x is empty", "file:///p/x", "n/x"), "n/x is empty");
}

class LookupQueueTest : public ::testing::Test {
 protected:
  // Returns the status of a lookup whose store answers with `status`.
  int look_up(const char* tenant, const std::string& connection, int status = 404) {
    const Lookup lookup{tenant, std::to_string(++names_), connection};
    if (const auto refused = queue_.ask(lookup, now_)) return refused->error->status;
    queue_.finish(queue_.start_next(now_).value(), {inference::ApiError{status}}, now_);
    return queue_.ask(lookup, now_).value().error->status;
  }

  void queue_names(const char* tenant, std::size_t count) {
    for (; count > 0; --count)
      ASSERT_FALSE(queue_.ask({tenant, std::to_string(++names_), "c"}, now_));
  }

  LookupQueue queue_;
  SteadyTime now_ = SteadyTime() + std::chrono::hours(1);
  int names_ = 0;
};

TEST_F(LookupQueueTest, OneLookupServesAllRequestsUntilItsResultIsOld) {
  const Lookup lookup{"t", "x", "c"};
  for (int count = 0; count < 3; ++count) EXPECT_FALSE(queue_.ask(lookup, now_));
  ASSERT_TRUE(queue_.start_next(now_));
  EXPECT_FALSE(queue_.ask(lookup, now_));
  EXPECT_FALSE(queue_.start_next(now_));
  queue_.finish(lookup, {inference::ApiError{404}}, now_);
  EXPECT_TRUE(queue_.ask(lookup, now_ + (kMissMemory / 2)));
  EXPECT_FALSE(queue_.ask(lookup, now_ + kMissMemory));
  EXPECT_TRUE(queue_.start_next(now_ + kMissMemory));
}

TEST_F(LookupQueueTest, AFloodLeavesRoomForOtherConnectionsAndTenants) {
  for (int count = 0; count < kMissBurst / 2; ++count) ASSERT_EQ(look_up("t", "flood"), 404);
  EXPECT_EQ(look_up("t", "flood"), 429);
  for (int count = 0; count < kMissBurst / 2; ++count)
    ASSERT_EQ(look_up("t", std::to_string(count)), 404);
  EXPECT_EQ(look_up("t", "new"), 429);
  EXPECT_EQ(look_up("other", "another"), 404);
  now_ += kMissCost;
  EXPECT_EQ(look_up("t", "newer"), 404);
}

TEST_F(LookupQueueTest, NamesForWhichTheStoreFailsTakeNoSlotsFromOthers) {
  const auto ask_for_failing = [this] {
    for (std::size_t number = 0; number < kTenantRunningLookupsMax; ++number)
      ASSERT_FALSE(queue_.ask({"t", "failing-" + std::to_string(number), "c"}, now_));
  };
  ask_for_failing();
  while (const auto lookup = queue_.start_next(now_))
    queue_.finish(*lookup, {inference::ApiError{503}}, now_);
  EXPECT_EQ(look_up("t", "c"), 404);
  now_ += kMissMemory;
  ask_for_failing();
  while (queue_.start_next(now_)) {
  }
  EXPECT_EQ(look_up("t", "c"), 404);
}

TEST_F(LookupQueueTest, QueuedNamesAreRefusedOnceTheBudgetIsSpent) {
  queue_names("t", kTenantWaitingLookupsMax);
  EXPECT_EQ(look_up("t", "c"), 429);
  int reads = 0;
  for (; const auto lookup = queue_.start_next(now_); ++reads)
    queue_.finish(*lookup, {inference::ApiError{404}}, now_);
  EXPECT_EQ(reads, kMissBurst / 2);
  EXPECT_EQ(queue_.ask({"t", "1000", "c"}, now_).value().error->status, 429);
}

TEST_F(LookupQueueTest, AFreeSlotGoesToTheTenantWithTheFewest) {
  queue_names("a", 20);
  std::vector<Lookup> running;
  while (const auto lookup = queue_.start_next(now_)) running.push_back(*lookup);
  EXPECT_EQ(running.size(), kTenantRunningLookupsMax);
  for (const char* tenant : {"b", "c", "d", "e"}) queue_names(tenant, 20);
  while (const auto lookup = queue_.start_next(now_)) running.push_back(*lookup);
  EXPECT_EQ(running.size(), kRunningLookupsMax);
  queue_names("z", 1);
  queue_.finish(running.front(), {}, now_);
  EXPECT_EQ(queue_.start_next(now_).value().tenant, "z");
}

TEST_F(LookupQueueTest, AFolderThatHangsDelaysNoOther) {
  for (const char* tenant : {"a", "b", "c", "d", "e"}) queue_names(tenant, 20);
  std::size_t running = 0;
  while (queue_.start_next(now_)) ++running;
  ASSERT_EQ(running, kRunningLookupsMax);
  for (const char* name : {"other/x", "other/y"})
    ASSERT_FALSE(queue_.ask({"a", name, "c", "other/"}, now_));
  EXPECT_EQ(queue_.start_next(now_).value().name, "other/x");
  EXPECT_FALSE(queue_.start_next(now_));
}

TEST_F(LookupQueueTest, EveryOverdueLookRunsHoweverManySourcesAreGone) {
  for (int count = 0; count < 2 * kMissBurst; ++count) {
    const Lookup lookup{"t", std::to_string(count), "c", "", Lookup::Purpose::kOverdue};
    ASSERT_FALSE(queue_.ask(lookup, now_)) << count;
    queue_.finish(queue_.start_next(now_).value(), {inference::ApiError{404}}, now_);
  }
}

}  // namespace
}  // namespace dynamod::gateway
