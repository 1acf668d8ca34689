// A mutex for threads, with the annotations that Clang's -Wthread-safety needs and that libstdc++'s
// std::mutex lacks. In a target with that warning, using a guarded member without its lock fails to
// compile.
//
// Clang does not check constructors, destructors, or accesses through a pointer or reference to a
// guarded member. It checks a lambda as a separate function, which holds no lock at its start.
#pragma once

#include <mutex>

#ifdef __clang__
#define DYN_THREAD_SAFETY_(annotation) __attribute__((annotation))
#else
#define DYN_THREAD_SAFETY_(annotation)
#endif

// The member may be used only while `mutex` is held.
#define DYN_GUARDED_BY(mutex) DYN_THREAD_SAFETY_(guarded_by(mutex))
// The function's caller must hold `mutex`.
#define DYN_REQUIRES(mutex) DYN_THREAD_SAFETY_(requires_capability(mutex))
// The function asserts that `mutex` is held, so its caller may rely on that afterwards.
#define DYN_ASSERTS_HELD(mutex) DYN_THREAD_SAFETY_(assert_capability(mutex))
// The function is not checked. A comment must say why it is safe.
#define DYN_NO_THREAD_SAFETY_ANALYSIS DYN_THREAD_SAFETY_(no_thread_safety_analysis)

namespace dynamod {

// Only a MutexLock can lock it. It is not recursive.
class DYN_THREAD_SAFETY_(capability("mutex")) Mutex {
 private:
  friend class MutexLock;

  std::mutex mutex_;
};

// Holds a Mutex until the end of its scope, which must not contain a co_await.
class DYN_THREAD_SAFETY_(scoped_lockable) MutexLock {
 public:
  [[nodiscard]] explicit MutexLock(Mutex& mutex) DYN_THREAD_SAFETY_(acquire_capability(mutex))
      : lock_(mutex.mutex_) {}

  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;
  ~MutexLock() DYN_THREAD_SAFETY_(release_capability()) = default;

 private:
  std::scoped_lock<std::mutex> lock_;
};

}  // namespace dynamod
