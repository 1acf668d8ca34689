// Calls to workers: one request each (and a look at /health where the answer alone does not say
// what it means), with deadlines and size limits. Never fails in another way than by its outcome;
// nothing here retries.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async.h"
#include "base/text/url.h"
#include "http/transport.h"
#include "protocol/placement/retention.h"
#include "protocol/weights/orders.h"
#include "protocol/worker/ensure.h"
#include "protocol/worker/frontend_api.h"
#include "protocol/worker/meaning.h"
#include "protocol/worker/prefix_cache.h"
#include "protocol/worker/worker_traits.h"

namespace dynamod::worker {

struct WorkerLimits {
  Duration load = std::chrono::hours(1);  // adapters of 10 GB over slow links
  // 1.6 answers when the last stream with the adapter ends. Nothing is lost by asking again: a
  // worker does one thing at a time for a name, and the second unload finds nothing.
  Duration unload = std::chrono::minutes(1);
  Duration list = std::chrono::seconds(5);  // /health too
  std::size_t answer_bytes_max = kAnswerSizeMax;
  Duration resolve = std::chrono::minutes(3);   // the agent retries a failing source for 2 minutes
  Duration metrics = std::chrono::seconds(15);  // vLLM renders 64 MiB in a third of this
  Duration weights = std::chrono::seconds(15);  // the agent's thread may be waiting for its disk
};

struct ListOutcome {
  std::optional<Outcome> failure;
  std::vector<std::string> names;       // sorted, each once
  std::vector<AdapterReport> adapters;  // by our agent
  // A stock worker, or our agent beside one. Such an engine knows adapters by lora::lora_id().
  bool is_dynamo = false;
  WorkerTraits traits = {};
  std::vector<ResidentCopy> resident = {};
  std::vector<VersionFailure> failures = {};
  std::vector<ResidentCopy> first_loads = {};
};

struct ResolveOutcome {
  std::optional<Outcome> failure;
  std::string revision;  // not empty unless it failed
  // Likewise, if the terms have a digest or trust. An agent of release 0.5.0 gives no other.
  std::string digest = {};
  lora::AdapterSummary summary = {};
  lora::Listing listing = {};
};

struct HealthOutcome {
  std::optional<Outcome> failure;
  Health health;
};

// Whether a worker is taken to run vLLM when its metrics do not say.
enum class Backend : std::uint8_t { kUnknown, kVllm };

// Names the namespace of the called pod to a Transport that adds tokens, which removes it.
inline constexpr std::string_view kNamespaceHeader = "x-dynamod-namespace";

struct WorkerAddress {
  // Without a namespace, the call never has a token.
  WorkerAddress(Url url, std::string pod_namespace = {})
      : origin(std::move(url)), name_space(std::move(pod_namespace)) {}

  Url origin;  // "http://10.0.1.5:9090"
  std::string name_space;
  bool is_terminating = false;  // Each call tells the agent so; see placement::kTerminatingHeader.
};

// Cancelling abandons the call: the worker may go on with it.
class WorkerClient {
 public:
  // `transport` outlives the client, the client its calls.
  explicit WorkerClient(http::Transport& transport, WorkerLimits limits = {})
      : transport_(transport), limits_(limits) {}

  [[nodiscard]] Task<Outcome> load(WorkerAddress worker, LoadRequest wanted);
  [[nodiscard]] Task<Outcome> unload(WorkerAddress worker, std::string name);
  [[nodiscard]] Task<ListOutcome> list(WorkerAddress worker);
  // For agents that list the capability; see protocol/placement/capabilities.h.
  [[nodiscard]] Task<ResolveOutcome> resolve(WorkerAddress worker, std::string uri,
                                             lora::SourceTerms terms = {}, ResolveHints hints = {});
  [[nodiscard]] Task<EnsureOutcome> ensure(WorkerAddress worker, EnsureRequest wanted);
  // Unlike retain(), this erases nothing from the agent's cache.
  [[nodiscard]] Task<Outcome> revoke(WorkerAddress worker, std::vector<std::string> uids);
  [[nodiscard]] Async<placement::RetentionAnswer> retain(WorkerAddress worker,
                                                         placement::RetentionUpdate update);
  // Errors: kForbidden if the agent refuses the operator, kNotFound if it lacks the route, else
  // those of the connection.
  [[nodiscard]] Async<weights::Report> order_weights(WorkerAddress worker, weights::Order order);
  // Asks a frontend of Dynamo which names it serves.
  [[nodiscard]] Async<ServedNames> served_names(Url frontend);
  // Asks it which workers it uses for a name. The error is kNotFound if it lacks the route.
  [[nodiscard]] Async<CountedWorkers> counted_workers(Url frontend, std::string name);
  [[nodiscard]] Task<HealthOutcome> health(WorkerAddress worker);
  // Resets the prefix cache of a worker that is affected and idle. The result has a warning only if
  // the worker runs vLLM.
  [[nodiscard]] Task<CacheReset> reset_prefix_cache(WorkerAddress worker, Backend assumed);
  // The same, for a caller that has just read the worker's metrics.
  [[nodiscard]] Task<CacheReset> reset_prefix_cache(WorkerAddress worker, Backend assumed,
                                                    Result<CacheMetrics> metrics);

 private:
  Async<Answer> call(WorkerAddress worker, http::Request request, Duration limit);
  Async<std::size_t> read_metrics(WorkerAddress worker, CacheMetrics* metrics);
  Async<Health> ask_health(WorkerAddress worker);
  Task<Outcome> outcome_of(WorkerAddress worker, Question question, Result<Answer> answer);

  http::Transport& transport_;
  WorkerLimits limits_;
};

}  // namespace dynamod::worker
