// Shared texts, and the pool that finds them.
#include "base/text/text.h"

#include <map>

#include <gtest/gtest.h>

#include "base/text/text_pool.h"

namespace dynamod::base {
namespace {

bool are_shared(const Text& a, const Text& b) {
  return a.view().data() == b.view().data();
}

TEST(Text, IsComparedByWhatItSays) {
  const Text a = "adapter";
  const Text b = std::string("adapter");
  EXPECT_FALSE(are_shared(a, b));
  EXPECT_EQ(a, b);
  EXPECT_EQ(a, "adapter");
  EXPECT_NE(a, std::string("adapte"));
  EXPECT_LT(a, Text("b"));
  EXPECT_LT(a, "b");
  EXPECT_EQ(Text(""), Text());
  EXPECT_TRUE(Text("").empty());
  EXPECT_EQ(Text(std::string_view("a\0b", 3)).str(), std::string("a\0b", 3));
}

TEST(Text, IsKeptAsLongAsACopyLives) {
  Text kept;
  {
    const Text first = std::string(100, 'x');
    kept = first;
    EXPECT_TRUE(are_shared(kept, first));
  }
  EXPECT_EQ(kept, std::string(100, 'x'));
  kept = *&kept;
  const Text moved = std::move(kept);
  EXPECT_EQ(moved.view().size(), 100U);
}

TEST(Text, IsFoundInAMapByOtherTexts) {
  const std::map<Text, int, std::less<>> map = {{"a", 1}, {"c", 2}};
  EXPECT_EQ(map.find(std::string("c"))->second, 2);
  EXPECT_EQ(map.find(std::string_view("b")), map.end());
}

TEST(TextPool, SharesWhatItGaveLately) {
  TextPool pool;
  const Text first = pool.get("worker-1");
  EXPECT_TRUE(are_shared(first, pool.get("worker-1")));
  EXPECT_EQ(pool.get("worker-2"), "worker-2");
  EXPECT_TRUE(pool.get("").empty());
  const std::string message(1000, 'm');
  EXPECT_FALSE(are_shared(pool.get(message), pool.get(message)));
}

TEST(TextPool, GivesTheRightTextWhateverItForgot) {
  TextPool pool;
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 20'000; ++i) ASSERT_EQ(pool.get(std::to_string(i)), std::to_string(i));
  }
}

}  // namespace
}  // namespace dynamod::base
