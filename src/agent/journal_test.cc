// The journal's formats, and what a change costs on disk.
#include "agent/journal.h"

#include "agent/agent_fixture.h"
#include "base/system/files.h"

namespace dynamod::agent {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

Journal sample() {
  const Version one{"s3://b/one", "11", "aa", "main"};
  const Version two{"s3://b/two", "22", "bb", "", Proof::kUnavailable, "why\nnot", "/models/two"};
  return {{"org/a", {one, std::nullopt}}, {"b\nc", {one, two, true}}, {"d", {{}, two}}};
}

TEST(Journal, TheLastWholeLineOfANameCounts) {
  const std::string text = encode_journal(sample());
  EXPECT_EQ(decode_journal(text), sample());
  const std::string removal = encode_change("d", {});
  for (std::size_t size = 0; size < removal.size(); ++size)
    EXPECT_EQ(decode_journal(text + removal.substr(0, size)), sample()) << size;
  EXPECT_EQ(decode_journal(text + std::string(9, '\0') + "\n" + removal), sample());
  EXPECT_FALSE(decode_journal(text + removal)->contains("d"));
}

TEST(Journal, ReadsFormatOne) {
  const auto journal = decode_journal(
      R"({"adapters":{"a":{"held":{"uri":"u","digest":"d","proof":"proven: it differs"},)"
      R"("next":{"digest":"e","proof":"not proven: no model"}},"b":{"held":null,"next":null}}})");
  const JournalEntry expected{
      Version{.uri = "u",
              .digest = "d",
              .proof = Proof::kProven,
              .proof_message = "proven: it differs"},
      Version{
          .digest = "e", .proof = Proof::kUnavailable, .proof_message = "not proven: no model"}};
  EXPECT_EQ(journal, (Journal{{"a", expected}}));
}

TEST(Journal, TheModelsUidAndTermsAreOptional) {
  const std::string line = R"({"name":"a","held":{"uri":"u","source":"s","digest":"d","revision":"",)"
                           R"("proofState":"","proof":"","folder":""},"next":null})"
                           "\n";
  Journal journal = *decode_journal("{\"format\":2}\n" + line);
  EXPECT_EQ(journal, (Journal{{"a", {Version{"u", "s", "d"}}}}));
  EXPECT_EQ(encode_change("a", journal["a"]), line);
  journal["a"].held->uid = "uid";
  journal["a"].held->moves = true;
  journal["a"].held->terms = "terms";
  journal["a"].held->integrity = "integrity";
  EXPECT_EQ(decode_journal(encode_journal(journal)), journal);
}

TEST(Journal, TellsANewerFormatFromDamage) {
  EXPECT_EQ(decode_journal("{\"format\":3}\n").error().kind, Error::Kind::kConflict);
  EXPECT_EQ(decode_journal("[]").error().kind, Error::Kind::kInvalid);
  EXPECT_EQ(decode_journal(R"({"adapters":)").error().kind, Error::Kind::kInvalid);
}

TEST(Journal, HasRoomForTenThousandAdaptersThatAreReplaced) {
  const std::string digest(64, 'a');
  const Version version{"s3://models/" + std::string(100, 'p'), digest, digest, digest};
  const std::string line = encode_change("organisation/adapter-10000", {version, version});
  EXPECT_LT(line.size() * 10'000 * 4, kJournalSizeMax);
}

class JournalOnDisk : public AgentTest {
 protected:
  [[nodiscard]] std::string path() const {
    return folder.path() + "/cache/holds/agent/journal.json";
  }

  [[nodiscard]] std::string text() const { return make_real_files()->read(path()).value(); }
};

TEST_F(JournalOnDisk, ALoadAppendsTwoLinesAndTheFileStaysSmall) {
  load("a", uri("one"));
  const std::string before = text();
  load("b", uri("one"));
  EXPECT_THAT(text(), StartsWith(before));
  EXPECT_EQ(std::ranges::count(text().substr(before.size()), '\n'), 2);
  for (int round = 0; round < 150; ++round) load("b", uri(round % 2 == 0 ? "two" : "one"));
  EXPECT_LT(std::ranges::count(text(), '\n'), 100);
  EXPECT_EQ(decode_journal(text())->size(), 2U);
}

TEST_F(JournalOnDisk, FormatOneIsMigratedAtTheStart) {
  load("a", uri("one"));
  const std::string digest = store->cache().digest_of(folder_of("a"));
  stop();
  adapter::write_text(
      path(), R"({"adapters":{"a":{"held":{"uri":"s3://old","digest":")" + digest + "\"}}}}");
  start();
  EXPECT_THAT(list(), HasSubstr("s3://old"));
  EXPECT_THAT(text(), StartsWith("{\"format\":2}\n{\"name\":\"a\""));
}

TEST_F(JournalOnDisk, AFailedWriteFailsALoadAsAFaultOfTheVolume) {
  load("a", uri("one"));
  std::filesystem::remove(path());
  EXPECT_THAT(load("b", uri("one")), HasSubstr("VolumeFailed"));
}

TEST_F(JournalOnDisk, AFailedWriteIsReportedAndRetried) {
  load("a", uri("one"));
  std::filesystem::remove(path());
  EXPECT_THAT(unload("a"), HasSubstr("was unloaded, but the agent could not record it"));
  EXPECT_THAT(metrics.text(), HasSubstr("dynamod_agent_journal_errors_total 1"));
  loop.run_for(std::chrono::seconds(6));
  EXPECT_EQ(text(), encode_journal({}));
}

}  // namespace
}  // namespace dynamod::agent
