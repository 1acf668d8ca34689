// A stock Dynamo worker behind the agent: it is given folders of our cache, so that its own cache,
// which mixes adapters up and never refreshes them, has nothing to do.
#pragma once

#include <optional>

#include "agent/engine/engine_http.h"
#include "agent/engine/metrics/metrics_reader.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::engine {

// Where a worker's completions are answered: it answers none by itself.
struct DynamoFrontend {
  Url url;
  std::string base_model;
};

// From a worker's answer to GET /metadata, over all its data-parallel ranks; 0 if it does not say.
[[nodiscard]] std::uint32_t sequences_in_metadata(std::string_view body);

// Returns the names under which the same answer publishes the base model.
[[nodiscard]] std::vector<std::string> base_names_in_metadata(std::string_view body);

class DynamoEngine final : public Engine {
 public:
  // `metrics` outlives the object. Without it, the worker counts as having none.
  DynamoEngine(http::Transport& transport, Url worker,
               std::optional<DynamoFrontend> frontend = std::nullopt,
               MetricsReader* metrics = nullptr)
      // An adapter is replaced when its unload has ended, not when it has begun.
      : client_(transport, {.unload = EngineLimits().unload}),
        worker_(transport, worker),
        url_(std::move(worker)),
        metrics_(metrics) {
    if (!frontend) return;
    frontend_.emplace(transport, std::move(frontend->url));
    base_model_ = std::move(frontend->base_model);
  }

  [[nodiscard]] std::string_view kind() const override { return "dynamo"; }

  [[nodiscard]] Traits traits() const override {
    return {.derives_ids = true, .has_frontend = true};
  }

  // Versions before 1.6 do not wait for streams with the adapter.
  [[nodiscard]] Duration lingers() const override { return std::chrono::hours(1); }

  [[nodiscard]] const std::vector<std::string>& base_names() const override { return base_names_; }

  [[nodiscard]] Async<> load(std::string name, std::string folder) override;
  [[nodiscard]] Async<> unload(std::string name) override;
  [[nodiscard]] Async<std::vector<HeldAdapter>> list() override;
  [[nodiscard]] Async<NextToken> next_token(std::string adapter) override;
  [[nodiscard]] Task<EngineHealth> health() override;
  // By vLLM's gauge, because a worker has no route that says so.
  [[nodiscard]] Task<bool> is_asleep() override;
  [[nodiscard]] Task<placement::DynamoInstance> find_instance(SteadyTime since) override;
  [[nodiscard]] Task<std::optional<std::size_t>> open_requests(SteadyTime since) override;
  [[nodiscard]] Async<bool> caches_by_name() override;
  // A worker cannot preempt its requests.
  [[nodiscard]] Task<worker::CacheReset> reset_prefix_cache(ResetMode mode) override;

 private:
  Async<worker::EngineSignals> last_signals();

  worker::WorkerClient client_;
  EngineHttp worker_;
  Url url_;
  MetricsReader* metrics_;
  MetricsReader::Reading counted_;  // the last one that open_requests() could use
  std::optional<EngineHttp> frontend_;
  std::string base_model_;
  std::vector<std::string> base_names_;
};

}  // namespace dynamod::engine
