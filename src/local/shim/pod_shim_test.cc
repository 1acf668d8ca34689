// A real supervisor with real programs. This test program is also the supervisor: see main().
#include "local/shim/pod_shim.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/system/unique_fd.h"
#include "local/shim/memory_group.h"
#include "local/shim/protocol.h"

namespace dynamod::shim {
namespace {

using ::testing::HasSubstr;

// The node's side, one request at a time.
class Connection {
 public:
  explicit Connection(const std::string& folder)
      : socket_(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    const std::string path = folder + "/" + std::string(kShimSocket);
    path.copy(address.sun_path, sizeof(address.sun_path) - 1);
    connected_ =
        ::connect(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
  }

  [[nodiscard]] bool connected() const { return connected_; }

  void send(FrameKind kind, std::string_view fields = {}) {
    const std::string bytes = encode_frame(kind, fields);
    ASSERT_EQ(::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
  }

  // kEnd, when the supervisor has gone.
  Frame next() {
    Frame frame;
    for (;;) {
      const auto whole = reader_.next(frame);
      if (!whole) return {FrameKind::kFailed, whole.error().message};
      if (*whole) return frame;
      std::array<char, 4096> chunk;
      const ssize_t got = ::read(socket_.get(), chunk.data(), chunk.size());
      if (got <= 0) return {FrameKind::kEnd};
      reader_.feed({chunk.data(), static_cast<std::size_t>(got)});
    }
  }

  // The answer to a request: "" or what is wrong.
  std::string ask(FrameKind kind, std::string_view fields = {}) {
    send(kind, fields);
    const Frame answer = next();
    return answer.kind == FrameKind::kDone ? "" : answer.fields + "?";
  }

 private:
  base::UniqueFd socket_;
  FrameReader reader_;
  bool connected_ = false;
};

class PodShimTest : public ::testing::Test {
 protected:
  PodShimTest() {
    std::string name = ::testing::TempDir() + "pod-shim-XXXXXX";
    folder_ = ::mkdtemp(name.data());
    const pid_t child = ::fork();
    if (child == 0) {
      ::execl("/proc/self/exe", "shim_test", "pod-shim", folder_.c_str(), nullptr);
      ::_exit(127);
    }
    int status = 0;
    ::waitpid(child, &status, 0);
    EXPECT_EQ(status, 0);
  }

  ~PodShimTest() override {
    Connection last(folder_);
    if (last.connected()) EXPECT_EQ(last.ask(FrameKind::kEnd), "");
    std::filesystem::remove_all(folder_);
  }

  [[nodiscard]] StartRequest shell(const std::string& script) const {
    return {.id = "run-1",
            .name = "main",
            .log_path = folder_ + "/main",
            .process = {.arguments = {"sh", "-c", script},
                        .environment = {"PATH=/usr/bin:/bin", "GREETING=hello"}}};
  }

  // The runs once none runs any more.
  static std::vector<RunStatus> wait_for_end(Connection& connection) {
    EXPECT_EQ(connection.ask(FrameKind::kWatch), "");
    for (;;) {
      const Frame frame = connection.next();
      if (frame.kind != FrameKind::kRuns) return {};
      auto runs = decode_runs(frame.fields);
      if (!runs) return {};
      if (std::ranges::none_of(*runs, &RunStatus::running)) return *std::move(runs);
    }
  }

  [[nodiscard]] std::string read(const std::string& name) const {
    std::ostringstream out;
    out << std::ifstream(folder_ + "/" + name).rdbuf();
    return out.str();
  }

  // Once the program has written it.
  [[nodiscard]] pid_t pid_in(const std::string& name) const {
    std::string text;
    while (!text.ends_with('\n')) {
      ::poll(nullptr, 0, 5);
      text = read(name);
    }
    return std::stoi(text);
  }

  static bool runs(pid_t pid) {
    std::ostringstream out;
    out << std::ifstream("/proc/" + std::to_string(pid) + "/stat").rdbuf();
    return !out.str().empty() && !out.str().contains(") Z ");
  }

  std::string folder_;
};

TEST_F(PodShimTest, KeepsLogAndExitCodeForWhoeverComesNext) {
  {
    Connection node(folder_);
    ASSERT_EQ(node.ask(FrameKind::kStart, encode(shell("echo $GREETING; echo bad >&2; exit 3"))),
              "");
  }  // the node is killed
  Connection again(folder_);
  const std::vector<RunStatus> ended = wait_for_end(again);
  ASSERT_EQ(ended.size(), 1u);
  EXPECT_EQ(ended[0].exit_code, 3);
  EXPECT_EQ(ended[0].name, "main");
  EXPECT_GE(ended[0].finished_ns, ended[0].started_ns);
  EXPECT_THAT(read("main.0"), HasSubstr("stdout F hello\n"));
  EXPECT_THAT(read("main.0"), HasSubstr("stderr F bad\n"));
  again.send(FrameKind::kForget, FieldWriter().text("run-1").take());
  EXPECT_EQ(again.next().kind, FrameKind::kDone);
}

TEST_F(PodShimTest, NothingIsLeftOfAContainerThatEnds) {
  Connection node(folder_);
  const std::string script = "setsid sh -c 'echo $$ > " + folder_ +
                             "/pid; exec sleep 1000' & "
                             "while ! [ -s " +
                             folder_ + "/pid ]; do sleep 0.01; done; exit 0";
  ASSERT_EQ(node.ask(FrameKind::kStart, encode(shell(script))), "");
  ASSERT_EQ(wait_for_end(node).size(), 1u);
  EXPECT_FALSE(runs(pid_in("pid")));
}

TEST_F(PodShimTest, EndKillsWhatIgnoresSignals) {
  Connection node(folder_);
  const std::string script =
      "trap '' TERM; echo $$ > " + folder_ + "/pid; while :; do sleep 1; done";
  ASSERT_EQ(node.ask(FrameKind::kStart, encode(shell(script))), "");
  const pid_t pid = pid_in("pid");
  EXPECT_EQ(node.ask(FrameKind::kSignal, FieldWriter().text("run-1").number(SIGTERM).take()), "");
  EXPECT_TRUE(runs(pid));
  EXPECT_EQ(node.ask(FrameKind::kEnd), "");
  EXPECT_FALSE(runs(pid));
}

TEST_F(PodShimTest, SaysWhyAProgramDoesNotStart) {
  Connection node(folder_);
  StartRequest request = shell("");
  request.process.arguments = {"no-such-program"};
  EXPECT_EQ(node.ask(FrameKind::kStart, encode(request)),
            "exec: \"no-such-program\": executable file not found in $PATH?");
  request.process.arguments = {"/no/such"};
  EXPECT_EQ(node.ask(FrameKind::kStart, encode(request)),
            "exec: \"/no/such\": stat /no/such: no such file or directory?");
}

TEST_F(PodShimTest, AnExecHasItsOwnStreamsAndExitCode) {
  Connection node(folder_);
  ASSERT_EQ(node.ask(FrameKind::kStart, encode(shell("exec sleep 1000"))), "");
  ExecRequest request{"run-1", shell("cat; exit 4").process};
  request.process.stdin_open = true;
  Connection exec(folder_);
  ASSERT_EQ(exec.ask(FrameKind::kExec, encode(request)), "");
  exec.send(FrameKind::kStdin, "some bytes");
  exec.send(FrameKind::kStdinEnd);
  std::string output;
  Frame frame = exec.next();
  for (; frame.kind == FrameKind::kStdout; frame = exec.next()) output += frame.fields;
  EXPECT_EQ(output, "some bytes");
  ASSERT_EQ(frame.kind, FrameKind::kExited);
  EXPECT_EQ(FieldReader(frame.fields).number(), 4);
}

TEST_F(PodShimTest, AContainerSeesItsMounts) {
  std::filesystem::create_directories(folder_ + "/stage");
  std::filesystem::create_directories(folder_ + "/volume");
  std::ofstream(folder_ + "/volume/file") << "in the volume\n";
  Connection node(folder_);
  StartRequest request = shell(
      "cat /dynamod-new/place/file /etc/dynamod-new/file; ls /etc/passwd; echo x > "
      "/dynamod-new/place/y; pwd; exit 5");
  request.process.folder = "/dynamod-work/of/the/image";  // the machine has none
  request.stage = folder_ + "/stage";
  request.host_name = "pod-name";
  request.mounts = {{folder_ + "/volume", "/dynamod-new/place", true},
                    {folder_ + "/volume", "/etc/dynamod-new", false}};
  const std::string problem = node.ask(FrameKind::kStart, encode(request));
  if (problem.contains("not permitted")) GTEST_SKIP() << problem;
  ASSERT_EQ(problem, "");
  const std::vector<RunStatus> ended = wait_for_end(node);
  ASSERT_EQ(ended.size(), 1u);
  EXPECT_EQ(ended[0].exit_code, 5);
  const std::string log = read("main.0");
  EXPECT_THAT(log, HasSubstr("in the volume\n"));
  EXPECT_THAT(log, HasSubstr("/etc/passwd\n"));
  EXPECT_THAT(log, HasSubstr("Read-only file system"));
  EXPECT_THAT(log, HasSubstr("/dynamod-work/of/the/image\n"));
  EXPECT_FALSE(std::filesystem::exists("/dynamod-work"));
  EXPECT_FALSE(std::filesystem::exists("/dynamod-new"));
  EXPECT_FALSE(std::filesystem::exists("/etc/dynamod-new"));
}

TEST_F(PodShimTest, AMemoryLimitHolds) {
  if (!MemoryGroup::make("pod-shim-test", 1 << 20)) GTEST_SKIP() << "no control groups here";
  Connection node(folder_);
  // The shell's own variable grows to 256 MB.
  StartRequest request =
      shell("x=xxxxxxxxxxxxxxxx; i=0; while [ $i -lt 24 ]; do x=$x$x; i=$((i+1)); done; exit 0");
  request.id = "pod-shim-test-" + std::to_string(::getpid());
  request.memory_bytes_max = 64 << 20;
  ASSERT_EQ(node.ask(FrameKind::kStart, encode(request)), "");
  const std::vector<RunStatus> ended = wait_for_end(node);
  ASSERT_EQ(ended.size(), 1u);
  EXPECT_EQ(ended[0].exit_code, 137);
  EXPECT_TRUE(ended[0].out_of_memory);
}

}  // namespace
}  // namespace dynamod::shim

int main(int argc, char** argv) {
  if (dynamod::shim::is_pod_shim(argc, argv)) return dynamod::shim::run_pod_shim(argc, argv);
  ::testing::InitGoogleMock(&argc, argv);
  return RUN_ALL_TESTS();
}
