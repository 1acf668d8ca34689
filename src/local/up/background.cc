// fork, setsid, and one byte through a pipe.
#include "local/up/background.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <system_error>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace dynamod::cli {

namespace {

constexpr int kKilled = 128;  // with the signal's number, as a shell says it

}  // namespace

Result<Background> Background::begin() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    return fail(Error::Kind::kUnavailable, "--detach: " + std::generic_category().message(errno));
  UniqueFd reader(ends[0]);
  UniqueFd writer(ends[1]);
  Background background;
  background.child_ = ::fork();
  if (background.child_ < 0)
    return fail(Error::Kind::kUnavailable, "--detach: " + std::generic_category().message(errno));
  // A reader such as `head` may leave early, which must not end the server. Unlike SIG_IGN, a
  // handler is not passed on to the pods.
  if (background.child_ == 0) std::signal(SIGPIPE, [](int) {});
  background.pipe_ = background.child_ == 0 ? std::move(writer) : std::move(reader);
  return background;
}

Result<> Background::wait() {
  std::signal(SIGINT, SIG_IGN);  // Ctrl-C reaches the child too, which ends its pods in order
  char done = 0;
  ssize_t got = 0;
  do {
    got = ::read(pipe_.get(), &done, 1);
  } while (got < 0 && errno == EINTR);
  if (got == 1) return {};
  int status = 0;
  while (::waitpid(child_, &status, 0) < 0 && errno == EINTR) {
  }
  if (!WIFEXITED(status)) std::exit(kKilled + WTERMSIG(status));
  const bool was_told_to = WEXITSTATUS(status) == 0;
  std::exit(was_told_to ? kKilled + SIGINT : WEXITSTATUS(status));
}

void Background::leave_terminal() {
  if (!pipe_.valid()) return;
  ::setsid();  // not before: until then Ctrl-C ends both
  const int nowhere = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(nowhere, fd);
  ::close(nowhere);
  (void)!::write(pipe_.get(), "k", 1);
  pipe_ = UniqueFd();
}

}  // namespace dynamod::cli
