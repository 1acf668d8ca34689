// The node's side of a real supervisor with real programs. This test program is also the
// supervisor: see main().
#include "local/node/shim_runtime.h"

#include <csignal>

#include "base/system/folders.h"
#include "base/with_timeout.h"
#include "local/shim/pod_shim.h"
#include "testing/real_loop.h"

namespace dynamod::node {
namespace {

using kube::ExecOutput;

class ShimRuntimeTest : public ::testing::Test {
 protected:
  ShimRuntimeTest() {
    // As long as a user's folder may be: longer than the name of a socket.
    std::string name = ::testing::TempDir() + "shim-runtime-XXXXXX";
    root_ = ::mkdtemp(name.data());
    folder_ = root_ + "/" + std::string(120, 'x');
    EXPECT_TRUE(folders_->make(folder_));
  }

  ~ShimRuntimeTest() override {
    if (auto found = loop_.await(runtime_.find(folder_)); found) {
      EXPECT_TRUE(loop_.await((*found)->end()));
    }
    loop_.await(runtime_.stop());
    EXPECT_TRUE(folders_->remove(root_));
  }

  [[nodiscard]] shim::StartRequest shell(const std::string& script) const {
    return {.id = "run",
            .name = "main",
            .log_path = folder_ + "/main",
            .process = {.arguments = {"sh", "-c", script}, .environment = {"PATH=/usr/bin:/bin"}}};
  }

  shim::RunStatus wait_for_end(PodSupervisor& supervisor) {
    for (;;) {
      const auto runs = loop_.await(supervisor.next_runs());
      EXPECT_TRUE(runs);
      if (!runs) return {};
      if (runs->size() == 1 && !runs->front().running) return runs->front();
    }
  }

  testing::RealLoop loop_;
  std::unique_ptr<Folders> folders_ = make_real_folders();
  std::unique_ptr<Processes> processes_ = make_real_processes(loop_.executor(), loop_.clock());
  std::unique_ptr<LocalSockets> sockets_ = make_local_sockets(loop_.executor());
  ShimRuntime runtime_{loop_.executor(), *processes_, *sockets_, "/proc/self/exe"};
  std::string root_;
  std::string folder_;
};

TEST_F(ShimRuntimeTest, APodOutlivesTheNodeThatStartedIt) {
  EXPECT_EQ(loop_.await(runtime_.find(folder_)).error().kind, Error::Kind::kNotFound);
  {
    const auto supervisor = loop_.await(runtime_.create(folder_));
    ASSERT_TRUE(supervisor) << supervisor.error().message;
    ASSERT_TRUE(loop_.await((*supervisor)->start(shell("read line; exit 5"))));
  }
  const auto found = loop_.await(runtime_.find(folder_));
  ASSERT_TRUE(found);
  EXPECT_EQ(wait_for_end(**found).exit_code, 5);
  EXPECT_FALSE(loop_.await(runtime_.create(folder_)));  // one supervisor for each pod
}

TEST_F(ShimRuntimeTest, SilenceIsATimeoutAndNotTheSupervisorsExit) {
  const auto supervisor = loop_.await(runtime_.create(folder_)).value();
  ASSERT_TRUE(loop_.await(supervisor->next_runs()));
  const auto runs = loop_.await(
      with_timeout(loop_.clock(), std::chrono::milliseconds(20), "runs", supervisor->next_runs()));
  ASSERT_FALSE(runs);
  EXPECT_EQ(runs.error().kind, Error::Kind::kTimeout);
}

TEST_F(ShimRuntimeTest, AnExecTalksBothWays) {
  const auto supervisor = loop_.await(runtime_.create(folder_));
  ASSERT_TRUE(supervisor);
  ASSERT_TRUE(loop_.await((*supervisor)->start(shell("exec sleep 1000"))));
  shim::ExecRequest request{"run", shell("cat; echo bad >&2; exit 4").process};
  request.process.stdin_open = true;
  const auto session = loop_.await((*supervisor)->exec(std::move(request)));
  ASSERT_TRUE(session) << session.error().message;
  ASSERT_TRUE(loop_.await((*session)->write_stdin(std::string(200'000, 'a'))));
  (*session)->close_stdin();
  std::size_t output = 0;
  std::string errors;
  for (;;) {
    const auto piece = loop_.await((*session)->next());
    ASSERT_TRUE(piece) << piece.error().message;
    if (piece->kind == ExecOutput::Kind::kStdout) output += piece->bytes.size();
    if (piece->kind == ExecOutput::Kind::kStderr) errors += piece->bytes;
    if (piece->kind != ExecOutput::Kind::kExited) continue;
    EXPECT_EQ(piece->exit_code, 4);
    break;
  }
  EXPECT_EQ(output, 200'000u);
  EXPECT_EQ(errors, "bad\n");
  ASSERT_TRUE(loop_.await((*supervisor)->signal("run", SIGTERM)));
  EXPECT_EQ(wait_for_end(**supervisor).exit_code, 128 + SIGTERM);
}

}  // namespace
}  // namespace dynamod::node

int main(int argc, char** argv) {
  if (dynamod::shim::is_pod_shim(argc, argv)) return dynamod::shim::run_pod_shim(argc, argv);
  ::testing::InitGoogleMock(&argc, argv);
  return RUN_ALL_TESTS();
}
