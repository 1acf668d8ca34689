// System calls by number, because old kernel headers do not name them. The numbers of calls added
// since Linux 5.1 are the same on x86-64 and arm64.
#include "base/system/descriptors.h"

#include <charconv>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

namespace dynamod::base {

namespace {

constexpr long kPidfdOpenCall = 434;
constexpr long kCloseRangeCall = 436;

}  // namespace

UniqueFd open_pidfd(pid_t pid) {
  return UniqueFd(static_cast<int>(::syscall(kPidfdOpenCall, pid, 0U)));
}

std::vector<int> open_descriptors() {
  std::vector<int> descriptors;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end;
       !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename();
    int descriptor = -1;
    std::from_chars(name.data(), name.data() + name.size(), descriptor);
    descriptors.push_back(descriptor);
  }
  // The listing had a descriptor of its own.
  std::erase_if(descriptors, [](int descriptor) { return ::fcntl(descriptor, F_GETFD) < 0; });
  return descriptors;
}

void close_descriptors(unsigned first, unsigned last) {
  if (::syscall(kCloseRangeCall, first, last, 0U) == 0) return;
  for (const int descriptor : open_descriptors()) {
    const auto number = static_cast<unsigned>(descriptor);
    if (first <= number && number <= last) ::close(descriptor);
  }
}

}  // namespace dynamod::base
