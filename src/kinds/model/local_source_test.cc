// Paths of local sources, and the mark of a checkpoint that is gone.
#include "kinds/model/local_source.h"

#include <gtest/gtest.h>

#include "kinds/names.h"

namespace dynamod::kinds {
namespace {

TEST(LocalPath, IsEmptyUnlessTheUriIsAFile) {
  EXPECT_EQ(local_path("file:///out"), "/out");
  for (const char* uri : {"", "/out", "s3://b/out", "hf://o/m"})
    EXPECT_EQ(local_path(uri), "") << uri;
}

TEST(GoneCheckpoint, DiffersFromOtherParkedModels) {
  const WallTime since(std::chrono::hours(1));
  kube::ObjectMeta metadata;
  EXPECT_FALSE(gone_checkpoint_since(metadata));
  std::string& mark = metadata.annotations[std::string(kParkedAnnotation)];
  mark = gone_checkpoint_mark(since);
  EXPECT_EQ(mark, "gone 1970-01-01T01:00:00Z");
  EXPECT_EQ(gone_checkpoint_since(metadata), since);
  for (const char* other : {"1970-01-01T01:00:00Z", "gone", "gone yesterday"}) {
    mark = other;
    EXPECT_FALSE(gone_checkpoint_since(metadata)) << other;
  }
}

}  // namespace
}  // namespace dynamod::kinds
