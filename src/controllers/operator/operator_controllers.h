// What a leading operator runs: its controllers and the events they write. `dynamod operator` has
// one for each term it leads, `dynamod up` one for its life.
#pragma once

#include <memory>
#include <string>

#include "base/context.h"
#include "base/system/faults.h"
#include "base/task_group.h"
#include "controllers/graph/graph_operator.h"
#include "controllers/model/model_operator.h"
#include "http/client/curl_transport.h"
#include "kinds/model/source_policy.h"
#include "kube/runtime/event_recorder.h"

namespace dynamod::cli {

struct OperatorOptions;

class OperatorControllers {
 public:
  // All outlive the controllers.
  struct Services : Context {
    Faults& faults;
    client::KubeClient& client;
    worker::WorkerClient& workers;
    http::CurlTransport& worker_connections;  // below `workers`: one is kept for each of them
    kinds::CurrentSourcePolicy& source_policy;
    controllers::model::LocalCache local_cache = {};
    std::string cluster = {};  // It tells this cluster from others that may share a cache volume.
  };

  // `instance` tells this process from others in the events it writes.
  OperatorControllers(Services services, const OperatorOptions& options,
                      const std::string& instance);

  void start();

  [[nodiscard]] bool synced() const { return models_.synced() && (!graphs_ || graphs_->ready()); }

  // Waits until every status says what this process has seen, and nothing that the last one left;
  // at most `limit` for each controller.
  Async<> wait_settled(Duration limit);

  // A clean stop: starts nothing new, waits for what runs at most a few seconds, writes the last
  // status and the last events.
  Task<> finish();
  // Ends everything at once. Always called before destruction, after finish() if that is.
  Task<> stop();

 private:
  Async<> keep_connections();
  Async<> give_back_memory();

  Clock& clock_;
  http::CurlTransport& worker_connections_;
  runtime::EventRecorder events_;
  controllers::model::ModelOperator models_;
  std::unique_ptr<controllers::graph::GraphOperator> graphs_;  // null with --controllers=model
  TaskGroup tasks_;
};

// How graphs are rendered with these flags.
[[nodiscard]] controllers::graph::RenderOptions render_options(const OperatorOptions& flags);

// Of the transport for workers: never a proxy, and no limit of its own.
[[nodiscard]] http::CurlOptions worker_connection_options();

}  // namespace dynamod::cli
