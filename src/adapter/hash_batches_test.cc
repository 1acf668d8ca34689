// Who waits how long, and gets which files back.
#include "adapter/hash_batches.h"

#include <gtest/gtest.h>

#include "adapter/sha256_lanes.h"
#include "base/hash.h"
#include "base/task_group.h"
#include "testing/sim_loop.h"

namespace dynamod::adapter {
namespace {

Async<> hash_two(HashBatches* batches, std::string text, std::size_t* done) {
  std::vector<SmallFile> files = {{{}, text}, {{}, text + text}};
  const std::vector<SmallFile> back = co_await batches->hash(std::move(files));
  EXPECT_EQ(back.at(0).bytes, text);
  EXPECT_EQ(back.at(0).sha256, sha256_hex(text));
  EXPECT_EQ(back.at(1).sha256, sha256_hex(text + text));
  ++*done;
  co_return Result<>();
}

TEST(HashBatches, AFullBatchGoesAtOnceAndTheRestSoon) {
  testing::SimLoop loop;
  HashBatches batches(loop, loop);
  TaskGroup tasks(loop.executor());
  constexpr std::size_t kFull = kSha256Lanes / 2;
  std::size_t done = 0;
  for (std::size_t i = 0; i <= kFull; ++i) {
    tasks.spawn("hash", hash_two(&batches, std::to_string(i), &done));
  }
  loop.run_for(std::chrono::milliseconds(9));
  EXPECT_EQ(done, kFull);
  loop.run_for(std::chrono::milliseconds(10));
  EXPECT_EQ(done, kFull + 1);
  loop.await(tasks.stop());
}

TEST(HashBatches, ACallerMayLeave) {
  testing::SimLoop loop;
  HashBatches batches(loop, loop);
  TaskGroup leaving(loop.executor());
  std::size_t done = 0;
  leaving.spawn("hash", hash_two(&batches, "one", &done));
  loop.run_for(std::chrono::milliseconds(1));
  loop.await(leaving.stop());
  EXPECT_TRUE(loop.await(hash_two(&batches, "two", &done)));
  EXPECT_EQ(done, 1U);
}

}  // namespace
}  // namespace dynamod::adapter
