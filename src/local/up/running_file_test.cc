// Real processes: this one, and a child that ends when it is told to.
#include "local/up/running_file.h"

#include <csignal>
#include <filesystem>

#include <sys/wait.h>
#include <unistd.h>

namespace dynamod::cli {
namespace {

class RunningFile : public ::testing::Test {
 protected:
  ~RunningFile() override { std::filesystem::remove(path_); }

  std::unique_ptr<Files> files_ = make_real_files();
  std::string path_ =
      std::filesystem::temp_directory_path() / ("dynamod-running-" + std::to_string(::getpid()));
};

TEST_F(RunningFile, FindsTheProcessThatWroteIt) {
  EXPECT_EQ(find_running(*files_, path_), std::nullopt);
  ASSERT_TRUE(write_running_file(*files_, path_));
  const auto found = find_running(*files_, path_);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->pid, ::getpid());
}

TEST_F(RunningFile, APidUsedAgainIsNotOurs) {
  ASSERT_TRUE(
      files_->write(path_, R"({"pid":)" + std::to_string(::getpid()) + R"(,"started":"1"})"));
  EXPECT_EQ(find_running(*files_, path_), std::nullopt);
  ASSERT_TRUE(files_->write(path_, "garbage"));
  EXPECT_EQ(find_running(*files_, path_), std::nullopt);
}

TEST_F(RunningFile, EndsAProcess) {
  const pid_t child = ::fork();
  if (child == 0) {
    ::signal(SIGTERM, SIG_DFL);
    for (;;) ::pause();
  }
  const Result<> ended = end_process({.pid = child, .started = ""}, std::chrono::seconds(60));
  EXPECT_TRUE(ended) << ended.error().message;
  ASSERT_TRUE(files_->write(path_, R"({"pid":)" + std::to_string(child) + R"(,"started":""})"));
  EXPECT_EQ(find_running(*files_, path_), std::nullopt) << "it has ended; nobody has reaped it yet";
  int status = 0;
  ::waitpid(child, &status, 0);
  EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM);
}

}  // namespace
}  // namespace dynamod::cli
