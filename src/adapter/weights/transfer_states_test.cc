#include "adapter/weights/transfer_states.h"

#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

TEST(TransferStates, OnlyTheOutcomeChangesAFileThatIsUnderWayOrVerified) {
  using enum FileState;
  using enum FileEvent;
  for (const FileState state : {kReading, kCopying, kVerified}) {
    for (const FileEvent event : {kAssigned, kWithdrawn, kReadStarted, kCopyStarted})
      EXPECT_EQ(transition(state, event), state);
    EXPECT_EQ(transition(state, kMatched), kVerified);
    EXPECT_EQ(transition(state, kLost), kMissing);
  }
  EXPECT_EQ(transition(kMissing, kReadStarted), kMissing);
  EXPECT_EQ(transition(transition(kMissing, kAssigned), kReadStarted), kReading);
}

}  // namespace
}  // namespace dynamod::adapter
