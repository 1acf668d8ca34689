// The messages, and the annotation.
#include "protocol/weights/orders.h"

#include <gmock/gmock.h>

#include "protocol/weights/pod_contract.h"

namespace dynamod::weights {
namespace {

const std::string kDigest = "sha256:" + std::string(64, 'a');

Order whole_order() {
  return {.name = "qwen3",
          .uid = "u",
          .model_name = "Qwen/Qwen3-8B",
          .uri = "s3://models/qwen3",
          .include = {"*.md"},
          .terms = {.secret = "bucket"},
          .pin = {"files-1", kDigest, 3, 100},
          .is_pinned = true,
          .is_served = true,
          .allows_code = true,
          .retry = "1",
          .holders = {"http://a"},
          .origins = {{"http://a"}, {kNoOrigin, kFromSource, 0}}};
}

TEST(WeightsOrders, SurviveTheWire) {
  EXPECT_EQ(parse_order(encode_order(whole_order())), whole_order());
  const Order refusal{.name = "qwen3", .refusal = "no such model"};
  EXPECT_EQ(parse_order(encode_order(refusal)), refusal);
  const Report report{Reason::kNoSpace,
                      "full",
                      "u",
                      {"r", kDigest, 2, 9},
                      kDigest,
                      "v.",
                      1,
                      true,
                      true,
                      {{"http://a", 1}, {"http://b"}},
                      3,
                      2,
                      1};
  EXPECT_EQ(parse_report(encode_report(report)), report);
}

TEST(WeightsOrders, AreRefusedIfAPathOrAnIndexCouldGoAstray) {
  const std::vector<void (*)(Order&)> edits = {
      [](Order& order) { order.model_name = "../x"; },
      [](Order& order) { order.pin.revision = "../x"; },
      [](Order& order) { order.pin.digest = "sha256:../x"; },
      [](Order& order) { order.pin = {}; },
      [](Order& order) { order.origins.files.push_back(1); },
      [](Order& order) { order.origins.files.push_back(-3); }};
  for (const auto edit : edits) {
    Order order = whole_order();
    edit(order);
    EXPECT_FALSE(parse_order(encode_order(order))) << encode_order(order);
  }
}

TEST(WeightsReports, CountAnUnknownReasonAsAFailure) {
  EXPECT_EQ(parse_report(R"({"reason":"Newer"})")->reason, Reason::kDownloadFailed);
  EXPECT_FALSE(parse_report(R"({"reason":"Verified","files":"vv"})"));
  EXPECT_FALSE(parse_report("{}"));
}

TEST(WeightsAnnotation, NamesObjectsWithOptionalDigests) {
  EXPECT_THAT(*parse_references("qwen3, draft.v2@" + kDigest),
              ::testing::ElementsAre(Reference{"qwen3"}, Reference{"draft.v2", kDigest}));
  for (const char* text :
       {"", " ", "a,", "Qwen/Qwen3", "a@", "a@sha256:12", "a,a", "a,b,c,d,e,f,g,h,i"})
    EXPECT_FALSE(parse_references(text)) << text;
}

TEST(RepositoryNames, AreThoseOfTheHub) {
  for (const char* name : {"gpt2", "Qwen/Qwen2.5-7B", "_a/b_"})
    EXPECT_TRUE(is_repository_name(name));
  for (const char* name : {"", "/a", "a/", "a/b/c", "a--b", "a/..", "a b", ".a", "s3://a"})
    EXPECT_FALSE(is_repository_name(name)) << name;
}

TEST(WeightsVolume, OfTheSizeToSetHasRoom) {
  EXPECT_EQ(size_to_set(140'000'000'000), "131Gi");
  EXPECT_EQ(size_to_set(1), "17Mi");
  EXPECT_EQ(size_to_set(std::uint64_t{1} << 30), "2Gi");
  EXPECT_GE(room_in_volume(std::uint64_t{131} << 30), 140'000'000'000U);
  EXPECT_EQ(room_in_volume(5), 1U);
}

}  // namespace
}  // namespace dynamod::weights
