// How a supervisor comes to be: away from its starter, with its socket and its signals.
#include "local/shim/pod_shim.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "local/shim/mounts.h"
#include "local/shim/supervisor.h"

namespace dynamod::shim {

namespace {

int complain(const std::string& problem) {
  std::fprintf(stderr, "dynamod pod-shim: %s\n", problem.c_str());
  return 1;
}

std::string text_of(int code) {
  return std::generic_category().message(code);
}

// A relative name, since the names of sockets are short and the folder's may not be.
Result<base::UniqueFd> listen_here() {
  base::UniqueFd listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  kShimSocket.copy(address.sun_path, sizeof(address.sun_path) - 1);
  ::unlink(address.sun_path);
  ::umask(0077);
  if (!listener.valid() ||
      ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0) {
    return fail(Error::Kind::kUnavailable, "listen: " + text_of(errno));
  }
  ::umask(0022);
  return listener;
}

base::UniqueFd take_over_signals() {
  sigset_t all;
  sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  sigset_t heard;
  sigemptyset(&heard);
  sigaddset(&heard, SIGCHLD);
  sigaddset(&heard, SIGTERM);
  return base::UniqueFd(::signalfd(-1, &heard, SFD_CLOEXEC | SFD_NONBLOCK));
}

// In a session of its own, with nothing open that its starter has.
[[noreturn]] void be_supervisor(base::UniqueFd listener, base::UniqueFd lock, int ready) {
  ::setsid();
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  ::prctl(PR_SET_NAME, "dynamod-pod");
  const int nothing = ::open("/dev/null", O_RDWR);
  for (const int stream : {0, 1, 2}) ::dup2(nothing, stream);
  if (nothing > 2) ::close(nothing);
  base::UniqueFd signals = take_over_signals();
  [[maybe_unused]] const auto told = ::write(ready, "1", 1);
  ::close(ready);
  supervise(std::move(listener), std::move(signals));
  ::_exit(lock.valid() ? 0 : 1);
}

int start_supervisor(const char* folder) {
  if (::chdir(folder) != 0) return complain(std::string(folder) + ": " + text_of(errno));
  base::UniqueFd lock(::open("shim.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock.valid() || ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    return complain(std::string(folder) + ": another supervisor has this pod");
  }
  ::unlink(std::string(kShimLastRuns).c_str());
  auto listener = listen_here();
  if (!listener) return complain(listener.error().message);
  std::array<int, 2> ready{};
  if (::pipe2(ready.data(), O_CLOEXEC) != 0) return complain(text_of(errno));
  const pid_t child = ::fork();
  if (child == 0) be_supervisor(*std::move(listener), std::move(lock), ready[1]);
  if (child < 0) return complain("fork: " + text_of(errno));
  ::close(ready[1]);
  char answer = 0;
  return ::read(ready[0], &answer, 1) == 1 ? 0 : complain("it ended at once");
}

int check_views(const char* folder) {
  // One place in the root and one in a folder, so that all steps are tried.
  const std::vector<Mount> mounts{{folder, "/dynamod-check", true},
                                  {folder, "/etc/dynamod/check", true}};
  const auto view =
      enter_own_view({.mounts = mounts, .stage = folder, .host_name = "check", .folder = ""});
  return view ? 0 : complain(view.error().message);
}

}  // namespace

bool is_pod_shim(int argc, char** argv) {
  return argc > 1 && argv[1] == kPodShimCommand;
}

int run_pod_shim(int argc, char** argv) {
  if (argc == 3) return start_supervisor(argv[2]);
  if (argc == 4 && std::string_view(argv[2]) == "--check") return check_views(argv[3]);
  return complain("usage: dynamod pod-shim FOLDER (dynamod starts it by itself)");
}

}  // namespace dynamod::shim
