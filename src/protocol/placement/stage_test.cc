// The format of staged answers.
#include "protocol/placement/stage.h"

#include <string>

#include <gtest/gtest.h>

namespace dynamod::placement {
namespace {

TEST(StagedAnswer, IsReadInPiecesOfAnySize) {
  const http::Response real{.status = 429,
                            .headers = {{"a", "b: c"}, {"empty", ""}, {"a", "\xFF"}}};
  const std::string body = "held\n\nstatus 200\n\n";
  const std::string sent = encode_stage(Stage::kHeld) + encode_stage(Stage::kQueued) +
                           "a later release's stage\n" + encode_real_head(real) + body;
  for (std::size_t size = 1; size <= sent.size(); ++size) {
    std::string received;
    std::size_t offset = 0;
    std::optional<Stage> stage;
    StagedParts parts;
    for (; !parts.real_head; offset += size) {
      ASSERT_LT(offset, sent.size());
      received += sent.substr(offset, size);
      parts = take_staged_parts(received).value();
      if (parts.stage) stage = parts.stage;
    }
    EXPECT_EQ(stage, Stage::kQueued);
    EXPECT_EQ(parts.real_head->status, 429);
    EXPECT_EQ(parts.real_head->headers.fields(), real.headers.fields());
    EXPECT_EQ(received + sent.substr(std::min(offset, sent.size())), body);
  }
}

TEST(StagedAnswer, AHeadersValueCannotEndTheHead) {
  EXPECT_EQ(encode_real_head({.headers = {{"a", "b\n\nc"}}}), "status 200\na: b  c\n\n");
}

TEST(StagedAnswer, RefusesAnInvalidOrEndlessHeadButNotALongBody) {
  const std::string filler(kStagedHeadBytesMax + 1, 'x');
  for (std::string text : std::initializer_list<std::string>{
           "status \n\n", "status 102\n\n", "status 1000\n\n", "status 200\nname\n\n",
           "status 200\n: value\n\n", "status 200\na: " + filler, filler}) {
    EXPECT_FALSE(take_staged_parts(text)) << text.substr(0, 20);
  }
  std::string healthy = "status 200\na: " + filler.substr(0, 64 << 10) + "\n\n" + filler;
  EXPECT_TRUE(take_staged_parts(healthy).value().real_head);
  EXPECT_TRUE(healthy == filler);
}

TEST(StagedAnswer, IsNotConfusedWithAnEnginesOwn202) {
  EXPECT_TRUE(is_staged_answer(staged_answer()));
  EXPECT_FALSE(is_staged_answer({.status = 202, .headers = stage_report(Stage::kHeld)}));
}

}  // namespace
}  // namespace dynamod::placement
