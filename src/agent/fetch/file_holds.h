// Which cached adapters the agent keeps from eviction: those in use, and those that the engine may
// still read. An engine can die if the files of a loaded adapter disappear.
//
// vLLM and SGLang may drop an adapter that the agent counts as loaded, and read it again at its
// next request. In vLLM an unload removes only the name, and the memory is reused when its own LRU
// list reaches the adapter. So the cache needs room for the adapters that were evicted lately, too.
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

  // Keeps the digest for at least `duration` from now, even if it is no longer in use.
  void retain(const std::string& digest, Duration duration);

  // Records that the digests in use have changed, so that the next update() does not skip its work.
  void note_change() { ++changes_; }

  // A record has finished a change. An update reads every record, so it runs only once in a number
  // of changes that grows with `records`, which keeps the cost of one change constant.
  [[nodiscard]] Async<> changed(std::size_t records);
  // Makes the cache hold exactly the digests that are in use or retained. It returns at once if
  // nothing has changed or another update is running.
  [[nodiscard]] Async<> update();

  [[nodiscard]] std::uint64_t finished_updates() const { return finished_updates_; }

  // Returns whether the cache still holds a digest that was just fetched. An update that overlapped
  // the fetch did not know the digest, and may have released it. `updates_before` is the value of
  // finished_updates() before the fetch.
  [[nodiscard]] Task<bool> confirm(std::string digest, std::uint64_t updates_before);

 private:
  const Clock& clock_;
  Storage& storage_;
  std::function<Digests()> in_use_;
  std::map<std::string, SteadyTime> retained_;  // Maps a digest to the end of its retention.
  std::size_t changes_ = 1;  // Counts changes since the last update; 1 makes the first one due.
  std::uint64_t finished_updates_ = 0;
  AsyncMutex updating_;
};

}  // namespace dynamod::agent
