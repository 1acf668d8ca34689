// What our agent tells of adapters, there and back.
#include "protocol/worker/adapter_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/worker/lora_api.h"

namespace dynamod::worker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(AdapterReport, SurvivesTheWire) {
  const AdapterReport fetching{.name = "a/b",
                               .uri = "hf://org/a@main",
                               .source = "22",
                               .revision = "0f3c",
                               .digest = "",
                               .state = AdapterState::kFetching,
                               .bytes_done = 37,
                               .bytes_total = 5'000'000'000,
                               .message = ""};
  const AdapterReport failed{.name = "c",
                             .uri = "s3://b/c",
                             .revision = "",
                             .digest = "sha256:11",
                             .state = AdapterState::kFailed,
                             .message = "no such bucket",
                             .integrity = "33"};
  const json::object answer{{"status", "success"},
                            {"loras", json::object()},
                            {"adapters", encode_adapters({failed, fetching})}};
  EXPECT_THAT(read_adapters(answer), ElementsAre(fetching, failed));
  const auto said = parse_lora_answer(encode_json(answer));
  ASSERT_TRUE(said);
  EXPECT_THAT(said->adapters, ElementsAre(fetching, failed));
  EXPECT_THAT(*said->names, IsEmpty());
}

TEST(AdapterReport, LeavesOutWhatItDoesNotKnow) {
  for (
      const char* body :
      {R"({"status":"success","loras":{}})", R"({"loras":{},"adapters":{"a":1}})",
       R"({"loras":{},"adapters":["a",{"name":"a"},{"state":"Loaded"},{"name":"a","state":"?"}]})"}) {
    const auto said = parse_lora_answer(body);
    ASSERT_TRUE(said) << body;
    EXPECT_THAT(said->adapters, IsEmpty()) << body;
  }
}

}  // namespace
}  // namespace dynamod::worker
