// What a user sees of a cluster at one moment: plain values for `kubectl dynamo` and the dashboard.
// URIs are redacted and messages are single lines. Names are as the cluster has them, so a terminal
// needs ui/terminal_text.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/system/clock.h"
#include "base/text/text.h"
#include "kinds/model/assessment.h"
#include "kinds/worker/idle_state.h"
#include "protocol/placement/slots.h"
#include "ui/view/capacity.h"
#include "ui/view/command_style.h"
#include "ui/view/symptoms.h"
#include "ui/view/traffic.h"
#include "ui/view/weights.h"

namespace dynamod::view {

using kinds::Health;

enum class CopyState : std::uint8_t {
  kWaiting,
  kFetching,  // bytes_done grows
  kVerifying,
  kLoading,  // This also covers any load on a worker that reports no progress.
  kLoaded,
  kUnloading,
  kFailed,
  kUnavailable,  // the pod is not ready, or the worker does not answer the operator
};

enum class CopyRole : std::uint8_t { kKept, kDemand, kCanary };

[[nodiscard]] std::string_view to_string(CopyState state);  // "Fetching"
[[nodiscard]] std::string_view to_string(CopyRole role);    // "Kept", "Demand", "Canary"

// One version of an adapter on one worker.
struct Copy {
  Text worker = {};  // the name of a Worker in the model's namespace
  CopyState state = CopyState::kLoaded;
  CopyRole role = CopyRole::kKept;
  std::uint64_t bytes_done = 0;
  std::uint64_t bytes_total = 0;  // 0 if it is not known
  std::uint64_t bytes_per_second = 0;
  Text reason = {};  // an endpoint reason, for kFailed and kUnavailable
  Text message = {};
  Text digest = {};
  bool holds_previous = false;  // whatever `state` says of an update, an earlier version serves

  friend bool operator==(const Copy&, const Copy&) = default;
};

struct Canary {
  std::string source = {};
  std::string digest = {};
  std::int32_t wanted_weight = 0;  // The spec asks for this weight.
  std::int32_t weight = 0;         // what gateways send to it
  bool is_ready = false;
  std::string reason = {};                               // It comes from the condition CanaryReady.
  std::optional<telemetry::Comparison> comparison = {};  // absent until it has had a request

  friend bool operator==(const Canary&, const Canary&) = default;
};

struct Model {
  std::string ns = {};
  std::string name = {};
  std::string uid = {};
  std::string resource_version = {};
  std::string model_name = {};  // the clients' name
  std::string base = {};
  bool is_lora = false;
  std::string_view policy = {};  // "All", "Replicas" or "OnDemand"
  std::string source = {};
  std::string digest = {};  // "" unless an agent reported one
  std::optional<WallTime> created = {};
  Health health = Health::kProgressing;
  bool serves = false;       // some version answers requests
  std::string reason = {};   // one word: "Ready", "Loading", "SourceNotFound"
  std::string summary = {};  // one sentence
  std::string message = {};  // the operator's or a worker's details; "" if it is ready
  std::int32_t ready_endpoints = 0;
  std::int32_t total_endpoints = 0;
  std::optional<Canary> canary = {};
  std::vector<Copy> copies = {};  // They are sorted by worker, then role.
  std::optional<Symptom> symptom = {};
  std::optional<WallTime> last_used = {};  // The time of its last request through a gateway.
  std::uint64_t requests = 0;  // as the running gateways have counted them; 0 if they do not say
  // Every request since then is known. Absent unless all gateways of its namespace report.
  std::optional<WallTime> watched_since = {};
  std::optional<Weights> weights = {};       // Only a base model with a source has them.
  std::int32_t rank = 0;                     // 0 unless an agent reported it
  std::vector<std::string> warnings = {};    // See kinds::warnings_of().
  std::optional<WallTime> ready_since = {};  // absent while it is not ready
  bool is_from_folder = false;               // A gateway has created it for --adapters-from.
  bool is_kept = false;                      // `serve` has parked it, so it is not served.
  bool has_pending_request = false;          // See kinds::has_pending_request().
  bool lacks_only_failing_workers = false;   // See kinds::without_failing_workers().

