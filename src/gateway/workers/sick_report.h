// Names the sick workers, in the log and in a metric.
#pragma once

#include <map>
#include <span>
#include <string>

#include "base/log.h"
#include "gateway/workers/base_workers.h"

namespace dynamod::gateway {

class SickReport {
 public:
  // `log` outlives it.
  explicit SickReport(Log& log) : log_(log) {}

  // Logs each change since the last call.
  void update(std::span<const WorkerHealth> all);

  // One series for each worker of the last update.
  [[nodiscard]] std::string metrics_text() const;

 private:
  Log& log_;
  std::map<std::string, WorkerHealth> workers_;  // The key is the pod's name.
};

}  // namespace dynamod::gateway
