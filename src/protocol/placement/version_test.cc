// Which copies may answer for a version.
#include "protocol/placement/version.h"

#include <gtest/gtest.h>

namespace dynamod::placement {
namespace {

TEST(Version, IsServedOnlyByTheSameModelSourceAndRevision) {
  const Version wanted{"uid", "source", "r1"};
  EXPECT_TRUE(wanted.is_served_by(wanted));
  EXPECT_FALSE(wanted.is_served_by({"recreated", "source", "r1"}));
  EXPECT_FALSE(wanted.is_served_by({"uid", "other", "r1"}));
  EXPECT_FALSE(wanted.is_served_by({"uid", "source", "r2"}));
  EXPECT_FALSE(wanted.is_served_by({"uid", "source", ""}));
}

TEST(Version, WithADigestIsServedOnlyByThatContent) {
  const Version wanted{"uid", "source", "", "sha256:1"};
  EXPECT_TRUE(wanted.is_served_by({"uid", "source", "r1", "sha256:1"}));
  EXPECT_FALSE(wanted.is_served_by({"uid", "source", "r1", "sha256:2"}));
  EXPECT_FALSE(wanted.is_served_by({"uid", "source", "r1"}));
  EXPECT_TRUE((Version{"uid", "source"}.is_served_by(wanted)));
}

TEST(Version, WithoutARevisionIsServedByAny) {
  const Version wanted{"uid", "source", ""};
  EXPECT_TRUE(wanted.is_served_by({"uid", "source", "r1"}));
  EXPECT_FALSE(wanted.is_served_by({"uid", "other", "r1"}));
}

}  // namespace
}  // namespace dynamod::placement
