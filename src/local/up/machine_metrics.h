// What --metrics-bind-address serves: the operator's metrics, and any that a command adds.
#pragma once

#include <functional>
#include <string>

#include "http/server/observability.h"

namespace dynamod::cli {

class MachineMetrics final : public http::Handler {
 public:
  // `metrics` outlives the handler.
  explicit MachineMetrics(const Metrics& metrics) : operator_(metrics) {}

  Async<http::Response> handle(http::Request request) override;

  // If it is set, it returns further families for each scrape. They are left out if it fails.
  std::function<Async<std::string>()> read_further;

 private:
  http::Observability operator_;
};

}  // namespace dynamod::cli
