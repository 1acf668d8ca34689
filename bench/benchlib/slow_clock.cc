// A library for LD_PRELOAD that makes a process's monotonic clock $DYNAMOD_BENCH_SLOW times slower.
// Debian's libfaketime cannot do this, because it hangs in programs that use jemalloc.
//
// Only Asio's timers are stretched. Other waits, such as those of Tokio, end early, and their
// caller then reads the clock and waits again. The functions use system calls rather than dlsym(),
// which may allocate while the allocator is reading the clock.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

namespace {

constexpr std::int64_t kNanosecondsPerSecond = 1'000'000'000;

std::int64_t read_factor() {
  const char* text = std::getenv("DYNAMOD_BENCH_SLOW");
  return text == nullptr ? 1 : std::max(std::strtol(text, nullptr, 10), 1L);
}

std::int64_t factor() {
  static const std::int64_t kFactor = read_factor();
  return kFactor;
}

std::int64_t to_nanoseconds(const timespec& time) {
  return (time.tv_sec * kNanosecondsPerSecond) + time.tv_nsec;
}

timespec to_timespec(std::int64_t nanoseconds) {
  return {.tv_sec = nanoseconds / kNanosecondsPerSecond,
          .tv_nsec = nanoseconds % kNanosecondsPerSecond};
}

}  // namespace

extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, now));
  if (result == 0 && clock == CLOCK_MONOTONIC) *now = to_timespec(to_nanoseconds(*now) / factor());
  return result;
}

// The same factor converts both a delay and an absolute time, because both clocks start at zero.
extern "C" int timerfd_settime(int timer, int flags, const itimerspec* wanted,
                               itimerspec* previous) noexcept {
  const itimerspec real{.it_interval = to_timespec(to_nanoseconds(wanted->it_interval) * factor()),
                        .it_value = to_timespec(to_nanoseconds(wanted->it_value) * factor())};
  return static_cast<int>(syscall(SYS_timerfd_settime, timer, flags, &real, previous));
}
