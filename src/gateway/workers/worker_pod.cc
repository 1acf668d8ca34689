// The same labels and port as the operator uses.
#include "gateway/workers/worker_pod.h"

#include <algorithm>

#include "kinds/group_pod.h"
#include "kinds/names.h"
#include "kinds/worker/dynamo_pod.h"
#include "kinds/worker/pod_reading.h"
#include "kinds/worker/worker_port.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::gateway {

namespace {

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

// A script may get the setting from any argument or variable, so all of them are searched.
engines::SaltGap salt_gap_of(const kube::PodSpec& spec) {
  std::string text;
  for (const kube::Container& container : spec.containers) {
    for (const auto* words : {&container.command, &container.args}) {
      for (const std::string& word : *words) text.append(word).append(" ");
    }
    for (const kube::EnvVar& variable : container.env)
      text.append(variable.value.view()).append(" ");
  }
  return engines::enables_chunked_embeddings(text) ? engines::SaltGap::kChunkedEmbeddings
                                                   : engines::SaltGap::kNone;
}

void read_dynamo_settings(const kinds::PodReading& pod, WorkerPod& worker) {
  worker.is_dynamo_sglang = pod.dynamo.backend == "sglang";
  worker.dynamo_version = pod.dynamo.version;
  worker.generation = placement::rendezvous_key(
      engines::suffixed_namespace(pod.dynamo.name_space, pod.dynamo.suffix));
  if (!pod.engine || pod.engine->line.launcher != engines::Launcher::kDynamo) return;
  worker.sequences = stated_sequences(pod.engine->line);
  const engines::OptionValue* name = pod.engine->line.options.find(engines::Option::kServedName);
  if (name != nullptr && name->word.is_known) worker.served_name = name->word.text;
  const auto mode =
      engines::read_flag(kinds::container_fields(*pod.engine->container), {"--router-mode"});
  worker.overrides_kv = mode && !mode->is("kv");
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
  const kinds::PodReading reading = kinds::read_pod(pod.spec);
  WorkerPod worker{.name = metadata.name,
                   .uid = metadata.uid,
                   .base = std::string(base),
                   .role = kinds::has_prefill_role(pod) ? Role::kPrefill : Role::kDecode,
                   .address = {.scheme = "http",
                               .host = pod.status.pod_ip,
                               .port = kinds::worker_port_of(pod, std::nullopt),
                               .target = "/"},
                   .is_terminating = metadata.deleting(),
                   .engine = reading.agent ? reading.agent->engine : std::nullopt,
                   .salt_gap = salt_gap_of(pod.spec)};
  if (upstream == Upstream::kFrontend) read_dynamo_settings(reading, worker);
  return worker;
}

}  // namespace dynamod::gateway
