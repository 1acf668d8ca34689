// The journal on disk. Changes that come while it is being written go into the next write together.
#pragma once

#include <cstdint>
#include <string>

#include "agent/journal.h"
#include "base/broadcast.h"
#include "base/system/offload.h"

namespace dynamod::agent {

class JournalFile {
 public:
  // `offload` outlives the file.
  JournalFile(Offload& offload, std::string path) : offload_(offload), path_(std::move(path)) {}

  // Nothing in it when there is none yet, or when it cannot be read as a journal.
  [[nodiscard]] Async<Journal> load();
  // Returns when `journal` as it stands now, or later, is on disk. It outlives the call.
  [[nodiscard]] Async<> save(const Journal& journal);

 private:
  Offload& offload_;
  std::string path_;
  std::uint64_t wanted_ = 0;
  std::uint64_t saved_ = 0;
  bool saving_ = false;
  Broadcast ended_;
};

}  // namespace dynamod::agent
