// Polls, because a blocking read would stop the drawing.
#include "cli/plugin/quit_key.h"

#include <csignal>

#include <poll.h>
#include <unistd.h>

namespace dynamod::plugin {

namespace {

constexpr Duration kKeyPeriod = std::chrono::milliseconds(50);

}  // namespace

QuitKey::QuitKey(const Context& context) : clock_(context.clock), tasks_(context.executor) {
  termios mode{};
  if (::tcgetpgrp(STDIN_FILENO) != ::getpgrp() || ::tcgetattr(STDIN_FILENO, &mode) != 0) return;
  saved_ = mode;
  mode.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  if (::tcsetattr(STDIN_FILENO, TCSANOW, &mode) == 0) tasks_.spawn("read keys", read_keys());
}

Task<> QuitKey::stop() {
  co_await tasks_.stop();
  if (saved_) ::tcsetattr(STDIN_FILENO, TCSANOW, &*saved_);
}

Async<> QuitKey::read_keys() {
  for (char key = 0; key != 'q';) {
    // After Ctrl-Z, the shell has changed the terminal's mode, and a read could block or stop us.
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    const bool has_key = ::tcgetpgrp(STDIN_FILENO) == ::getpgrp() && ::poll(&input, 1, 0) == 1;
    if (!has_key || ::read(STDIN_FILENO, &key, 1) != 1) co_await clock_.sleep_for(kKeyPeriod);
  }
  ::kill(::getpid(), SIGINT);
  co_return Result<>();
}

}  // namespace dynamod::plugin
