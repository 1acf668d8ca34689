// One worker, as its pod and its last answers show it. A view is built when the worker changes, and
// all models of its base model share it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/text/url.h"
#include "controllers/model/state/operation.h"
#include "protocol/worker/worker_client.h"
#include "protocol/worker/worker_traits.h"

namespace dynamod::controllers::model {

// The pod behind a worker. A new incarnation (another container, or a restart) holds no adapter.
struct WorkerIdentity {
  Text name_space;
  Text pod_name;
  Text pod_uid;
  Text incarnation;  // container ID and restart count
  Url address;
  bool callable = false;           // its containers are ready
  bool has_unready_agent = false;  // it is not callable, but its agent may say why
  bool runs_vllm = false;
  bool terminating = false;

  [[nodiscard]] worker::WorkerAddress worker_address() const {
    worker::WorkerAddress result(address, name_space.str());
    result.is_terminating = terminating;
    return result;
  }

  friend bool operator==(const WorkerIdentity&, const WorkerIdentity&) = default;
};

// What this process has learned by calling a worker.
struct WorkerContact {
  worker::WorkerTraits traits = {};
  std::optional<Failure> contact = {};  // why its last lists failed; empty while they work
  bool listed_once = false;             // it has answered a list in this incarnation
  bool has_answered = false;            // It has answered in this or an earlier incarnation.
  bool is_dynamo = false;  // such a worker confuses names with one discovery slug or one lora_id
  bool predates_process = true;  // an earlier process may have called it
  bool awaits_gateway = false;   // it is set up for a gateway, which may be about to connect
  std::optional<SteadyTime> terminating_since = {};

  // Its frontend sends a name's requests to whichever weights have that name.
  [[nodiscard]] bool is_routed_by_name() const { return is_dynamo && !traits.holds_versions; }

  [[nodiscard]] bool lacks_lora() const {
    return contact && contact->reason == lora::EndpointReason::kLoraDisabled;
  }

  friend bool operator==(const WorkerContact&, const WorkerContact&) = default;
};

// How far a pod has come, which says whether it is worth waiting for while it does not answer.
enum class Arrival : std::uint8_t {
  kNotExpected,  // One of its containers fails.
  kUnscheduled,
  kScheduled,  // It has a node, and no address yet.
  kRunning,
};

struct WorkerView : WorkerIdentity, WorkerContact {
  Text origin;        // "http://10.0.1.5:9090"; "" without a pod IP
  Text container_id;  // Identifies the container that serves adapters; "" while it does not run.
  bool is_in_service = false;  // an EndpointSlice of its base model names it, and it stays
  bool pod_ready = false;
  bool has_failing_container = false;  // That keeps the pod from being ready.
  bool has_agent_container = false;
  // An agent has served it, and the pod has not ended. Its copies outlive the agent's container.
  bool has_started_agent = false;
  bool shares_files = false;  // Its agent has the token with which agents copy from each other.
  Arrival arrival = Arrival::kNotExpected;
  bool is_prefill = false;
  std::string pod_message;  // why it is not ready
  // For a vLLM prefill worker, this names the group whose members can serve an adapter in its
  // place.
  std::optional<std::string> prefill_group;
  std::vector<std::string> debts;  // adapter names that deleted models left on it

  std::uint64_t key = 0;  // placement::rendezvous_key() of the pod's UID
  std::uint64_t node = 0;
  // The workers of one Dynamo frontend are a group, or one for each role. Plain engines are 0.
  std::uint64_t group = 0;
  std::string graph;
  // A frontend pairs only workers with equal values. They share a Dynamo namespace, and agree on
  // versioned names.
  std::uint64_t generation = 0;
  // The workers of one component differ in `source` while an edit or a restart replaces them.
  std::uint64_t component = 0;
  std::uint64_t source = 0;
  bool is_next_to_stop = false;  // An update stops it once other workers hold its adapters.
  // It would answer for a missing adapter with the base model, and is not set up for a gateway.
  bool falls_back_to_base = false;
  bool needs_every_copy = false;  // Its frontend may send it the requests of any adapter.
  std::uint32_t host_slots = 0;   // 0 means no limit

  [[nodiscard]] bool is_reachable() const { return callable && !contact; }

  // Returns whether a Service or a frontend may send the worker new requests.
  [[nodiscard]] bool gets_requests() const { return pod_ready && !terminating; }

  // Returns whether this is a prefill worker whose role needs its own copy. Older Dynamo prefills
  // with adapters that it does not list.
  [[nodiscard]] bool prefills() const { return is_prefill && traits.holds_versions; }

  // Returns whether the base model's answer for a missing adapter would reach a client.
  [[nodiscard]] bool falls_back_unchecked() const {
    return falls_back_to_base && !traits.has_gateway;
  }

  // Returns whether the worker's first list has neither arrived nor failed yet.
  [[nodiscard]] bool is_awaited() const { return is_reachable() && !listed_once; }

  [[nodiscard]] bool answers() const { return is_reachable() && listed_once; }

  [[nodiscard]] bool takes_trials() const { return is_in_service && answers(); }

  [[nodiscard]] bool is_usable() const { return takes_trials() && !traits.is_sick; }

  // Returns whether the pod has an agent that has not reported its capabilities to this process.
  [[nodiscard]] bool is_unknown_agent() const {
    return has_agent_container && predates_process && !has_answered && !lacks_lora();
  }

  friend bool operator==(const WorkerView&, const WorkerView&) = default;
};

}  // namespace dynamod::controllers::model
