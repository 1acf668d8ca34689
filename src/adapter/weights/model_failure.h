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

// A failure of the pod's own volume is kTooLarge if the volume is full, and else kInternal. That
// tells it from the failure of a source or a peer.
[[nodiscard]] Error as_volume_error(Error error);
[[nodiscard]] bool is_volume_error(const Error& error);

// `error` may come from a Source or from the volume. kGone means that the source no longer has the
// pinned content.
[[nodiscard]] ModelFailure model_failure(const Error& error);

}  // namespace dynamod::adapter
