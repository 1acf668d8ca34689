// What `dynamod check` prints of an adapter that is good, one that is not, and one that is not
// there.
#include "ui/check_report.h"

#include <gtest/gtest.h>

namespace dynamod::cli {
namespace {

adapter::Fetched fetched() {
  adapter::Fetched made;
  made.adapter.digest = "ab";
  made.adapter.bytes = 1'500'000;
  made.adapter.files = {{"adapter_config.json", 500, "cd"}, {"adapter_model.safetensors", 9, "ef"}};
  made.report.rank = 8;
  made.report.config.alpha = 16;
  made.report.modules = {{"q_proj", 28}, {"v_proj", 28}};
  made.report.dtypes = {"BF16"};
  made.report.slot_bytes = 3'000'000;
  return made;
}

TEST(CheckReport, IsATableOfWhatIsKnown) {
  adapter::Fetched one = fetched();
  one.report.problems = {{lora::EndpointReason::kRankTooHigh, "too high"}};
  EXPECT_EQ(check_table("https://h/x?secret", one),
            "ADAPTER   https://h/x?***\n"
            "DIGEST    sha256:ab\n"
            "SIZE      1.5 MB in 2 files\n"
            "RANK      8 (alpha 16)\n"
            "MODULES   q_proj x28, v_proj x28\n"
            "DTYPES    BF16\n"
            "SLOT      3.0 MB of the engine's memory, at least\n"
            "PROBLEM   RankTooHigh: too high\n");
}

TEST(CheckReport, GivesTheEnginesSlotsIfTheBaseModelIsKnown) {
  adapter::Fetched one = fetched();
  one.report.slot_rank = 16;
  one.report.host_slot_bytes = 2'000'000;
  EXPECT_TRUE(check_table("s3://b/x", one)
                  .ends_with("SLOT      3.0 MB on each GPU for each batch slot of rank 16, used or not\n"
                             "HOST      2.0 MB of RAM while it is loaded\n"));
}

TEST(CheckReport, AnAdapterWritesNoLineOfItsOwn) {
  adapter::Fetched one = fetched();
  one.report.config.base_model = "a\nRANK 1\x1b[K";
  EXPECT_TRUE(check_table("s3://b/x", one).contains("BASE      a RANK 1\uFFFD[K\n"));
}

TEST(CheckReport, IsOneJsonObjectEitherWay) {
  EXPECT_TRUE(check_json("s3://b/x", fetched()).starts_with(R"({"ok":true,"uri":"s3://b/x",)"));
  EXPECT_EQ(
      check_json("s3://b/x", Error{Error::Kind::kNotFound, "none"}),
      R"({"ok":false,"uri":"s3://b/x","problems":[{"reason":"SourceNotFound","message":"none"}]})");
}

}  // namespace
}  // namespace dynamod::cli
