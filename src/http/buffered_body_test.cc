// A buffered body reads as the string that it stands for.
#include "http/buffered_body.h"

#include <gtest/gtest.h>

#include "testing/sim_loop.h"

namespace dynamod::http {
namespace {

TEST(BufferedBody, AnEmptyOneTakesASplice) {
  testing::SimLoop loop;
  EXPECT_EQ(loop.await(read_all(BufferedBody().open(), 9)), "");
  EXPECT_EQ(loop.await(read_all(BufferedBody().open({.text = "a"}), 9)), "a");
}

TEST(BufferedBody, AnySpliceOfAnyPiecesEqualsThatOfTheString) {
  testing::SimLoop loop;
  Rng rng(7);
  for (int round = 0; round < 200; ++round) {
    const std::uint64_t scale = round % 2 == 0 ? 5 : 70'000;
    BufferedBody body;
    std::string whole;
    for (char fill = 'a'; fill < 'f'; ++fill) {
      const std::string piece(rng.between(0, scale), fill);
      whole += piece;
      body.append(piece);
    }
    Splice splice{.offset = rng.between(0, whole.size())};
    splice.length = rng.between(0, whole.size() - splice.offset);
    splice.text.assign(rng.between(0, scale), 'X');
    ASSERT_TRUE(loop.await(read_all(body.open(), SIZE_MAX)) == whole) << round;
    std::unique_ptr<Body> spliced = body.open(splice);
    body = BufferedBody();
    whole.replace(splice.offset, splice.length, splice.text);
    ASSERT_EQ(spliced->size(), whole.size());
    ASSERT_TRUE(loop.await(read_all(std::move(spliced), SIZE_MAX)) == whole) << round;
  }
}

}  // namespace
}  // namespace dynamod::http
