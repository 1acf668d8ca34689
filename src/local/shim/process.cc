// From a specification to a running program: streams, keeper, view, execve. Between fork and exec
// this may use the heap, since the supervisor has one thread.
#include "local/shim/process.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <pty.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/system/descriptors.h"
#include "local/shim/descendants.h"
#include "local/shim/mounts.h"

namespace dynamod::shim {

namespace {

constexpr int kStartFailed = 128;  // as containerd says it
constexpr std::string_view kDefaultPath =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Real-time signals that the keeper takes for itself; SIGKILL cannot be passed on.
int end_all_signal() {
  return SIGRTMIN + 5;
}

int supervisor_died_signal() {
  return SIGRTMIN + 6;
}

struct Pipe {
  base::UniqueFd read_end;
  base::UniqueFd write_end;
};

Result<Pipe> make_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    return fail(Error::Kind::kUnavailable, "pipe: " + std::generic_category().message(errno));
  }
  return Pipe{base::UniqueFd(ends[0]), base::UniqueFd(ends[1])};
}

// Both ends of the program's three streams.
struct Streams {
  base::UniqueFd our_input, our_output, our_errors;
  base::UniqueFd input, output, errors;  // a terminal: input alone
};

Result<Streams> make_streams(const ProcessSpec& spec) {
  Streams streams;
  if (spec.tty) {
    int master = -1;
    int slave = -1;
    if (::openpty(&master, &slave, nullptr, nullptr, nullptr) != 0) {
      return fail(Error::Kind::kUnavailable,
                  "a terminal: " + std::generic_category().message(errno));
    }
    streams.our_output = base::UniqueFd(master);
    streams.input = base::UniqueFd(slave);
    ::fcntl(master, F_SETFD, FD_CLOEXEC);
    if (spec.stdin_open) streams.our_input = base::UniqueFd(::fcntl(master, F_DUPFD_CLOEXEC, 3));
  } else {
    TRY(Pipe output, make_pipe());
    TRY(Pipe errors, make_pipe());
    streams.our_output = std::move(output.read_end);
    streams.output = std::move(output.write_end);
    streams.our_errors = std::move(errors.read_end);
    streams.errors = std::move(errors.write_end);
    if (spec.stdin_open) {
      TRY(Pipe input, make_pipe());
      streams.our_input = std::move(input.write_end);
      streams.input = std::move(input.read_end);
    } else {
      streams.input = base::UniqueFd(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    }
  }
  for (const auto* ours : {&streams.our_input, &streams.our_output, &streams.our_errors}) {
    if (ours->valid()) ::fcntl(ours->get(), F_SETFL, O_NONBLOCK);
  }
  return streams;
}

std::vector<char*> pointers(std::vector<std::string>& texts) {
  std::vector<char*> out;
  for (auto& text : texts) out.push_back(text.data());
  out.push_back(nullptr);
  return out;
}

std::string_view path_of(const std::vector<std::string>& environment) {
  for (const std::string_view variable : environment) {
    if (variable.starts_with("PATH=")) return variable.substr(5);
  }
  return kDefaultPath;
}

bool is_program(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) &&
         ::access(path.c_str(), X_OK) == 0;
}

// Searches as runc does.
Result<std::string> find_program(const ProcessSpec& spec) {
  const std::string& name = spec.arguments.front();
  const std::string quoted = "exec: \"" + name + "\": ";
  if (name.contains('/')) {
    if (is_program(name)) return name;
    const int code = ::access(name.c_str(), F_OK) != 0 ? errno : EACCES;
    return fail(Error::Kind::kNotFound,
                quoted + (code == ENOENT ? "stat " + name + ": no such file or directory"
                                         : "permission denied"));
  }
  std::string_view folders = path_of(spec.environment);
  while (!folders.empty()) {
    const auto folder = folders.substr(0, folders.find(':'));
    folders.remove_prefix(std::min(folder.size() + 1, folders.size()));
    std::string path = std::string(folder) + "/" + name;
    if (!folder.empty() && is_program(path)) return path;
  }
  return fail(Error::Kind::kNotFound, quoted + "executable file not found in $PATH");
}

void say(int report, const std::string& problem) {
  [[maybe_unused]] const auto written = ::write(report, problem.data(), problem.size());
}

