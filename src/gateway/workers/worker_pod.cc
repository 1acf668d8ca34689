// The same labels and port as the operator uses.
#include "gateway/workers/worker_pod.h"

#include <algorithm>
#include <utility>

#include "kinds/group_pod.h"
#include "kinds/names.h"
#include "kinds/worker/dynamo_pod.h"
#include "kinds/worker/worker_port.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::gateway {

namespace {

std::optional<engines::EngineKind> engine_in_args(const kube::Pod& pod) {
  constexpr std::string_view kJoined = "--engine=";
  for (const auto* containers : {&pod.spec.containers, &pod.spec.init_containers}) {
    for (const kube::Container& container : *containers) {
      std::string_view previous;
      for (const std::string_view word : container.args) {
        std::string_view name = std::exchange(previous, word) == "--engine" ? word : "";
        if (word.starts_with(kJoined)) name = word.substr(kJoined.size());
        if (const engines::EngineTraits* engine = engines::find_engine(name)) return engine->kind;
      }
    }
  }
  return std::nullopt;
}

// vLLM's batch size is that of one data-parallel rank, and SGLang's that of all.
std::uint32_t stated_sequences(const engines::CommandLine& line) {
  constexpr std::int64_t kFactorMax = 65'535;
  const auto number = [&line](engines::Option option, std::int64_t least) {
    return std::clamp(line.options.number(option).value_or(0), least, std::int64_t{kFactorMax});
  };
  const bool has_ranks = line.engine == engines::EngineKind::kVllm;
  return static_cast<std::uint32_t>(
      number(engines::Option::kBatchSize, 0) *
      (has_ranks ? number(engines::Option::kDataParallelSize, 1) : 1));
}

void read_dynamo_settings(const kube::Pod& pod, WorkerPod& worker) {
  worker.generation = placement::rendezvous_key(engines::suffixed_namespace(
      kinds::dynamo_namespace_of(pod.spec), kinds::worker_suffix_of(pod.spec)));
  for (const kube::Container& container : pod.spec.containers) {
    const json::object fields = kinds::container_fields(container);
    const auto line = engines::read_command_line(fields, engines::EngineKind::kVllm);
    if (line.launcher != engines::Launcher::kDynamo) continue;
    worker.sequences = stated_sequences(line);
    const engines::OptionValue* name = line.options.find(engines::Option::kServedName);
    if (name != nullptr && name->word.is_known) worker.served_name = name->word.text;
    const auto mode = engines::read_flag(fields, {"--router-mode"});
    worker.overrides_kv = mode && !mode->is("kv");
    return;
  }
}

}  // namespace

std::optional<WorkerPod> read_worker_pod(const kube::Pod& pod, Upstream upstream) {
  const kube::ObjectMeta& metadata = pod.metadata;
  const std::string_view type = metadata.label(kinds::kComponentTypeLabel);
  if (pod.status.pod_ip.empty() || kube::ended(pod) || type == "frontend") return std::nullopt;
  if (kinds::is_group_follower(pod)) return std::nullopt;
  if (upstream == Upstream::kFrontend && (metadata.deleting() || !kube::is_ready(pod))) {
    return std::nullopt;
  }
  const std::string_view base = metadata.annotation(kinds::kBaseModelAnnotation);
  if (!base.empty() && lora::base_model_hash(base) != metadata.label(kinds::kBaseModelHashLabel)) {
    return std::nullopt;
  }
  WorkerPod worker{.name = metadata.name,
                   .uid = metadata.uid,
                   .base = std::string(base),
                   .role = kinds::has_prefill_role(pod) ? Role::kPrefill : Role::kDecode,
                   .address = {.scheme = "http",
                               .host = pod.status.pod_ip,
                               .port = kinds::worker_port_of(pod, std::nullopt),
                               .target = "/"},
                   .is_terminating = metadata.deleting(),
                   .engine = engine_in_args(pod)};
  if (upstream == Upstream::kFrontend) read_dynamo_settings(pod, worker);
  return worker;
}

}  // namespace dynamod::gateway
