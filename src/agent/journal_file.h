// The journal on disk. Changes that come while it is being written go into the next write together.
#pragma once

#include <cstdint>
#include <string>

#include "agent/journal.h"
#include "agent/storage.h"
#include "base/broadcast.h"

namespace dynamod::agent {

class JournalFile {
 public:
  explicit JournalFile(Storage& storage) : storage_(storage) {}

  // Nothing in it when there is none yet, or when it cannot be read as a journal.
  [[nodiscard]] Async<Journal> load();
  // Returns when `journal` as it stands now, or later, is on disk. It outlives the call.
  [[nodiscard]] Async<> save(const Journal& journal);

 private:
  Storage& storage_;
  std::uint64_t wanted_ = 0;
  std::uint64_t saved_ = 0;
  bool saving_ = false;
  Broadcast ended_;
};

}  // namespace dynamod::agent
