// A managed base model as users see it: its pin, and the workers that still lack its files.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kinds/model/weights_status.h"
#include "kube/pod.h"

namespace dynamod::view {

struct StartingWorker {
  std::string name = {};
  std::string reason = {};
  std::string message = {};
  bool has_failed = false;
  std::uint64_t done_bytes = 0;
  std::uint64_t source_bytes = 0;
  std::uint64_t peer_bytes = 0;

  friend bool operator==(const StartingWorker&, const StartingWorker&) = default;
};

struct Weights {
  std::string revision = {};  // "" until the model is pinned
  std::string digest = {};
  std::uint32_t files = 0;
  std::uint64_t size_bytes = 0;
  std::uint32_t code_files = 0;
  std::string reason = {};  // "" while no pod names the model
  std::uint32_t ready_workers = 0;
  std::uint32_t total_workers = 0;
  std::vector<StartingWorker> workers = {};  // failures first; a status lists only some

  // How many workers lack files and are not in `workers`.
  [[nodiscard]] std::uint32_t unlisted_workers() const;

  friend bool operator==(const Weights&, const Weights&) = default;
};

[[nodiscard]] Weights weights_of(const kinds::WeightsStatus& status);

// "1.2 GB of 16.0 GB"; "" while the size is not known.
[[nodiscard]] std::string progress_text(const StartingWorker& worker, const Weights& weights);
// "0.2 GB from the source, 1.0 GB from peers"; "" before the first byte.
[[nodiscard]] std::string origin_text(const StartingWorker& worker);

// What to do if the pod's engine has crashed and may lack the Python files of the model `name`.
[[nodiscard]] std::optional<std::string> withheld_code_advice(const kube::Pod& pod,
                                                              const std::string& name,
                                                              const Weights& weights);

}  // namespace dynamod::view
