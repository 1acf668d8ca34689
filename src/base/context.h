// The injected dependencies that every long-running component needs. A component's own Services
// struct derives from this and adds the rest.
#pragma once

#include "base/async.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/system/clock.h"
#include "base/system/rng.h"

namespace dynamod::base {

// Cheap to copy. Everything that it refers to outlives the component.
struct Context {
  Executor executor;
  Clock& clock;
  Rng& rng;
  Log& log;
  Metrics& metrics;

  // Returns the Context part of a derived struct, to pass on to another component.
  [[nodiscard]] Context context() const { return *this; }
};

}  // namespace dynamod::base
