// Translates the errors of fetching a base model into the reasons that status.weights reports.
#pragma once

#include <expected>
#include <string>

#include "protocol/weights/orders.h"

namespace dynamod::adapter {

struct ModelFailure {
  weights::Reason reason;
  std::string message;
  lora::Cause cause = lora::Cause::kUnknown;
};

template <class T>
using ModelResult = std::expected<T, ModelFailure>;

// Returns whether the pod's own volume is full or has failed, so that no source or peer is at
// fault.
[[nodiscard]] bool is_volume_error(const Error& error);

// `error` may come from a Source or from the volume. kGone means that the source no longer has the
// pinned content.
[[nodiscard]] ModelFailure model_failure(const Error& error);

}  // namespace dynamod::adapter
