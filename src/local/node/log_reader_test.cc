// What `kubectl logs` and its options get out of the files.
#include "local/node/log_reader.h"

#include "local/shim/log_file.h"
#include "testing/sim_loop.h"

namespace dynamod::node {
namespace {

using shim::LogStream;

constexpr std::int64_t kSecond = 1'000'000'000;

class LogReaderTest : public ::testing::Test {
 protected:
  LogReaderTest() {
    std::string name = ::testing::TempDir() + "log-reader-XXXXXX";
    folder_ = ::mkdtemp(name.data());
    log_ = std::make_unique<shim::LogFile>(folder_ + "/main.0", 200);  // several files
  }

  ~LogReaderTest() override { EXPECT_TRUE(folders_->remove(folder_)); }

  // Line number i is written at second i.
  void write(int first, int last) {
    for (int i = first; i <= last; ++i) {
      log_->write(i % 2 == 0 ? LogStream::kStdout : LogStream::kStderr, std::to_string(i) + "\n",
                  i * kSecond);
    }
  }

  [[nodiscard]] std::unique_ptr<PodLogReader> open(const kube::LogQuery& query) {
    PodLogReader::Source source{folder_, "main.0", [this] { return ended_; }};
    return std::make_unique<PodLogReader>(*folders_, loop_, std::move(source), query);
  }

  std::string read(const kube::LogQuery& query) { return open(query)->rest(); }

  testing::SimLoop loop_;
  std::unique_ptr<Folders> folders_ = make_real_folders();
  std::string folder_;
  std::unique_ptr<shim::LogFile> log_;
  bool ended_ = false;
};

TEST_F(LogReaderTest, GivesAllFilesInOrder) {
  write(1, 12);
  EXPECT_EQ(read({}), "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n11\n12\n");
}

TEST_F(LogReaderTest, KnowsItsOptions) {
  write(1, 12);
  kube::LogQuery query;
  query.tail_lines = 7;
  EXPECT_EQ(read(query), "6\n7\n8\n9\n10\n11\n12\n");
  query.tail_lines = 0;
  EXPECT_EQ(read(query), "");
  query.tail_lines = 100;
  EXPECT_EQ(read(query).size(), 27u);
  query = {};
  query.since = WallTime(std::chrono::seconds(11));
  EXPECT_EQ(read(query), "11\n12\n");
  query.timestamps = true;
  query.limit_bytes = 33;
  EXPECT_EQ(read(query), "1970-01-01T00:00:11.000000000Z 11");
}

TEST_F(LogReaderTest, FollowsUntilTheContainerHasEnded) {
  write(1, 2);
  kube::LogQuery query;
  query.follow = true;
  const auto reader = open(query);
  EXPECT_EQ(loop_.await(reader->next()).value(), "1\n2\n");
  const auto more = loop_.at(loop_.now() + std::chrono::seconds(5), [this] {
    write(3, 20);  // into other files
    ended_ = true;
  });
  std::string rest;
  for (;;) {
    const auto piece = loop_.await(reader->next());
    ASSERT_TRUE(piece);
    if (!*piece) break;
    rest += **piece;
  }
  EXPECT_TRUE(rest.starts_with("3\n4\n")) << rest;
  EXPECT_TRUE(rest.ends_with("19\n20\n"));
  EXPECT_FALSE(loop_.cancel(more));
}

}  // namespace
}  // namespace dynamod::node
