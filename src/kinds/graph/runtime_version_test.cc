// What is a version.
#include "kinds/graph/runtime_version.h"

#include <gmock/gmock.h>

namespace dynamod::kinds {

namespace {

TEST(SemanticVersion, IsWhatSemverSays) {
  for (const std::string_view right :
       {"1.2.3", "0.0.0", "1.2.3-rc.1", "1.2.3-0a.b-c", "1.2.3+01.x", "1.2.3-a+b"})
    EXPECT_TRUE(is_semantic_version(right)) << right;
  for (const std::string_view wrong :
       {"", "1", "1.2", "1.2.3.4", "01.2.3", "1.2.x", "1.2.3-", "1.2.3-01", "1.2.3+", "1.2.3-a..b",
        "v1.2.3", "1.2.3 ", "latest", "1.2.3-a_b"})
    EXPECT_FALSE(is_semantic_version(wrong)) << wrong;
}

}  // namespace

}  // namespace dynamod::kinds
