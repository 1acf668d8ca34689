// Which reads prove what, and the bounds of records and of their files.
#include "adapter/copies/model_record.h"

#include <filesystem>

#include <gmock/gmock.h>

#include "adapter/adapter_fixture.h"
#include "adapter/copies/copy_rules.h"
#include "adapter/copies/record_files.h"
#include "base/text/hash.h"

namespace dynamod::adapter {
namespace {

ContentRead numbered_read(std::size_t uri, std::size_t content) {
  return {sha256_hex(std::to_string(uri)), sha256_hex(std::to_string(content)), "r"};
}

placement::NamedDigests naming(std::size_t serving, std::size_t previous) {
  return {.uid = "uid",
          .serving = {"sha256:" + numbered_read(0, serving).digest},
          .previous = {"sha256:" + numbered_read(0, previous).digest}};
}

TEST(ModelRecord, AReadMatchesOnlyItsSourceAndWhatItHasMet) {
  const ContentRead read{"uri", "digest", "revision", "signers", "lists", true};
  const std::pair<ContentRead, bool> rows[] = {{read, true},
                                               {{"uri", "digest", "", "", "", true}, true},
                                               {{"uri", "", "revision", "", "", true}, true},
                                               {{"uri", "", "", "", "", true}, true},
                                               {{"", "digest", "", "", "", true}, false},
                                               {{"other", "digest", "", "", "", true}, false},
                                               {{"uri", "other", "", "", "", true}, false},
                                               {{"uri", "digest", "other", "", "", true}, false},
                                               {{"uri", "digest", "", "other", "", true}, false},
                                               {{"uri", "digest", "", "", "other", true}, false},
                                               {{"uri", "digest", "", "", "", false}, false}};
  for (const auto& [like, expected] : rows) {
    EXPECT_EQ(matches(read, like), expected) << encode_json(encode_read(like));
  }
  EXPECT_FALSE(matches({"uri", "digest"}, {"uri", "digest", "", "signers"}));
}

TEST(ModelRecord, AServedVersionComesBeforeANewerRead) {
  ModelRecord record{{numbered_read(0, 2), numbered_read(0, 1), numbered_read(1, 0)}};
  const ContentRead like{numbered_read(0, 0).source};
  EXPECT_EQ(find_read(record, like), numbered_read(0, 2));
  set_names(record, naming(0, 1), WallTime());
  EXPECT_EQ(find_read(record, like), numbered_read(0, 1));
}

TEST(ModelRecord, TheLimitSparesTheServedVersions) {
  ModelRecord record;
  for (const std::size_t version : {0U, 1U, 2U}) add_read(record, numbered_read(0, version));
  set_names(record, naming(1, 0), WallTime(std::chrono::hours(1)));
  set_names(record, naming(2, 1), WallTime(std::chrono::hours(2)));
  for (std::size_t uri = 1; uri < 50; ++uri) add_read(record, numbered_read(uri, 2));
  EXPECT_EQ(record.reads.size(), kReadsPerModelMax);
  EXPECT_FALSE(find_read(record, numbered_read(0, 0)));
  EXPECT_TRUE(find_read(record, numbered_read(0, 1)));
  EXPECT_TRUE(find_read(record, numbered_read(49, 2)));
  EXPECT_EQ(decode_record(encode_record(record)), record);
}

TEST(ModelRecord, IgnoresNamesThatWereOvertakenButNotThoseAfterAClockChange) {
  using namespace std::chrono_literals;
  const WallTime at(10h);
  for (const auto& [sent, is_taken] :
       {std::pair<WallTime, bool>(at - 1s, false), {at, true}, {at + 1s, true}, {at - 1h, true}}) {
    ModelRecord record;
    set_names(record, naming(2, 1), at);
    set_names(record, naming(1, 0), sent);
    EXPECT_EQ(record.names == naming(1, 0), is_taken);
  }
}

TEST(ModelRecord, ADigestIsRetiredUntilItIsReadOrNamedAgain) {
  ModelRecord record;
  set_names(record, naming(1, 0), WallTime());
  set_names(record, naming(3, 2), WallTime());
  EXPECT_THAT(record.retired, ::testing::SizeIs(2));
  add_read(record, numbered_read(0, 0));
  set_names(record, naming(1, 3), WallTime());
  EXPECT_THAT(record.retired, ::testing::ElementsAre(numbered_read(0, 2).digest));
}

TEST(ModelRecord, AVersionThatTheNamesSkipIsRetiredButAnUpdateUnderWayIsNot) {
  ModelRecord record;
  set_names(record, naming(1, 0), WallTime());
  for (std::size_t content = 2; content <= 5; ++content)
    add_read(record, numbered_read(0, content));
  set_names(record, naming(4, 3), WallTime());
  EXPECT_THAT(record.retired, ::testing::UnorderedElementsAre(numbered_read(0, 0).digest,
                                                              numbered_read(0, 1).digest,
                                                              numbered_read(0, 2).digest));
  // A new worker reads the accepted version again, and the model's history changes.
  add_read(record, numbered_read(1, 4));
  set_names(record, naming(4, 2), WallTime());
  EXPECT_THAT(record.retired, ::testing::Not(::testing::Contains(numbered_read(0, 5).digest)));
}

TEST(ModelRecord, DamagedTextAndOtherFormatsAreEmpty) {
  std::string text = encode_record({{numbered_read(0, 0)}});
  EXPECT_EQ(decode_record(text.substr(0, 40)), ModelRecord());
  EXPECT_EQ(decode_record(text.replace(text.find('1'), 1, "2")), ModelRecord());
  EXPECT_EQ(decode_record(R"({"format":1,"reads":[1,{"digest":"../x"}]})"), ModelRecord());
}

TEST(PermittedReads, FollowTheSourcesAnswer) {
  using enum SourceState;
  const ContentRead like{"uri", "digest", "", "", "", true};
  const std::pair<CopyCase, std::optional<ContentRead>> rows[] = {
      {{kOutage, false, true}, like},
      {{kAnswers, true, true, "other"}, like},
      {{kAnswers, false, false, "now"}, ContentRead{"uri", "digest", "now", "", "", true}},
      {{kAnswers, false, false, ""}, std::nullopt},
      {{kHasNothing, true, false}, ContentRead{"uri", "digest"}},
      {{kHasNothing, true, true}, std::nullopt},
      {{kHasNothing, false, false}, std::nullopt},
      {{kRefuses, true, false}, std::nullopt}};
  for (const auto& row : rows) {
    EXPECT_EQ(permitted_reads(like, row.first), row.second) << "row " << &row - rows;
  }
  EXPECT_FALSE(permitted_reads({"uri", "digest", "", "signers"}, {kAnswers, false, false, "now"}));
}

TEST(RecordFiles, AFullDirectoryLosesItsOldestRecord) {
  const TemporaryFolder folder;
  const std::string directory = folder.path() + "/reads-1/" + sha256_hex("uid").substr(0, 2);
  ASSERT_TRUE(make_folder(directory));
  for (std::size_t i = 0; i < kRecordsPerDirectoryMax; ++i) {
    ASSERT_TRUE(write_whole(directory + "/" + std::to_string(i), ""));
  }
  const std::string oldest = directory + "/7";
  std::filesystem::last_write_time(
      oldest, std::filesystem::last_write_time(oldest) - std::chrono::hours(1));
  ASSERT_TRUE(update_record(folder.path(), "uid",
                            [](ModelRecord& record) { add_read(record, numbered_read(0, 0)); }));
  EXPECT_THAT(load_record(folder.path(), "uid").reads, ::testing::SizeIs(1));
  EXPECT_THAT(*list_folder(directory), ::testing::SizeIs(kRecordsPerDirectoryMax));
  EXPECT_FALSE(std::filesystem::exists(oldest));
}

}  // namespace
}  // namespace dynamod::adapter