  // Several objects may hold one base model, and clients call none of them.
  [[nodiscard]] const std::string& shown_name() const {
    return is_lora && !model_name.empty() ? model_name : name;
  }

  [[nodiscard]] bool is_ready_or_idle() const {
    return health == Health::kReady || health == Health::kIdle;
  }

  // It is served on demand, and no agent has read its weights yet.
  [[nodiscard]] bool is_unchecked() const {
    return is_ready_or_idle() && policy == "OnDemand" && digest.empty();
  }

  [[nodiscard]] bool is_unused() const { return is_lora && watched_since && !last_used; }

  friend bool operator==(const Model&, const Model&) = default;
};

struct Worker {
  std::string ns = {};
  std::string name = {};
  std::string base = {};
  std::string node = {};
  std::string engine = {};  // "" until its agent has answered, and for a worker without one
  bool is_ready = false;
  bool is_terminating = false;
  bool is_live = false;       // its own list is current; otherwise copies come from the statuses
  std::string problem = {};   // why it is not ready, or why its list cannot be read
  std::string sickness = {};  // Its agent or a gateway reports it: "down", "stalled", "errors".
  std::int32_t restarts = 0;
  placement::Slots slots = {};  // 0: no limit, or not known
  std::uint32_t kept = 0;       // host slots used by copies that the operator keeps
  // Counts the host slots of copies loaded for requests, canaries included.
  std::uint32_t on_demand = 0;
  std::string weights_reason = {};  // "" unless it waits for its base weights
  bool weights_failed = false;
  bool keeps_crashing = false;  // See pod_start.h.
  bool is_waking = false;       // It starts for an idle base model, and has had no trouble.
  bool is_superseded = false;   // See workloads.h.

  friend bool operator==(const Worker&, const Worker&) = default;
};

struct Gateway {
  std::string ns = {};
  std::string name = {};
  bool is_ready = false;
  std::string problem = {};   // why it is not ready, or why its metrics cannot be read
  bool is_forbidden = false;  // the user may not port-forward to it
  // Counts its recent requests that were troubled or rejected before they had a model.
  std::uint64_t unnamed_errors = 0;
  std::optional<Symptom> symptom = {};
  bool requires_keys = false;
  bool keeps_crashing = false;

  friend bool operator==(const Gateway&, const Gateway&) = default;
};

// A pod that is being deleted, and what it waits for.
struct Stop {
  std::string ns = {};
  std::string pod = {};
  std::string role = {};                      // "worker", "gateway" or "frontend"
  std::optional<std::uint32_t> answers = {};  // absent if the pod does not report them
  std::uint32_t moving_copies = 0;            // The operator has yet to move these elsewhere.
  WallTime deadline = {};                     // the end of its grace period

  friend bool operator==(const Stop&, const Stop&) = default;
};

// A base model that a DynamoModel or a worker names.
struct Base {
  std::string ns = {};
  std::string name = {};
  std::uint32_t workers = 0;
  std::uint32_t ready_workers = 0;
  std::uint32_t adapters = 0;
  std::uint32_t ready_adapters = 0;
  std::uint64_t slots_used = 0;
  std::uint64_t slots = 0;  // host slots of all workers; 0 if one of them has no known limit
  std::uint32_t unused_adapters = 0;
  std::optional<WallTime> watched_since = {};
  std::optional<Load> load = {};        // absent unless a gateway reports on it
  std::optional<Symptom> symptom = {};  // It describes the requests without an adapter.
  std::uint32_t serving_adapters = 0;   // These answer requests, even if a copy is not ready.
  kinds::IdleState idle_state = kinds::IdleState::kAwake;  // kStarting is shown as kWaking.
  std::string idle_text = {};   // It explains the state in full sentences, and is "" for kAwake.
  std::string idle_graph = {};  // The graph whose workers are not awake, if it is known.

  // Returns whether requests wait for the workers to start, and nothing is wrong.
  [[nodiscard]] bool is_idle_or_waking() const {
    return idle_state == kinds::IdleState::kIdle || idle_state == kinds::IdleState::kWaking;
  }

