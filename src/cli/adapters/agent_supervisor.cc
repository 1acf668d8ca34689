// The parent has no thread and no loop: it blocks its signals, and waits for them.
#include "cli/adapters/agent_supervisor.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <string>
#include <system_error>

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace dynamod::cli {

namespace {

// The pause doubles while the agent ends sooner than this after its start.
constexpr std::chrono::seconds kAgentRestartPauseMax(30);
constexpr std::chrono::seconds kAgentRestartPauseMin(1);
constexpr unsigned kWatchdogSeconds = 60;
constexpr Duration kWatchdogPeriod = std::chrono::seconds(5);

struct AgentExit {
  std::string cause;
  bool was_requested = false;
};

std::string agent_exit_cause(int status) {
  if (WIFEXITED(status)) return fmt::format("exited with status {}", WEXITSTATUS(status));
  if (WTERMSIG(status) == SIGALRM) return fmt::format("hung for {} s", kWatchdogSeconds);
  return fmt::format("was killed by signal {}", WTERMSIG(status));
}

// Passes stop signals on. As a container's first process, it also reaps orphans.
AgentExit await_agent(pid_t agent, const sigset_t& signals) {
  for (bool was_requested = false;;) {
    const int received = ::sigwaitinfo(&signals, nullptr);
    if (received == SIGTERM || received == SIGINT) {
      was_requested = true;
      ::kill(agent, received);
    }
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended == agent) return {agent_exit_cause(status), was_requested};
    }
  }
}

}  // namespace

Result<> supervise(const std::function<Result<>()>& run) {
  sigset_t stops{};
  sigemptyset(&stops);
  sigaddset(&stops, SIGTERM);
  sigaddset(&stops, SIGINT);
  sigset_t signals = stops;
  sigaddset(&signals, SIGCHLD);
  sigset_t inherited{};
  ::sigprocmask(SIG_BLOCK, &signals, &inherited);
  for (auto pause = kAgentRestartPauseMin;; pause = std::min(2 * pause, kAgentRestartPauseMax)) {
    const auto began = std::chrono::steady_clock::now();
    const pid_t agent = ::fork();
    if (agent == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      ::setsid();  // else a terminal's Ctrl-C would arrive twice, which ends a drain
      ::sigprocmask(SIG_SETMASK, &inherited, nullptr);
      ::alarm(kWatchdogSeconds);
      return run();
    }
    const AgentExit ended =
        agent > 0 ? await_agent(agent, signals)
                  : AgentExit{"could not start: " + std::generic_category().message(errno)};
    if (ended.was_requested) return {};
    if (std::chrono::steady_clock::now() - began >= kAgentRestartPauseMax)
      pause = kAgentRestartPauseMin;
    const std::string line =
        fmt::format("dynamod: the agent {}; restarting it in {} s\n", ended.cause, pause.count());
    (void)std::fputs(line.c_str(), stderr);
    const timespec limit{pause.count(), 0};
    if (::sigtimedwait(&stops, nullptr, &limit) > 0) return {};
  }
}

Async<> run_watchdog(Clock& clock) {
  for (;;) {
    ::alarm(kWatchdogSeconds);
    co_await clock.sleep_for(kWatchdogPeriod);
  }
}

}  // namespace dynamod::cli
