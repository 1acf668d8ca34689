// What the model controller tells the graph controller about a worker that an update may stop.
#pragma once

#include <cstdint>

namespace dynamod::kinds {

// Before Dynamo 1.5 and without a gateway, the base model can answer for an adapter whose holders
// all stop together. The values are ordered by the care that an update must take.
enum class CopySupply : std::uint8_t {
  kAmple,     // Every worker has every adapter, or the base model's answer would reach no client.
  kScarce,    // An adapter may have only two holders in the worker's role.
  kRefilling  // Besides, a worker has left, and this one is still loading an adapter.
};

}  // namespace dynamod::kinds
