// What the pods of Dynamo's workers and frontends say about where requests go. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "kinds/worker/container_reading.h"
#include "kube/pod.h"

namespace dynamod::kinds {

[[nodiscard]] bool has_prefill_role(const kube::Pod& pod);

// The namespace in which frontends find the worker; "" unless an operator made it for Dynamo.
[[nodiscard]] std::string dynamo_namespace_of(const kube::PodSpec& worker);

// Returns the suffix of that namespace, which names the worker's generation. It may be empty.
[[nodiscard]] std::string worker_suffix_of(const kube::PodSpec& worker);

// Returns whether the frontend chooses among all prefill workers, whatever adapters they hold.
// Every router mode but `kv` does. A prefill worker's own mode overrides the frontend's.
[[nodiscard]] bool prefills_anywhere(const kube::PodSpec& frontend, const kube::PodSpec& prefill);

// Returns the port of a frontend's HTTP API.
[[nodiscard]] std::uint16_t frontend_port_of(const kube::PodSpec& frontend);

// Whether the pod runs a Dynamo whose frontend sends an adapter's requests to every worker, and
// whose workers answer for a missing adapter with the base model.
[[nodiscard]] bool predates_holder_routing(const kube::PodSpec& spec);

// Returns whether the pod states a version of dynamo.vllm that answers for a missing adapter with
// the base model, and has no gateway that would discard such an answer. A frontend learns of each
// unload late, so a copy cannot leave such a pod safely.
[[nodiscard]] bool falls_back_to_base(const kube::Pod& worker);

// Why a frontend sends requests to workers that lack the adapter.
enum class FrontendFault : std::uint8_t {
  kNone,
  kVariables,   // a variable whose value is not in the pod counts as set correctly
  kRouterMode,  // no variable helps
};

// kNone if it predates the routing to holders, because every worker then gets a copy.
[[nodiscard]] FrontendFault frontend_fault(const kube::PodSpec& frontend);
// What follows "A frontend ", with the remedy.
[[nodiscard]] std::string frontend_fault_text(FrontendFault fault);

}  // namespace dynamod::kinds
