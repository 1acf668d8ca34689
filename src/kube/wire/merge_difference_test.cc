// What a patch takes away and what it leaves unsaid.
#include "kube/wire/merge_difference.h"

#include <gtest/gtest.h>

namespace dynamod::kube {
namespace {

TEST(MergeDifference, TakesAwayWhatIsNoMore) {
  const auto from = decode_json(R"({"a":{"x":1,"y":2},"b":3,"same":[1]})");
  const auto to = decode_json(R"({"a":{"x":1,"z":4},"same":[1]})");
  EXPECT_EQ(encode_json(merge_difference(from->as_object(), to->as_object())),
            R"({"a":{"z":4,"y":null},"b":null})");
}

}  // namespace
}  // namespace dynamod::kube
