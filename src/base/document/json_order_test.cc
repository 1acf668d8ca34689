// However deep an object is.
#include "base/document/json_order.h"

#include <gtest/gtest.h>

namespace dynamod::base {
namespace {

TEST(InKeyOrder, SortsObjectsAndLeavesLists) {
  const auto value = decode_json(R"({"b":[{"d":1,"c":2},3,1],"a":{"z":null,"y":""}})");
  EXPECT_EQ(encode_json(in_key_order(*value)),
            R"({"a":{"y":"","z":null},"b":[{"c":2,"d":1},3,1]})");
}

}  // namespace
}  // namespace dynamod::base
