// A mutex for threads, with the annotations that Clang's -Wthread-safety needs and that libstdc++'s
// std::mutex lacks. In a target with that warning, using a guarded member without its lock fails to
// compile.
//
// Clang does not check constructors, destructors, or accesses through a pointer or reference to a
// guarded member. It checks a lambda as a separate function, which holds no lock at its start.
#pragma once

#include <mutex>

// The member may be used only while `mutex` is held.
#define DYN_GUARDED_BY(mutex) __attribute__((guarded_by(mutex)))
// The function's caller must hold `mutex`.
#define DYN_REQUIRES(mutex) __attribute__((requires_capability(mutex)))
// The function asserts that `mutex` is held, so its caller may rely on that afterwards.
#define DYN_ASSERTS_HELD(mutex) __attribute__((assert_capability(mutex)))
// The function is not checked. A comment must say why it is safe.
#define DYN_NO_THREAD_SAFETY_ANALYSIS __attribute__((no_thread_safety_analysis))

namespace dynamod {

// Only a MutexLock can lock it. It is not recursive.
class __attribute__((capability("mutex"))) Mutex {
 private:
  friend class MutexLock;

  std::mutex mutex_;
};

// Holds a Mutex until the end of its scope, which must not contain a co_await.
class __attribute__((scoped_lockable)) MutexLock {
 public:
  [[nodiscard]] explicit MutexLock(Mutex& mutex) __attribute__((acquire_capability(mutex)))
      : lock_(mutex.mutex_) {}

  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;
  ~MutexLock() __attribute__((release_capability())) = default;

 private:
  std::scoped_lock<std::mutex> lock_;
};

}  // namespace dynamod
