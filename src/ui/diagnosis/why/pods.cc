#include "ui/diagnosis/why/pods.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/timestamp.h"
#include "kinds/model/reasons.h"
#include "kube/quantity.h"
#include "kube/selector.h"
#include "protocol/lora/log_excerpt.h"
#include "ui/diagnosis/why/weights.h"

namespace dynamod::diagnosis {

namespace {

// A load that kills its worker is repeated within the kubelet's longest back-off and a start.
constexpr Duration kRecentKill = std::chrono::minutes(15);

Finding pod_broken(const kube::Pod& pod, std::string reason, const std::string& message,
                   Remedy remedy) {
  return {"", Verdict::kBroken, std::move(reason), pod.metadata.name + ": " + message,
          std::move(remedy)};
}

std::string describe_command(const Scene& scene, const kube::Pod& pod) {
  return scene.commands.kubectl({"describe", "pod", pod.metadata.name});
}

std::string previous_log_command(const Scene& scene, const kube::Pod& pod,
                                 const kube::ContainerStatus& container) {
  std::vector<std::string> words = {"logs", pod.metadata.name, "-c", container.name, "--tail=50"};
  if (!container.state.terminated) words.emplace_back("--previous");
  return scene.commands.kubectl(words);
}

// Returns the pod's last warning as the end of a message, or "" if there is none.
std::string last_warning(const Scene& scene, const kube::Pod& pod, std::string_view ignored = "") {
  const json::object* last = nullptr;
  for (const json::object& event : scene.facts.events.items) {
    if (text_at(event, "involvedObject.name") != pod.metadata.name ||
        text_in(event, "reason") == "BackOff" || text_in(event, "reason") == ignored)
      continue;
    if (last == nullptr || text_in(event, "lastTimestamp") >= text_in(*last, "lastTimestamp"))
      last = &event;
  }
  if (last == nullptr) return "";
  return fmt::format("; last warning: {}: {}", text_in(*last, "reason"), text_in(*last, "message"));
}

Finding unschedulable(const Scene& scene, const kube::Pod& pod, const std::string& message) {
  for (const json::object& worker : scene.facts.workers.items) {
    const auto deadline = parse_time(text_at(worker, "metadata.deletionTimestamp"));
    if (!deadline || *deadline < scene.facts.now || text_at(worker, "spec.nodeName").empty())
      continue;
    const std::string name(text_at(worker, "metadata.name"));
    Finding finding =
        pod_broken(pod, "Unschedulable", message,
                   {.advice = fmt::format(
                        "The worker {} is stopping, and keeps its resources until its running "
                        "answers have ended. To cut them, delete it with --grace-period=1.",
                        name),
                    .inspect = {scene.commands.kubectl({"describe", "pod", name})}});
    finding.verdict = Verdict::kWaiting;
    return finding;
  }
  Remedy remedy{.advice =
                    "No node can take the pod. Add a node, free the resource that the message "
                    "names, or request less of it.",
                .inspect = {scene.commands.in("").kubectl({"describe", "nodes"})}};
  if (const Workload* workload = scene.workload(&pod))
    remedy.fix = {scene.commands.kubectl({"edit", workload->resource()})};
  return pod_broken(pod, "Unschedulable", message, std::move(remedy));
}

bool was_killed_recently(const Scene& scene, const kube::Pod& pod, const std::string& container) {
  for (const char* list : {"status.containerStatuses", "status.initContainerStatuses"}) {
    const json::object& status =
        element_with(array_at(scene.document(pod), list), "name", container);
    const auto ended = parse_time(text_at(status, "lastState.terminated.finishedAt"));
    if (ended && scene.facts.now - *ended < kRecentKill) return true;
  }
  return false;
}

Finding missing_configuration(const Scene& scene, const kube::Pod& pod, std::string_view message) {
  Remedy remedy{.advice = "Create what the pod refers to. It then starts by itself.",
                .inspect = {describe_command(scene, pod)}};
  constexpr std::string_view kBefore = "secret \"";
  constexpr std::string_view kAfter = "\" not found";
  if (message.starts_with(kBefore) && message.ends_with(kAfter)) {
    const std::string_view rest = message.substr(kBefore.size());
    const std::string name(rest.substr(0, rest.find('"')));
    const std::string create = scene.commands.kubectl({"create", "secret", "generic", name});
    if (kube::is_dns_subdomain(name)) {
      remedy.fix = {create + (name.starts_with("hf-")
                                  ? " --from-literal=HF_TOKEN=" + remedy.need("HF_TOKEN")
                                  : " --from-env-file=" + remedy.need("ENV_FILE"))};
    }
  }
  return pod_broken(pod, "ConfigurationMissing", std::string(message), std::move(remedy));
}

Finding crashed(const Scene& scene, const kube::Pod& pod, const kube::ContainerStatus& container,
                const kube::ContainerStateDetail& end) {
  const std::string cause = end.message.empty() ? end.reason : lora::log_excerpt(end.message);
  const std::optional<std::string> gpu = gpu_memory_advice(cause);
  Finding finding = pod_broken(
      pod, gpu ? "OutOfMemory" : "Crashing",
      fmt::format("container {} ended with exit code {}: {}{}", container.name,
                  end.exit_code.value_or(0), cause, last_warning(scene, pod, "Unhealthy")),
      {.advice = gpu.value_or("Correct what the container's log reports."),
       .inspect = {previous_log_command(scene, pod, container)}});
  if (!gpu) advise_on_code(scene, pod, finding.remedy);
  return finding;
}

std::optional<Finding> examine_container(const Scene& scene, const kube::Pod& pod,
                                         const kube::ContainerStatus& container) {
  const auto& end =
      container.state.terminated ? container.state.terminated : container.last_state.terminated;
  const bool is_down = container.state.waiting || container.state.terminated;
  if (end && end->reason == "OOMKilled" &&
      (is_down ||
       (!scene.assessment.is_ready() && was_killed_recently(scene, pod, container.name)))) {
    Remedy remedy = raise_limit(scene, &pod, container.name, "memory");
    remedy.inspect = {previous_log_command(scene, pod, container)};
    return pod_broken(pod, "OutOfMemory",
                      fmt::format("container {} was killed for lack of memory", container.name),
                      std::move(remedy));
  }
  if (container.ready || !is_down) return std::nullopt;
  const auto waiting = container.state.waiting.value_or(kube::ContainerStateDetail());
  if (waiting.reason.contains("Image")) {
    return pod_broken(pod, "ImageUnavailable", waiting.reason + ": " + waiting.message,
                      {.advice = "Correct the image's name, or add imagePullSecrets.",
                       .inspect = {describe_command(scene, pod)}});
  }
  if (waiting.reason == "CreateContainerConfigError")
    return missing_configuration(scene, pod, waiting.message);
  if (end && (end->exit_code != 0 || waiting.reason == "CrashLoopBackOff"))
    return crashed(scene, pod, container, *end);
  return std::nullopt;
}

Finding starting(const Scene& scene, const kube::Pod& pod) {
  const kube::PodCondition* ready = kube::find_condition(pod, "ContainersReady");
  const auto since = ready != nullptr && ready->last_transition_time
                         ? ready->last_transition_time
                         : pod.metadata.creation_timestamp;
  const Duration age = scene.facts.now - since.value_or(scene.facts.now);
  Finding finding = pod_broken(
      pod, word_of(kinds::Reason::kPodNotReady),
      fmt::format("not ready for {}: {}{}", age_text(age), kube::unready_text(pod),
                  last_warning(scene, pod)),
      {.advice = "A large model may take this long to start, if its log shows progress. Otherwise "
                 "check the pod's events, its probes and its CPU limit.",
       .inspect = {
           scene.commands.kubectl({"logs", pod.metadata.name, "--all-containers", "--tail=50"}),
           describe_command(scene, pod)}});
  if (age >= kPatience) return finding;
  const bool is_hung = last_warning(scene, pod).contains("Liveness probe failed");
  if (!is_hung) finding.verdict = Verdict::kWaiting;
  finding.remedy = {
      .advice = is_hung ? "The pod fails its liveness probe, and is restarted if that goes on."
                        : "The pod is starting. Wait for it.",
      .inspect = {scene.commands.kubectl(
          {"wait", "pod/" + pod.metadata.name, "--for=condition=Ready", "--timeout=5m"})}};
  return finding;
}

}  // namespace

std::optional<Finding> examine_pod(const Scene& scene, const kube::Pod& pod) {
  const kube::PodCondition* scheduled = kube::find_condition(pod, "PodScheduled");
  if (scheduled != nullptr && scheduled->reason == "Unschedulable")
    return unschedulable(scene, pod, scheduled->message);
  for (const auto* list : {&pod.status.init_container_statuses, &pod.status.container_statuses}) {
    for (const kube::ContainerStatus& container : *list) {
      if (auto finding = examine_container(scene, pod, container)) return finding;
    }
  }
  if (kube::containers_ready(pod)) return std::nullopt;
  if (auto waiting = examine_weights_wait(scene, pod)) return waiting;
  return starting(scene, pod);
}

Remedy raise_limit(const Scene& scene, const kube::Pod* pod, std::string_view container,
                   std::string_view resource) {
  if (pod == nullptr) return {.advice = fmt::format("Raise the workers' {} limit.", resource)};
  std::string_view text;
  for (const char* list : {"spec.containers", "spec.initContainers"}) {
    const json::object& spec =
        element_with(array_at(scene.document(*pod), list), "name", container);
    if (!spec.empty()) text = text_in(object_at(spec, "resources.limits"), resource);
  }
  auto limit = kube::Quantity::parse(text);
  const Workload* workload = scene.workload(pod);
  if (text.empty() || !limit) {
    Remedy remedy{.advice = fmt::format("The container has no {0} limit, so its node is short of "
                                        "{0}. Request what it needs in `resources`.",
                                        resource)};
    if (workload != nullptr) remedy.fix = {scene.commands.kubectl({"edit", workload->resource()})};
    return remedy;
  }
  *limit += kube::Quantity(*limit);
  Remedy remedy{.advice = fmt::format("Raise the {} limit of container {} from {} to {}, or more. "
                                      "This replaces the pods.",
                                      resource, container, text, limit->text())};
  if (workload == nullptr) return remedy;
  WorkloadPatch patch(*workload, container);
  patch.set_limit(resource, limit->text());
  scene.apply(remedy, *workload, patch);
  return remedy;
}

std::optional<std::string> gpu_memory_advice(std::string_view message) {
  const std::string text = lower(message);
  const bool is_gpu = text.contains("cuda") || text.contains("gpu") || text.contains("kv cache");
  if (!is_gpu || !text.contains("memory")) return std::nullopt;
  return "The GPU's memory is exhausted. Lower the engine's --max-model-len, --max-loras or "
         "--max-lora-rank, adjust --gpu-memory-utilization, or use larger GPUs.";
}

}  // namespace dynamod::diagnosis
