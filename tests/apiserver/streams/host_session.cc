// The program's descriptors are read only when somebody asks for output: so it is held back by a
// client that reads slowly.
#include "host_session.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>
#include <utility>
#include <vector>

#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <boost/asio/redirect_error.hpp>
#include <fcntl.h>
#include <pty.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/notifier.h"

namespace dynamod::tests {

namespace {

using Descriptor = net::posix::basic_stream_descriptor<Executor>;
using kube::ExecOutput;

struct Programs {
  pid_t pid = 0;
  int in = -1;
  int out = -1;
  int err = -1;  // none with a terminal
};

// Between fork and exec only what is safe there.
[[noreturn]] void become(const std::string& folder, char* const* arguments) {
  ::signal(SIGPIPE, SIG_DFL);
  if (::chdir(folder.c_str()) == 0) ::execvp(arguments[0], arguments);
  constexpr std::string_view kText = "the program does not start\n";
  [[maybe_unused]] const auto written = ::write(2, kText.data(), kText.size());
  ::_exit(127);
}

Result<Programs> spawn(const std::string& folder, const kube::ExecQuery& query) {
  std::vector<std::string> words = query.command;
  if (words.empty()) words = {"cat"};  // attached
  std::vector<char*> arguments;
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  Programs made;
  if (query.tty) {
    int terminal = -1;
    made.pid = ::forkpty(&terminal, nullptr, nullptr, nullptr);
    if (made.pid == 0) become(folder, arguments.data());
    made.out = terminal;
    made.in = ::fcntl(terminal, F_DUPFD_CLOEXEC, 0);
  } else {
    std::array<std::array<int, 2>, 3> pipes{};
    for (auto& pipe : pipes) {
      if (::pipe2(pipe.data(), O_CLOEXEC) != 0)
        return fail(Error::Kind::kUnavailable, std::generic_category().message(errno));
    }
    made.pid = ::fork();
    if (made.pid == 0) {
      ::setsid();
      ::dup2(pipes[0][0], 0);
      ::dup2(pipes[1][1], 1);
      ::dup2(pipes[2][1], 2);
      become(folder, arguments.data());
    }
    for (const int ours : {pipes[0][0], pipes[1][1], pipes[2][1]}) ::close(ours);
    made.in = pipes[0][1];
    made.out = pipes[1][0];
    made.err = pipes[2][0];
  }
  if (made.pid < 0) return fail(Error::Kind::kUnavailable, std::generic_category().message(errno));
  return made;
}

class HostSession final : public kube::ExecSession {
 public:
  HostSession(const Executor& executor, const Programs& made, bool stdin_open)
      : pid_(made.pid), in_(executor, made.in), changed_(std::make_shared<Notifier>(executor)) {
    outputs_.emplace_back(Output{Descriptor(executor, made.out), ExecOutput::Kind::kStdout});
    if (made.err >= 0)
      outputs_.emplace_back(Output{Descriptor(executor, made.err), ExecOutput::Kind::kStderr});
    const int pidfd = static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0U));
    outputs_.emplace_back(Output{Descriptor(executor, pidfd), ExecOutput::Kind::kExited});
    for (auto& output : outputs_) output.file.non_blocking(true);
    in_.non_blocking(true);
    if (!stdin_open && made.err >= 0) in_.close();
  }

  ~HostSession() override {
    if (pid_ == 0) return;
    ::kill(-pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }

  Async<ExecOutput> next() override {
    for (;;) {
      bool all_read = true;
      for (Output& output : outputs_) {
        if (output.kind == ExecOutput::Kind::kExited) {
          if (!all_read) continue;
          siginfo_t end{};
          ::waitid(P_PID, static_cast<id_t>(pid_), &end, WEXITED | WNOHANG);
          if (end.si_pid == 0) continue;
          pid_ = 0;
          const int code = end.si_code == CLD_EXITED ? end.si_status : 128 + end.si_status;
          co_return ExecOutput{.kind = ExecOutput::Kind::kExited, .exit_code = code};
        }
        if (output.ended) continue;
        const ssize_t count = ::read(output.file.native_handle(), buffer_.data(), buffer_.size());
        if (count > 0) {
          co_return ExecOutput{.kind = output.kind,
                               .bytes = {buffer_.data(), static_cast<std::size_t>(count)}};
        }
        // A terminal says EIO when its last program has gone.
        output.ended = count == 0 || errno != EAGAIN;
        if (!output.ended) all_read = false;
      }
      watch(all_read);
      co_await changed_->wait();
    }
  }

  Async<> write_stdin(std::string bytes) override {
    for (std::size_t done = 0; done < bytes.size();) {
      const ssize_t count = ::write(in_.native_handle(), bytes.data() + done, bytes.size() - done);
      if (count >= 0) {
        done += static_cast<std::size_t>(count);
        continue;
      }
      if (errno != EAGAIN) co_return fail(Error::Kind::kUnavailable, "the program reads no more");
      co_await in_.async_wait(Descriptor::wait_write, net::use_awaitable_t<Executor>());
    }
    co_return Result<>();
  }

  void close_stdin() override { in_.close(); }

  void resize(std::uint16_t columns, std::uint16_t rows) override {
    const winsize size{.ws_row = rows, .ws_col = columns, .ws_xpixel = 0, .ws_ypixel = 0};
    ::ioctl(outputs_.front().file.native_handle(), TIOCSWINSZ, &size);
  }

 private:
  struct Output {
    Descriptor file;
    ExecOutput::Kind kind;
    bool ended = false;
    bool watched = false;
  };

  // Wakes next() once there is something. The end of the program counts when all is read.
  void watch(bool wants_end) {
    for (Output& output : outputs_) {
      const bool is_end = output.kind == ExecOutput::Kind::kExited;
      if (output.ended || output.watched || (is_end && !wants_end)) continue;
      output.watched = true;
      output.file.async_wait(Descriptor::wait_read,
                             [changed = changed_, &output](const boost::system::error_code& error) {
                               if (error) return;  // closed: the session has gone
                               output.watched = false;
                               changed->notify();
                             });
    }
  }

  pid_t pid_;
  Descriptor in_;
  std::vector<Output> outputs_;
  std::shared_ptr<Notifier> changed_;
  std::array<char, kStreamReadMax> buffer_{};
};

}  // namespace

Result<std::unique_ptr<kube::ExecSession>> start_program(const Executor& executor,
                                                         const std::string& folder,
                                                         const kube::ExecQuery& query) {
  TRY(const Programs made, spawn(folder, query));
  return std::make_unique<HostSession>(executor, made, query.stdin_open);
}

}  // namespace dynamod::tests
