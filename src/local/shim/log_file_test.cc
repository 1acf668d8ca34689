// What is in the log files, and that they stay small.
#include "local/shim/log_file.h"

#include <filesystem>
#include <fstream>
#include <sstream>

namespace dynamod::shim {
namespace {

constexpr std::int64_t kNow = 1'767'322'800'000'000'042;

class LogFileTest : public ::testing::Test {
 protected:
  LogFileTest() {
    std::string name = ::testing::TempDir() + "log-file-XXXXXX";
    folder_ = ::mkdtemp(name.data());
  }

  ~LogFileTest() override { std::filesystem::remove_all(folder_); }

  [[nodiscard]] std::string path() const { return folder_ + "/main"; }

  [[nodiscard]] std::string text(int number) const {
    std::ostringstream out;
    out << std::ifstream(path() + "." + std::to_string(number)).rdbuf();
    return out.str();
  }

  std::string folder_;
};

TEST_F(LogFileTest, EachLineHasItsTimeAndStream) {
  LogFile log(path());
  log.write(LogStream::kStdout, "one\ntw", kNow);
  log.write(LogStream::kStderr, "error\n", kNow);
  log.write(LogStream::kStdout, "o\n\nthree", kNow);
  log.finish(kNow);
  EXPECT_EQ(text(0),
            "2026-01-02T03:00:00.000000042Z stdout F one\n"
            "2026-01-02T03:00:00.000000042Z stderr F error\n"
            "2026-01-02T03:00:00.000000042Z stdout F two\n"
            "2026-01-02T03:00:00.000000042Z stdout F \n"
            "2026-01-02T03:00:00.000000042Z stdout P three\n");
}

TEST_F(LogFileTest, ALongLineIsCutIntoPieces) {
  LogFile log(path());
  log.write(LogStream::kStdout, std::string(kLogLineMax + 1, 'x') + "\n", kNow);
  EXPECT_EQ(text(0), "2026-01-02T03:00:00.000000042Z stdout P " + std::string(kLogLineMax, 'x') +
                         "\n2026-01-02T03:00:00.000000042Z stdout F x\n");
}

TEST_F(LogFileTest, TheOldestFilesGo) {
  LogFile log(path(), 100);
  for (int i = 0; i < 40; ++i) log.write(LogStream::kStdout, std::to_string(i) + "\n", kNow);
  std::size_t files = 0;
  for ([[maybe_unused]] const auto& file : std::filesystem::directory_iterator(folder_)) ++files;
  EXPECT_EQ(files, static_cast<std::size_t>(kLogFilesMax));
  EXPECT_THAT(text(13), ::testing::HasSubstr(" 39\n"));
}

TEST_F(LogFileTest, WhatTheDiskDoesNotTakeIsCounted) {
  LogFile nowhere(folder_ + "/missing/main");
  nowhere.write(LogStream::kStdout, "a\nb\n", kNow);
  std::filesystem::create_directory(folder_ + "/missing");
  nowhere.write(LogStream::kStdout, "c\n", kNow);
  std::ostringstream out;
  out << std::ifstream(folder_ + "/missing/main.0").rdbuf();
  EXPECT_EQ(out.str(),
            "2026-01-02T03:00:00.000000042Z stderr F dynamod: 2 log lines are lost here: the disk "
            "took no more\n2026-01-02T03:00:00.000000042Z stdout F c\n");
}

}  // namespace
}  // namespace dynamod::shim
