// Small files of several fetches, gathered so that they are hashed side by side (`sha256_lanes.h`).
#pragma once

#include <memory>
#include <vector>

#include "adapter/small_file.h"
#include "base/clock.h"
#include "base/offload.h"

namespace dynamod::adapter {

class HashBatches {
 public:
  // Both outlive it.
  HashBatches(Clock& clock, Offload& offload) : clock_(clock), offload_(offload) {}

  HashBatches(const HashBatches&) = delete;
  HashBatches& operator=(const HashBatches&) = delete;
  ~HashBatches();

  // The same files with their SHA-256: when all lanes have a file, or after a few milliseconds.
  [[nodiscard]] Task<std::vector<SmallFile>> hash(std::vector<SmallFile> files);

 private:
  struct Batch;

  void start();

  Clock& clock_;
  Offload& offload_;
  std::shared_ptr<Batch> open_;  // that waits for more,
  Clock::TimerId timer_ = 0;     // until then
};

}  // namespace dynamod::adapter