// In the program's own process, up to execve.
[[noreturn]] void become(ProcessSpec spec, const Streams& streams, int memory_group, int report) {
  ::setsid();
  if (memory_group >= 0 && ::write(memory_group, "0", 1) != 1) {
    say(report, "enter the memory limit: " + std::generic_category().message(errno));
    ::_exit(kStartFailed);
  }
  const bool terminal = spec.tty;
  if (terminal) ::ioctl(streams.input.get(), TIOCSCTTY, 0);
  ::dup2(streams.input.get(), 0);
  ::dup2(terminal ? streams.input.get() : streams.output.get(), 1);
  ::dup2(terminal ? streams.input.get() : streams.errors.get(), 2);
  for (int number = 1; number < NSIG; ++number) ::signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  const std::string folder = spec.folder.empty() ? "/" : spec.folder;
  if (::chdir(folder.c_str()) != 0) {
    say(report, "chdir to cwd (\"" + folder + "\"): " + std::generic_category().message(errno));
    ::_exit(kStartFailed);
  }
  const auto program = find_program(spec);
  if (!program) {
    say(report, program.error().message);
    ::_exit(kStartFailed);
  }
  const std::string& path = *program;
  ::execve(path.c_str(), pointers(spec.arguments).data(), pointers(spec.environment).data());
  say(report, "exec " + path + ": " + std::generic_category().message(errno));
  ::_exit(kStartFailed);
}

[[noreturn]] void end_with(int code, Leftovers leftovers) {
  if (leftovers == Leftovers::kEnd) {
    end_descendants([](void*, pid_t, int) {}, nullptr);
  }
  ::_exit(code);
}

// The keeper's whole life after the program has started.
[[noreturn]] void keep(pid_t program, Leftovers leftovers) {
  sigset_t all;
  sigfillset(&all);
  for (;;) {
    siginfo_t info{};
    const int number = ::sigwaitinfo(&all, &info);
    if (number == end_all_signal() || number == supervisor_died_signal()) {
      end_with(128 + SIGKILL, Leftovers::kEnd);
    }
    if (number > 0 && number != SIGCHLD) {
      ::kill(program, number);
      continue;
    }
    int status = 0;
    pid_t ended = 0;
    while ((ended = ::waitpid(-1, &status, WNOHANG)) > 0) {
      if (ended == program) end_with(exit_code_of(status), leftovers);
    }
  }
}

// Leaves open what the program needs and nothing else of the supervisor's.
void close_others(const Streams& streams, int memory_group, int report) {
  std::vector<int> kept{report};
  if (memory_group >= 0) kept.push_back(memory_group);
  for (const auto* stream : {&streams.input, &streams.output, &streams.errors}) {
    if (stream->valid()) kept.push_back(stream->get());
  }
  std::ranges::sort(kept);
  unsigned next = 3;
  for (const int fd : kept) {
    const auto number = static_cast<unsigned>(fd);
    if (number > next) base::close_descriptors(next, number - 1);
    next = std::max(next, number + 1);
  }
  base::close_descriptors(next, ~0U);
}

[[noreturn]] void be_keeper(const ProcessSpec& spec, const Surroundings& around, Streams& streams,
                            int report, Leftovers leftovers) {
  ::setsid();
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  close_others(streams, around.memory_group, report);
  Result<> seen;
  if (around.join != 0) {
    seen = enter_view_of(around.join);
  } else if (!around.mounts.empty()) {
    seen = enter_own_view({.mounts = around.mounts,
                           .stage = around.stage,
                           .host_name = around.host_name,
                           .folder = spec.folder});
  }
  if (!seen) {
    say(report, seen.error().message);
    ::_exit(kStartFailed);
  }
  ::prctl(PR_SET_PDEATHSIG, supervisor_died_signal());  // a new user namespace would unset it
  const pid_t program = ::fork();
  if (program == 0) become(spec, streams, around.memory_group, report);
  if (program < 0) {
    say(report, "fork: " + std::generic_category().message(errno));
    ::_exit(kStartFailed);
  }
  streams = {};
  ::close(report);
  if (around.memory_group >= 0) ::close(around.memory_group);
  keep(program, leftovers);
}

}  // namespace

void Process::signal(int number) const {
  ::kill(keeper, number == SIGKILL ? end_all_signal() : number);
}

Result<Process> start_process(const ProcessSpec& spec, const Surroundings& around,
                              Leftovers leftovers) {
  TRY(Streams streams, make_streams(spec));
  TRY(Pipe report, make_pipe());
  const pid_t keeper = ::fork();
  if (keeper == 0) be_keeper(spec, around, streams, report.write_end.release(), leftovers);
  if (keeper < 0) {
    return fail(Error::Kind::kUnavailable, "fork: " + std::generic_category().message(errno));
  }
  report.write_end = {};
  std::string problem;
  std::array<char, 1024> chunk;
  for (;;) {  // ends when the program has started, or all who might have a problem are gone
    const ssize_t got = ::read(report.read_end.get(), chunk.data(), chunk.size());
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) break;
    problem.append(chunk.data(), static_cast<std::size_t>(got));
  }
  if (!problem.empty()) return fail(Error::Kind::kInvalid, problem);  // SIGCHLD reaps the keeper
  return Process{keeper, std::move(streams.our_input), std::move(streams.our_output),
                 std::move(streams.our_errors), spec.tty};
}

int exit_code_of(int wait_status) {
  return WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 128 + WTERMSIG(wait_status);
}

}  // namespace dynamod::shim
