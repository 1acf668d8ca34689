#include <array>

#include "kinds/settings/keys.h"

namespace dynamod::kinds {
namespace {

// A struct keeps the enumerators out of the other files of a unity build.
struct KeyTable {
  using enum SettingKey::Place;
  using enum SettingKey::Type;

  static constexpr auto kKeys = std::to_array<SettingKey>({
      {"probe", kModel, "Refuses a later load if the adapter does not change the engine's output.",
       kSwitch, "false"},
      {"reconcile", kModel,
       "A new value [proposes the source's present files](dynamomodel.md#changing-a-model).",
       kText},
      {"retry", kModel,
       "A new value repeats failed loads at once, and checks a version that loads on demand. It "
       "never changes the version.",
       kText},
      {"if-lost", kModel,
       "With `fail`, the source's present files never replace [a lost "
       "version](dynamomodel.md#a-lost-version). `add` and `serve` set this.",
       kText},
      {"awaited", kModel,
       "The `/health` of a gateway with [`--await-models`](gateway.md#routes) waits for the model. "
       "`serve` sets this.",
       kSwitch, "false"},
      {"disruption-budget", kGraph,
       "Limits how many pods of a component [a drain may evict at a "
       "time](../operations.md#drain-nodes), such as `\"1\"` or `\"25%\"`.",
       kText},
      {"worker-generations", kGraph,
       "`\"true\"` starts [a worker generation](dynamographdeployment.md#worker-generations) at "
       "every edit of the workers, and `\"false\"` at none.",
       kSwitch},
      {"idle-after", kGraph,
       "Stops the workers that long after the last request, such as `15m`, until [the next "
       "one](../idle.md). It needs a gateway, and is a duration from `5s` to `720h`.",
       kText},
      {"gateway-replicas", kGateway,
       "Sets the number of gateways. Without it, an autoscaler may change that.", kCount, "1", 100},
      {"gateway-resources", kGateway,
       "Sets its resources, such as `{\"limits\":{\"cpu\":\"2\"}}`. Without it, a gateway requests "
       "500m and 64Mi, with a limit of [1Gi or more](dynamographdeployment.md#gateway).",
       kJson},
      {"gateway-tls-secret", kGateway,
       "Names a Secret with `tls.crt` and `tls.key`. Without it, the gateway serves plain HTTP.",
       kText},
      {"gateway-api-keys-secret", kGateway,
       "Names a Secret whose `keys` has the [API keys](tenants.md). Without it, no key is needed.",
       kText},
      {"gateway-args", kGateway, "Adds up to 16 KiB of [flags](dynamographdeployment.md#gateway).",
       kText},
      {"gateway-secrets", kGateway,
       "Names up to 16 Secrets, separated by commas, to mount at `/dynamod/secrets/NAME`.", kText},
      {"gateway-scheduling", kGateway,
       "Sets up to 16 KiB of a pod's [scheduling fields](dynamographdeployment.md#gateway). "
       "Without it, the gateway gets the workers' tolerations.",
       kJson},
      {"gateway", kGraphOrWorker,
       "Creates [a gateway](dynamographdeployment.md#gateway). On a worker, it only [prepares that "
       "worker for one](engines.md#what-injection-adds).",
       kSwitch, "false"},
      {"agent", kGraphOrWorker,
       "`\"false\"` excludes a worker from [the default "
       "agent](engines.md#which-workers-get-an-agent), "
       "and `inject` adds one to a plain engine that has none.",
       kInject},
      {"weights", kGraphOrWorker,
       "The base DynamoModels that the engine [starts from](../base-weights.md), separated by "
       "commas, each as `NAME` or `NAME@sha256:...`. `\"false\"` excludes a worker. It is also the "
       "name of those models' finalizer.",
       kText},
      {"weights-size", kGraphOrWorker, "The size of the volume for them, such as `20Gi`.", kText},
      {"gateway-accounts", kGraphOrWorker,
       "The ServiceAccounts of the gateways that agents accept, separated by commas.", kText},
      {"versioned-names", kGraphOrWorker,
       "`\"true\"` gives [each version its own name](../dynamo.md#3-turn-on-versioned-names) on "
       "Dynamo's workers behind a gateway. Plain engines always have such names there.",
       kSwitch, "false"},
      {"fair-queue", kGraphOrWorker, "`\"false\"` turns the fair queue off, except under overload.",
       kSwitch, "true"},
      {"traces-endpoint", kGraphOrWorker,
       "The URL of a collector for the agents' [traces](../monitoring.md#traces). On a graph, it "
       "also applies to the gateway.",
       kText},
      {"engine-loopback", kGraphOrWorker,
       "`\"false\"` leaves the host, the port and the probes of a plain engine alone, for one "
       "that other pods must call without its agent.",
       kSwitch, "true"},
      {"drain-seconds", kGraphOrWorker,
       "Without a gateway, it delays SIGTERM to a deleted worker, so that its adapters can move. "
       "The image needs the program `sleep`.",
       kCount, "0", 3600},
      {"stall-limit", kGraphOrWorker, "Sets the agent's [`--stall-limit`](limits.md#requests).",
       kDuration},
      {"stall-restart-limit", kGraphOrWorker,
       "Sets the agent's [`--stall-restart-limit`](limits.md#requests).", kDuration},
      {"adapter-gate", kWorker,
       "`\"true\"` turns on the [adapter "
       "gate](../operations.md#keep-adapters-served-during-a-rollout).",
       kSwitch, "false"},
      {"lora", kWorker,
       "`\"false\"` keeps the operator from enabling LoRA, although the worker has a `modelRef`.",
       kSwitch, "true"},
      {"host-slots", kWorker,
       "Its [host slots](../placement.md#size-the-slots), if no agent reports them.", kCount, "",
       2147483647},
      {"source-credentials", kSecret,
       "This is a label. It lets [models name the "
       "Secret](../security.md#credentials-for-each-model).",
       kSwitch, "false"},
      {"allowed-sources", kSecret, "The URI prefixes for which it may be used.", kText},
      {"seen", kState,
       "On a model, the files that its sources had last, if they were rolled back or aborted."},
      {"parked", kState, "Since when `serve` keeps a model without serving it."},
      {"look", kState, "A gateway asks for a look at a followed source."},
      {"publisher", kState,
       "On a model, the tenant that [published](../publishing.md) it, as `NAME` or `NAME/ID`, or "
       "`(no key)`."},
      {"used-at", kState,
       "When a model was last published or, with `--publish-expiry` or in a folder, last used."},
      {"last-call", kState,
       "When the last load of a published model began. An earlier call neither overwrites nor "
       "undoes it."},
      {"refused-checkpoint", kState,
       "`GENERATION MESSAGE`. Newer files than those of that generation failed the check. `status` "
       "and `why` report it as `CheckpointRefused`."},
      {"snapshots", kState,
       "Only `serve` and `up` read it, when they convert a data directory of 0.5.0."},
      {"restoring", kState, "`serve` has just started, and `/health` waits for this model."},
      {"applied", kState, "What the model may have on workers."},
      {"pin", kState,
       "The source, revision and digest that a base model is [pinned "
       "to](../base-weights.md#change-to-new-weights). The source is not redacted. Keep it in "
       "backups."},
      {"history", kState,
       "The `source` that the operator saw last, and during an update the `lastGood` one. Neither "
       "is redacted. If an edit of the source removes this annotation, as `kubectl replace` does, "
       "that edit has no record and no last good version."},
      {"AdaptersLoaded", kState,
       "On a pod, as a condition: whether it has its adapters, which is the state of the adapter "
       "gate."},
      {"WeightsReady", kState,
       "On a pod, as a condition: whether it has its [base weights](reasons.md#base-weights), and "
       "why not."},
      {"client-port", kState, "On a pod whose agent has taken over the engine's port: that port."},
      {"shutdown-seconds", kState,
       "On a pod that waits for its answers when it is deleted: the shorter time that it gets from "
       "`dynamod down` and Ctrl-C."},
      {"managed-weights", kState,
       "On a pod, as a label: `true` if its base weights are managed; the operator and the "
       "NetworkPolicy select by it."},
      {"AdapterDebt", kState, "On a pod, as a condition: its pending unloads, in the message."},
      {"follower", kState, "A label that marks a pod as a follower in [a group](../multinode.md)."},
      {"group-leader", kState, "On a pod of a group, the name of its leader."},
      {"epp-config", kState,
       "On a pod: an [endpoint picker's](dynamographdeployment.md#endpoint-picker) inline "
       "`config`."},
      {"published", kState,
       "On a DynamoModel, as a label: `true` if a trainer has [published](../publishing.md) it."},
      {"from-folder", kState,
       "On a DynamoModel, as a label: `true` if a gateway has created it for a "
       "[folder](../folders.md)."},
      {"model-uid", kState, "On a ControllerRevision, as a label: its model."},
      {"injected", kState, "On a workload: what `inject` added."},
      {"source", kState,
       "On a graph's objects, a hash of your input, so that an upgrade replaces no pod. On a "
       "worker's pod, it distinguishes old pods from new ones."},
      {"adopted-source", kState, "The same hash at the time of a takeover."},
      {"rendered", kState, "A hash of what was made from that input."},
      {"template", kState, "The pod template that a graph's workload uses."},
      {"scaled-replicas", kState,
       "On a graph, the counts of its [scaling adapters](../autoscaling.md)."},
      {"initial-replicas", kState, "On a graph, the counts that its manifest began with."},
      {"worker-suffix", kState,
       "On a component deployment, its [worker "
       "generation](../operations.md#update-dynamos-workers)."},
      {"idle-state", kState,
       "On a component deployment whose workers were [stopped](../idle.md): `Idle`, `Waking`, "
       "`Starting` or `WakeFailed`."},
      {"released-pods", kState, "On a component deployment, how many of its old pods may stop."},
      {"surge-pods", kState, "On a component deployment, a lower `maxSurge` during an update."},
      {"earlier-sets", kState,
       "On a component deployment, the ReplicaSets that had pods before an edit."},
      {"next-to-stop", kState,
       "On a pod: [an update](../operations.md#update-the-workers) stops it once other workers "
       "have its adapters."},
      {"awaits-generations", kState,
       "On a component deployment: its graph gets worker generations once its workers run "
       "Dynamo's own programs."},
      {"behind-gateway", kState,
       "On a frontend's component deployment: the Service of the gateway with keys, to which its "
       "Ingress leads."},
      {"namespace-scope", kState,
       "On a frontend's pod: that it needs [a namespace "
       "prefix](dynamographdeployment.md#dynamos-settings)."},
      {"type", kState, "On a component deployment: a `v1alpha1` type that `v1beta1` lacks."},
      {"operator-namespace", kState,
       "On the chart's gateway and NetworkPolicies, as a label: the installation that owns them."},
  });
};

}  // namespace

std::span<const SettingKey> all_setting_keys() {
  return KeyTable::kKeys;
}

}  // namespace dynamod::kinds
