// Unloading a name everywhere, never on a guess: a worker that did not answer is not done.
#include "controllers/model/planning/unload_plan.h"

#include <algorithm>

namespace dynamod::controllers::model {

namespace {

// An agent reports a failed load until the name is unloaded. One attempt is enough, and nothing
// waits for it: the agent also forgets the failure by itself after a while.
bool has_failure_record(const AdapterView& adapter, const EndpointView& endpoint) {
  const bool was_tried = adapter.failed && !adapter.failed->operation.loads();
  return endpoint.callable && !endpoint.contact && adapter.told && !was_tried;
}

}  // namespace

bool surely_absent(const std::string& name, const EndpointView& endpoint) {
  if (endpoint.terminating && !endpoint.callable)
    return true;  // it serves nobody and will not come back
  const AdapterView& adapter = endpoint.adapter(name);
  // No container of it has started: it waits for a node, an image or a volume. (One that can be
  // called has, even if its node tells no id.)
  if (!endpoint.callable && endpoint.container_id.empty())
    return !adapter.running && !adapter.load.may_run();
  // Without handlers there is nothing, and nothing can come.
  if (endpoint.contact && endpoint.contact->reason == lora::EndpointReason::kLoraDisabled)
    return !adapter.running;
  if (!endpoint.callable || endpoint.contact || !endpoint.listed_once) return false;
  return !adapter.listed && !adapter.running && !adapter.load.may_run();
}

NameUnload plan_unload(const std::string& name, const std::vector<EndpointView>& endpoints,
                       SteadyTime now) {
  NameUnload unload;
  const auto wake_at = [&](SteadyTime due) {
    unload.recheck_at = std::min(unload.recheck_at.value_or(due), due);
  };
  for (const EndpointView& endpoint : endpoints) {
    if (surely_absent(name, endpoint)) {
      if (has_failure_record(endpoint.adapter(name), endpoint))
        unload.actions.push_back({endpoint.pod_uid, Operation::Kind::kUnload, name, "", ""});
      continue;
    }
    unload.remaining_pods.push_back(endpoint.pod_name);
    const AdapterView& adapter = endpoint.adapter(name);
    const bool can_be_called = endpoint.callable && !endpoint.contact && endpoint.listed_once;
    const bool unloading = adapter.running && adapter.running->kind == Operation::Kind::kUnload;
    // A load in flight is followed by the unload in the worker's own queue; one that may run unseen
    // shows in the list.
    const bool to_unload = adapter.listed || adapter.running || (adapter.told && adapter.told->is_busy);
    if (!to_unload && adapter.load.deadline()) wake_at(*adapter.load.deadline());
    if (!can_be_called || unloading || !to_unload) continue;
    if (adapter.failed && adapter.failed->operation.kind == Operation::Kind::kUnload &&
        adapter.failed->retry_at > now) {
      wake_at(adapter.failed->retry_at);
      continue;
    }
    unload.actions.push_back({endpoint.pod_uid, Operation::Kind::kUnload, name, "", ""});
  }
  return unload;
}

Verdict judge_unloading(const std::vector<std::string>& names, const EndpointView& endpoint,
                        std::string_view why) {
  Verdict verdict;
  verdict.reason = lora::EndpointReason::kUnloading;
  verdict.message = why;
  for (const std::string& name : names) {
    const AdapterView& adapter = endpoint.adapter(name);
    if (endpoint.contact) {
      verdict.reason = endpoint.contact->reason;
      verdict.message = endpoint.contact->message;
    } else if (adapter.failed && adapter.failed->operation.kind == Operation::Kind::kUnload) {
      verdict.reason = adapter.failed->failure.reason;
      verdict.message = adapter.failed->failure.message;
    } else if (adapter.load.may_run() && (!adapter.load.deadline() || !adapter.listed)) {
      // The word stays Loading: it is what tells the next process of this operator about the load.
      verdict.reason = lora::EndpointReason::kLoading;
      verdict.message = "a load that was sent may still be running there";
    }
  }
  return verdict;
}

}  // namespace dynamod::controllers::model
