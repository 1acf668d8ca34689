// Descendants by the parents that /proc tells.
#include "local/shim/descendants.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>
#include <string>

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/system/unique_fd.h"

namespace dynamod::shim {

namespace {

constexpr int kPauseMs = 5;  // between two looks at what is left; a killed process needs less

// 0 when the process is gone. The name in the second field may hold anything, also ")".
pid_t parent_of(const char* pid) {
  const std::string path = "/proc/" + std::string(pid) + "/stat";
  const base::UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 512> text{};
  if (!file.valid() || ::read(file.get(), text.data(), text.size() - 1) <= 0) return 0;
  const char* end_of_name = std::strrchr(text.data(), ')');
  if (end_of_name == nullptr || std::strlen(end_of_name) < 5) return 0;
  return static_cast<pid_t>(std::strtol(end_of_name + 4, nullptr, 10));  // ") S 123"
}

}  // namespace

std::vector<pid_t> descendants(const std::vector<pid_t>& spared) {
  std::multimap<pid_t, pid_t> children;  // by parent
  DIR* folder = ::opendir("/proc");
  if (folder == nullptr) return {};
  while (const dirent* entry = ::readdir(folder)) {
    const auto pid = static_cast<pid_t>(std::strtol(entry->d_name, nullptr, 10));
    if (pid > 0 && std::ranges::find(spared, pid) == spared.end())
      children.emplace(parent_of(entry->d_name), pid);
  }
  ::closedir(folder);
  std::vector<pid_t> found{::getpid()};
  for (std::size_t next = 0; next < found.size(); ++next) {
    const auto [first, last] = children.equal_range(found[next]);
    for (auto child = first; child != last; ++child) found.push_back(child->second);
  }
  found.erase(found.begin());
  return found;
}

void end_descendants(void (*reaped)(void* context, pid_t pid, int status), void* context) {
  for (;;) {
    for (const pid_t pid : descendants()) ::kill(pid, SIGKILL);
    int status = 0;
    pid_t pid = 0;
    while ((pid = ::waitpid(-1, &status, WNOHANG)) > 0) reaped(context, pid, status);
    if (pid < 0 && errno == ECHILD) return;
    ::poll(nullptr, 0, kPauseMs);
  }
}

}  // namespace dynamod::shim
