// Where a worker takes each file that it lacks. Pure.
//
// A file comes from a peer that has verified it. If there is none, one worker reads it from the
// source, and the others wait for that worker. So the workers on one FileBoard normally cost the
// source one download. A worker without Report::can_copy shares no board, and reads every file from
// the source itself. A file is also read again if its reader is slow, or if copying it fails.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/system/clock.h"
#include "protocol/weights/orders.h"

namespace dynamod::weights {

// A claim is a file that a worker is to read from the source. So that workers that start later
// share the reading, it claims only about this many bytes, or this many files beyond those that it
// can read at once, whichever is more. Either keeps it busy until its next order. It claims no more
// than an even share of the files among the workers that lack some.
inline constexpr std::uint64_t kClaimedBytesMax = std::uint64_t{4} << 30;
inline constexpr std::size_t kSpareClaims = 2;

// Judges whether a worker reads its files so slowly that others should not wait for it.
class ReaderPace {
 public:
  void observe(const Report& report, SteadyTime now);

  // Returns the bytes a second of its last period of reading, or 0 if there was none.
  [[nodiscard]] double rate() const { return rate_; }

  // `best_rate` is that of the fleet's fastest reader.
  [[nodiscard]] bool is_behind(double best_rate) const;

 private:
  std::optional<SteadyTime> since_;
  std::uint64_t bytes_ = 0;
  double rate_ = 0;
  bool is_far_from_done_ = false;
  bool has_failed_ = false;
};

// Tracks who has and who reads each file, among workers that can exchange the same files. A call
// takes time linear in the number of files, however many workers there are. Only the loss of a
// holder costs more.
class FileBoard {
 public:
  explicit FileBoard(std::size_t files) : supplies_(files) {}

  // `files` are as in Report, with the claims of an order that is on its way. A worker with another
  // number of files, such as none, is removed. An idle worker may also be assigned the files that
  // a worker which `is_behind` has claimed.
  void set(const std::string& address, std::string_view files, bool is_behind = false);

  [[nodiscard]] bool empty() const { return workers_.empty(); }

  // Returns where the worker at `address` should get each file. `report` is its latest, and `seed`
  // spreads workers over the holders. It records nothing: follow it with note_claims() and set().
  // The report's bad peers are avoided, and a new claim requires Report::can_read.
  [[nodiscard]] Origins assign(const std::string& address, const Report& report,
                               std::uint64_t seed) const;
  // Returns the addresses of a few other workers that have every file.
  [[nodiscard]] std::vector<std::string> holders(const std::string& address, const Report& report,
                                                 std::uint64_t seed) const;

 private:
  struct Worker {
    std::string address;
    std::string files;
    bool is_behind = false;
  };

  using Workers = std::vector<const Worker*>;

  struct Claims {
    int timely = 0;
    int behind = 0;

    void add(char state, bool is_behind, int count);
  };

  struct Supply {
    Workers holders;
    Claims claims;
  };

  // Returns the worker itself, and those that it cannot reach.
  [[nodiscard]] Workers useless_to(const std::string& address, const Report& report) const;

  std::map<std::string, Worker> workers_;
  std::vector<Supply> supplies_;
  Workers complete_;
};

// Marks in `files` what `origins` assign to the source.
void note_claims(const Origins& origins, std::string& files);

}  // namespace dynamod::weights
