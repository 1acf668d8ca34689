// Pods keep their template across upgrades, so most flaws are of pods that an older version made.
#include "ui/diagnosis/doctor/platform.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "install/install_names.h"
#include "kinds/model/reasons.h"
#include "kinds/names.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/engine_environment.h"
#include "ui/diagnosis/documents.h"

namespace dynamod::diagnosis {

namespace {

struct FlawText {
  const char* reason;
  const char* problem;
  const char* advice;
};

constexpr const char* kRenderAgain =
    "Restart the graph, or run `dynamod inject` on the original file again, unless you have set "
    "the agent's own.";

// The rows are in the order of PodFlaw.
constexpr auto kFlawTexts = std::to_array<FlawText>({
    {"EngineOnIPv4", "the engine listens on 0.0.0.0, but the pod's address is IPv6",
     "Give the engine --host ::, and run `dynamod inject` again or restart the graph."},
    {"CacheUnbounded", "the cache has no size, so it can grow until the kubelet evicts the pod",
     "Set DYNAMOD_CACHE_SIZE for the agent, restart the graph, or run `dynamod inject` again."},
    {"HostPathNotShared", "the agent is not ready, and nothing makes its hostPath cache writable",
     "Give the volume the type DirectoryOrCreate, and restart the graph or run `dynamod inject` "
     "again."},
    {"QoSLowered", "the agent's resources make a Guaranteed pod Burstable", kRenderAgain},
    {"ProxyNotShared", "the engine has a proxy, and the agent has none", kRenderAgain},
});

bool has_variable_ending(const json::object& container, std::string_view end) {
  return std::ranges::any_of(array_in(container, "env"), [end](const json::value& variable) {
    return text_in(members_of(variable), "name").ends_with(end);
  });
}

bool has_proxy_variable(const json::object& container) {
  return std::ranges::any_of(engines::kProxyVariables, [&](std::string_view name) {
    return has_variable_ending(container, name);
  });
}

// The API server has filled in the requests, in canonical form.
bool is_guaranteed(const json::object& container) {
  return std::ranges::all_of(std::array{"cpu", "memory"}, [&](const char* resource) {
    const std::string_view limit = text_in(object_at(container, "resources.limits"), resource);
    return !limit.empty() && limit == text_in(object_at(container, "resources.requests"), resource);
  });
}

bool listens_on_ipv4_only(const json::object& container) {
  const auto line = engines::read_command_line(container, engines::EngineKind::kVllm);
  const engines::OptionValue* host = line.options.find(engines::Option::kHost);
  return host != nullptr && host->word.is("0.0.0.0");
}

bool has_storage_limit(const json::object& container) {
  return object_at(container, "resources.limits").contains("ephemeral-storage");
}

bool is_cache_unbounded(const json::object& volume, const json::object& agent,
                        const std::vector<json::object>& others) {
  const bool is_limited = object_in(volume, "emptyDir").contains("sizeLimit") ||
                          has_storage_limit(agent) ||
                          std::ranges::any_of(others, has_storage_limit);
  const auto is_size = [](const std::string& word) { return word.starts_with("--cache-size"); };
  return volume.contains("emptyDir") && is_limited &&
         !has_variable_ending(agent, "DYNAMOD_CACHE_SIZE") &&
         !has_variable_ending(agent, "DYNAMOD_CACHE_STORAGE_LIMIT") &&
         std::ranges::none_of(texts_in(agent, "args"), is_size);
}

std::vector<PodFlaw> flaws_of(const json::object& pod) {
  const json::object& spec = object_in(pod, "spec");
  const json::array& containers = array_in(spec, "containers");
  const bool is_sidecar = element_with(containers, "name", kinds::kAgentContainer).empty();
  const json::object& agent = element_with(
      is_sidecar ? array_in(spec, "initContainers") : containers, "name", kinds::kAgentContainer);
  if (agent.empty()) return {};
  std::vector<json::object> others;
  for (const json::value& container : containers) {
    if (&members_of(container) != &agent) others.push_back(members_of(container));
  }
  const json::object& volume = element_with(array_in(spec, "volumes"), "name", "dynamod-adapters");
  const json::object& state =
      element_with(array_at(pod, "status.containerStatuses"), "name", kinds::kAgentContainer);
  std::vector<PodFlaw> flaws;
  if (text_at(pod, "status.podIP").contains(':') &&
      std::ranges::any_of(others, listens_on_ipv4_only))
    flaws.push_back(PodFlaw::kIpv4Engine);
  if (is_cache_unbounded(volume, agent, others)) flaws.push_back(PodFlaw::kUnboundedCache);
  if (volume.contains("hostPath") && array_in(spec, "initContainers").empty() &&
      integer_in(state, "restartCount") > 0 && !true_in(state, "ready"))
    flaws.push_back(PodFlaw::kUnsharedHostPath);
  if (!others.empty() && std::ranges::all_of(others, is_guaranteed) && !is_guaranteed(agent))
    flaws.push_back(PodFlaw::kLostGuarantee);
  if (std::ranges::any_of(others, has_proxy_variable) && !has_proxy_variable(agent))
    flaws.push_back(PodFlaw::kMissingProxy);
  return flaws;
}

std::string pod_names(const std::set<kube::ObjectKey>& pods) {
  std::vector<std::string> names;
  names.reserve(pods.size());
  for (const kube::ObjectKey& pod : pods) names.push_back(pod.text());
  return short_list(names);
}

Finding denial_finding(const PlatformFacts& facts, const ui::ShellCommands& commands) {
  const kube::ObjectKey& pod = *facts.denying.begin();
  const bool lacks_keys = !facts.key_set && facts.key_set.error().kind == Error::Kind::kNotFound;
  return {"agent tokens",
          Verdict::kBroken,
          word_of(kinds::Reason::kAgentDenied),
          fmt::format("the operator is refused by {}{}", pod_names(facts.denying),
                      lacks_keys ? ", and the API server publishes no token keys" : ""),
          {.advice = "The agent's log has the cause. If it gets no keys from the API server or "
                     "the cluster's issuer, add its namespace to the chart's value "
                     "tokenReview.namespaces.",
           .inspect = {
               commands.in(pod.ns).kubectl({"logs", pod.name, "--all-containers", "--tail=50"})}}};
}

Finding refusal_finding(const PlatformFacts& facts, const ui::ShellCommands& commands) {
  const auto& [deployment, cause] = *facts.refused.begin();
  const char* advice =
      cause.contains("security context constraint")
          ? "OpenShift assigns user and group IDs: remove runAsUser and fsGroup from the pod "
            "template or the chart's values, and restart a graph that an older version made."
          : "Change the pod template, or the namespace's policy or quota.";
  return {"pod admission",
          Verdict::kBroken,
          "PodsRefused",
          fmt::format("{}: {}", deployment.text(), cause),
          {.advice = advice,
           .inspect = {
               commands.in(deployment.ns).kubectl({"describe", "deployment", deployment.name})}}};
}

}  // namespace

void PlatformFacts::add_worker(const json::object& pod) {
  for (const PodFlaw flaw : flaws_of(pod)) flawed[flaw].insert(key_of(pod));
  for (const char* list : {"spec.containers", "spec.initContainers"}) {
    for (const char* sidecar : {"istio-proxy", "linkerd-proxy"}) {
      if (!element_with(array_at(pod, list), "name", sidecar).empty()) has_meshed_workers = true;
    }
  }
}

void PlatformFacts::add_deployment(const json::object& deployment) {
  const json::object& labels = object_at(deployment, "spec.template.metadata.labels");
  const bool is_ours = labels.contains(kinds::kComponentTypeLabel) ||
                       labels.contains(kinds::kBaseModelHashLabel) ||
                       key_of(deployment).name == cli::kDeploymentName;
  const json::object& failure =
      element_with(array_at(deployment, "status.conditions"), "type", "ReplicaFailure");
  if (is_ours && text_in(failure, "status") == "True")
    refused.emplace(key_of(deployment), text_in(failure, "message"));
}

std::vector<Finding> check_platform(const PlatformFacts& facts, const ui::ShellCommands& commands) {
  std::vector<Finding> findings;
  if (!facts.denying.empty()) {
    findings.push_back(denial_finding(facts, commands));
  } else if (!facts.key_set && facts.key_set.error().kind == Error::Kind::kNotFound) {
    findings.push_back(passed("agent tokens",
                              "the API server publishes no token keys, so agents with --agent-auth "
                              "need the chart's value tokenReview; none refuses the operator"));
  }
  if (!facts.refused.empty()) findings.push_back(refusal_finding(facts, commands));
  for (const auto& [flaw, pods] : facts.flawed) {
    const FlawText& text = kFlawTexts.at(static_cast<std::size_t>(flaw));
    findings.push_back({"worker pods",
                        Verdict::kWarning,
                        text.reason,
                        fmt::format("{}: {}", pod_names(pods), text.problem),
                        {.advice = text.advice}});
  }
  if (findings.empty())
    findings.push_back(passed("platform", "no refused tokens or pods, and no known pitfall"));
  return findings;
}

}  // namespace dynamod::diagnosis
