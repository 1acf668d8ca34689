// Says why a base model has not arrived, in the words of its status.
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

// Takes the error of a Source, kGone for a source that lacks the pinned content, or a volume's.
[[nodiscard]] ModelFailure model_failure(const Error& error);

}  // namespace dynamod::adapter
