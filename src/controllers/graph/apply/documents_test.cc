// How documents are compared: by value, and by what matters in them.
#include "controllers/graph/apply/documents.h"

#include <gtest/gtest.h>

namespace dynamod::controllers::graph {
namespace {

json::value parsed(std::string_view text) {
  return *decode_json(text);
}

TEST(Fingerprint, IsTheSameForAnyOrderOfKeys) {
  EXPECT_EQ(fingerprint(parsed(R"({"a":1,"b":[{"c":2,"d":3}]})")),
            fingerprint(parsed(R"({"b":[{"d":3,"c":2}],"a":1})")));
  EXPECT_NE(fingerprint(parsed(R"([1,2])")), fingerprint(parsed(R"([2,1])")));
}

TEST(Covers, IgnoresWhatOthersAdd) {
  const auto live = parsed(R"({"a":{"x":1,"y":2},"l":[{"n":"p","proto":"TCP"}]})");
  EXPECT_TRUE(covers(live, parsed(R"({"a":{"x":1},"l":[{"n":"p"}]})")));
  EXPECT_FALSE(covers(live, parsed(R"({"a":{"x":2}})")));
  EXPECT_FALSE(covers(live, parsed(R"({"l":[]})")));
}

TEST(Covers, TakesAnAbsentValueForAnEmptyOne) {
  EXPECT_TRUE(covers(parsed("{}"), parsed(R"({"a":"","b":0,"c":[],"d":{"e":false}})")));
  EXPECT_FALSE(covers(parsed("{}"), parsed(R"({"a":"x"})")));
}

}  // namespace
}  // namespace dynamod::controllers::graph