  friend bool operator==(const Base&, const Base&) = default;
};

// A tenant whose requests are refused before a gateway has read their model.
struct RefusedTenant {
  std::string ns = {};
  std::string name = {};
  std::string last_model = {};  // the clients' name; "" if none of its requests succeeded
  Symptom symptom = {};
};

// What no model's status shows, and `why` and `doctor` therefore take from a view.
inline constexpr std::string_view kSickWorker = "WorkerSick";
inline constexpr std::string_view kSickGateway = "GatewaySick";
inline constexpr std::string_view kMissingGateway = "GatewayNotRunning";
inline constexpr std::string_view kFrontendTrouble = "FrontendNotServing";
inline constexpr std::string_view kGraphTrouble = "GraphNotReady";
inline constexpr std::string_view kUpdatePaused = "UpdatePaused";
inline constexpr std::string_view kBaseWeightsChanged = "BaseWeightsChanged";
inline constexpr std::string_view kWakeFailed = "WakeFailed";
inline constexpr std::string_view kRequestTrouble = "RequestTrouble";
inline constexpr std::string_view kSlotsShort = "SlotsShort";  // Its command changes the slots.
inline constexpr std::string_view kAnswerWarning = "AnswerWarning";  // See Model::warnings.

struct Attention {
  enum class Severity : std::uint8_t { kError, kWarning };
  enum class Subject : std::uint8_t {
    kOperator,
    kBase,
    kGraph,
    kGateway,
    kWorker,
    kModel,
    kTenant
  };

  Severity severity = Severity::kError;
  Subject subject = Subject::kModel;
  std::string ns = {};
  std::string name = {};
  std::string summary = {};
  std::string message = {};
  std::string command = {};      // the next step, safe to paste into a shell
  std::string_view reason = {};  // one of the constants above, or "" for other problems

  friend bool operator==(const Attention&, const Attention&) = default;
};

struct Connection {
  enum class State : std::uint8_t {
    kLoading,
    kConnected,
    kDisconnected,  // the view keeps the last data, and recovers by itself
    kForbidden,     // the user may not list DynamoModels, or the credentials are refused
    kNotInstalled,  // the cluster has no DynamoModel CRD
  };

  State state = State::kLoading;
  std::string message = {};  // the cause and the next step
  // Unless connected, this is when the data was last current.
  std::optional<WallTime> data_from = {};

  friend bool operator==(const Connection&, const Connection&) = default;
};

inline constexpr std::size_t kAttentionMax = 100;

// Every list but `attention` is sorted by namespace, then name.
struct View {
  WallTime time = {};
  Connection connection = {};
  // The objects are listed and each pod has been asked once, or `connection` says why not.
  bool is_complete = false;
  // False if requests may fail unseen: pods cannot be listed, or a ready gateway gives no report.
  bool sees_requests = true;
  std::vector<std::string> notices = {};  // what the view lacks, and why: a missing permission
  std::vector<std::string> graph_notes = {};
  std::string unasked_frontend = {};  // This says why a frontend's models are unknown, if they are.
  std::vector<Base> bases = {};
  std::vector<Worker> workers = {};
  std::vector<Gateway> gateways = {};
  std::vector<Stop> stops = {};
  std::vector<Model> models = {};
  std::vector<RefusedTenant> tenants = {};
  std::vector<Attention> attention = {};  // most urgent first; at most kAttentionMax
  std::size_t attention_total = 0;
  std::optional<Traffic> traffic = {};  // absent until a gateway has been sampled twice
  // The gateways' own record of the last minutes, oldest first and telemetry::kPastPeriod apart.
  std::vector<Rates> past_traffic = {};
  bool has_all_traffic = true;  // false while it lacks a gateway that will be in it

  // Null if there is none.
  [[nodiscard]] const Model* find_model(std::string_view ns, std::string_view name) const;
  [[nodiscard]] const Base* find_base(std::string_view ns, std::string_view name) const;
};

// Returns the notices, and then the notes about graphs.
[[nodiscard]] std::vector<std::string> all_notices(const View& view);

}  // namespace dynamod::view
