// Which cached adapters the agent keeps from eviction: those in use, and those that the engine may
// still read. An engine can die if the files of a loaded adapter disappear.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "agent/storage.h"
#include "base/async_mutex.h"

namespace dynamod::agent {

class FileHolds {
 public:
  using Digests = std::set<std::string>;

  // `clock` and `storage` outlive the object. `in_use` returns the digests of records, residents
  // and fetches.
  FileHolds(const Clock& clock, Storage& storage, std::function<Digests()> in_use)
      : clock_(clock), storage_(storage), in_use_(std::move(in_use)) {}

  void retain(const std::string& digest, Duration duration);

  // The next update() has something to do.
  void note_change() { ++changes_; }

  // A record has finished a change. An update reads every record, so it runs only once in a number
  // of changes that grows with `records`, which keeps the cost of one change constant.
  [[nodiscard]] Async<> changed(std::size_t records);
  // Catches up with all changes and expired retentions.
  [[nodiscard]] Async<> update();

  [[nodiscard]] std::uint64_t finished_updates() const { return finished_updates_; }

  // For a digest that has come into use: whether the cache holds its files. They were taken after
  // `updates_before` updates, and a later one may have released them.
  [[nodiscard]] Task<bool> confirm(std::string digest, std::uint64_t updates_before);

 private:
  const Clock& clock_;
  Storage& storage_;
  std::function<Digests()> in_use_;
  std::map<std::string, SteadyTime> retained_;  // until when
  std::size_t changes_ = 1;                     // since the last update; the first one is due
  std::uint64_t finished_updates_ = 0;
  AsyncMutex updating_;
};

}  // namespace dynamod::agent
