// The member "failures" of an agent's GET /v1/loras: the versions whose loads on demand, or whose
// requests, have failed there recently. Both sides of the wire use this file.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "protocol/placement/version.h"

namespace dynamod::worker {

// An agent lists the most recent ones, and a reader ignores further ones.
inline constexpr std::size_t kListedFailuresMax = 256;
// A failure is listed until its version next loads or answers a request there, until its model is
// revoked, or for this long after it last occurred.
inline constexpr Duration kFailureListedFor = std::chrono::minutes(5);

// The latest failure of one version. The engine's 4xx and 503 are no failures. A load that the
// operator asked for with POST /v1/loras is reported in AdapterReport instead.
struct VersionFailure {
  placement::Version version = {};  // The request named this version.
  bool is_load = false;             // If it is false, the engine failed a request.
  // A lora::EndpointReason. A full cache disk is CapacityExceeded. For a request it is LoadFailed
  // (a 5xx), Unreachable (the engine dropped it) or Timeout (the engine stalled).
  std::string reason = {};
  std::string message = {};  // redacted, and of at most lora::kWorkerTextMax bytes

  friend bool operator==(const VersionFailure&, const VersionFailure&) = default;
};

[[nodiscard]] json::array encode_failures(const std::vector<VersionFailure>& failures);
// Reads the failures from a whole answer, in their order. An entry without a UID is left out.
[[nodiscard]] std::vector<VersionFailure> read_failures(const json::object& answer);

}  // namespace dynamod::worker
