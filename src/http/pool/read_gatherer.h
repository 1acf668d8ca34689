// Reads the sockets of running streams once a millisecond while there are many events. An engine
// writes each event by itself, and waking up for each costs more than relaying it.
#pragma once

#include <cstddef>
#include <unordered_set>

#include "base/system/unique_fd.h"
#include "http/server/watchdog.h"

namespace dynamod::http {

// The sockets are in an epoll instance that nothing waits on, so their data wakes no thread. Only
// one thread may use the gatherer.
class ReadGatherer {
 public:
  // A socket that the event loop does not watch meanwhile.
  class Socket {
   public:
    virtual ~Socket() = default;
    virtual void on_readable() = 0;
    // The load has fallen, and the socket must remove itself from the gatherer.
    virtual void on_calm() = 0;
  };

  // `clock` outlives it, and it outlives its sockets.
  explicit ReadGatherer(Clock& clock) : clock_(clock), timer_(clock) {}

  // Call for each read of a socket that could be added. Returns true if it should be.
  [[nodiscard]] bool note_read();
  // Returns false if it cannot be watched.
  [[nodiscard]] bool add(int descriptor, Socket& socket);
  void remove(int descriptor, Socket& socket);

 private:
  void count(std::size_t reads);
  void poll();

  Clock& clock_;
  UniqueFd epoll_;
  std::unordered_set<Socket*> sockets_;
  SteadyTime period_start_ = {};
  std::size_t reads_ = 0;  // Counts the reads in this period.
  bool is_busy_ = false;
  Watchdog timer_;
};

}  // namespace dynamod::http
