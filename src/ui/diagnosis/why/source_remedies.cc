// An agent gets credentials from the model's Secret, and a stock worker from its environment.
#include "ui/diagnosis/why/source_remedies.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/secrets/source_secret.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/proposal.h"
#include "kinds/worker/worker_port.h"
#include "protocol/lora/source_uri.h"
#include "ui/diagnosis/why/status_message.h"

namespace dynamod::diagnosis {

namespace {

// The shell makes it a new value for each run.
constexpr const char* kShellToken = "$(date +%s)";

kinds::ModelSource source_of(const Scene& scene, const Problem& problem) {
  const kinds::DynamoModelSpec& spec = scene.model.spec;
  if (problem.version == Version::kCanary && spec.canary) return spec.canary->source;
  return spec.source.value_or(kinds::ModelSource());
}

std::vector<std::string> source_path(const Problem& problem, std::string field) {
  if (problem.version == Version::kCanary) return {"canary", "source", std::move(field)};
  return {"source", std::move(field)};
}

// The URI may be secret, so the shell reads it from the object.
std::string check_command(const Scene& scene, const Problem& problem) {
  const std::string path = problem.version == Version::kCanary
                               ? "jsonpath={.spec.canary.source.uri}"
                               : "jsonpath={.spec.source.uri}";
  std::string check = "dynamod check";
  // On one machine every pod has the program, and only a pod has the workers' settings.
  if (const kube::Pod* pod = scene.worker(problem.pod);
      pod != nullptr && pod->status.pod_ip.starts_with("127.")) {
    std::vector<kube::Container> containers = pod->spec.containers;
    containers.insert(containers.end(), pod->spec.init_containers.begin(),
                      pod->spec.init_containers.end());
    const auto agent = std::ranges::find_if(containers, kinds::is_agent);
    const std::string container((agent == containers.end() ? containers.front() : *agent).name);
    check = scene.commands.kubectl(
        {"exec", pod->metadata.name, "-c", container, "--", "dynamod", "check"});
  }
  return fmt::format("{} \"$({})\"", check,
                     scene.commands.kubectl({"get", scene.resource(), "-o", path}));
}

// The keys of a Secret for the source; none if its credentials are files.
std::vector<std::string> credential_keys(const std::string& uri) {
  if (uri.starts_with("s3://")) return {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"};
  if (uri.starts_with("hf://")) return {"HF_TOKEN"};
  if (uri.starts_with("az://")) return {"AZURE_STORAGE_CONNECTION_STRING"};
  return {};
}

enum class SecretWrite : std::uint8_t {
  kCreate,  // fails if the Secret exists
  kMerge,   // creates it, or sets only these keys
};

void write_secret(const Scene& scene, const std::string& name, const std::string& uri,
                  SecretWrite write, Remedy& remedy) {
  std::string create = scene.commands.kubectl(
      {"create", "secret", "generic", name, "--dry-run=client", "-o", "json"});
  const std::vector<std::string> keys = credential_keys(uri);
  for (const std::string& key : keys) create += " --from-literal=" + key + "=" + remedy.need(key);
  if (uri.starts_with("oci://")) {
    create += " --from-file=.dockerconfigjson=" + remedy.need("DOCKER_CONFIG_FILE");
  } else if (uri.starts_with("gs://")) {
    create += " --from-file=credentials.json=" + remedy.need("GOOGLE_APPLICATION_CREDENTIALS");
  } else if (keys.empty()) {
    create += " --from-literal=bearerToken=" + remedy.need("BEARER_TOKEN");
  }
  // Under kubectl's own field manager, the keys and labels of an earlier apply would be removed.
  const std::string store =
      write == SecretWrite::kCreate
          ? scene.commands.kubectl({"create", "-f", "-"})
          : scene.commands.kubectl({"apply", "--server-side", "--field-manager=dynamod-why",
                                    "--force-conflicts", "-f", "-"});
  remedy.fix.push_back(create + " | " + store);
}

void offer_secret(const Scene& scene, const std::string& name, const std::string& uri,
                  Remedy& remedy) {
  remedy.fix.push_back(scene.commands.kubectl(
      {"label", "secret", name, "--overwrite", fmt::format("{}=true", adapter::kSecretLabel)}));
  // Without the annotation, any author in the namespace could send the token to another server.
  if (const auto parsed = lora::parse_source_uri(uri); parsed && uri.starts_with("http")) {
    remedy.fix.push_back(
        scene.commands.kubectl({"annotate", "secret", name, "--overwrite",
                                fmt::format("{}={}://{}/", adapter::kSecretPrefixesAnnotation,
                                            lora::to_string(parsed->scheme), parsed->authority)}));
  }
}

void grant_secret(const Scene& scene, const kube::Pod& pod, const std::string& name,
                  Remedy& remedy) {
  std::string account(text_at(scene.document(pod), "spec.serviceAccountName"));
  if (account.empty()) account = "default";
  const std::string role = "read-" + name;
  const std::string apply = " | " + scene.commands.kubectl({"apply", "-f", "-"});
  remedy.fix.push_back(
      scene.commands.kubectl({"create", "role", role, "--verb=get", "--resource=secrets",
                              "--resource-name=" + name, "--dry-run=client", "-o", "json"}) +
      apply);
  remedy.fix.push_back(
      scene.commands.kubectl({"create", "rolebinding", role + "-" + account, "--role=" + role,
                              "--serviceaccount=" + scene.facts.ns + ":" + account,
                              "--dry-run=client", "-o", "json"}) +
      apply);
}

// A model's author can name any Secret, so no fix labels an existing one or changes its prefixes.
Remedy agent_credentials(const Scene& scene, const Problem& problem, const kube::Pod& pod) {
  const kinds::ModelSource source = source_of(scene, problem);
  const std::string name =
      source.secret_ref ? source.secret_ref->name : scene.model.metadata.name + "-source";
  Remedy remedy;
  const lora::Cause cause = cause_of(scene, problem);
  if (!source.secret_ref || cause == lora::Cause::kSecretLabel) {
    remedy.advice = fmt::format(
        "Create the Secret {} with credentials that may read the source, or give the workers' own "
        "identity access to it. If that Secret exists, the fix stops: only its owner should add "
        "the label {}=true.",
        name, adapter::kSecretLabel);
    write_secret(scene, name, source.uri, SecretWrite::kCreate, remedy);
    offer_secret(scene, name, source.uri, remedy);
    grant_secret(scene, pod, name, remedy);
  } else if (cause == lora::Cause::kSecretAccess) {
    remedy.advice = "If the Secret " + name + " is meant for this model, let the workers read it.";
    grant_secret(scene, pod, name, remedy);
  } else if (cause == lora::Cause::kSecretContent) {
    return {.advice = "Ask the owner of the Secret " + name + " to correct it, or name another.",
            .inspect = {scene.commands.kubectl({"get", "secret", name, "--show-labels"})}};
  } else {
    remedy.advice = fmt::format(
        "Put credentials that may read the source into the Secret {}. This also changes them for "
        "other models that use it.",
        name);
    write_secret(scene, name, source.uri, SecretWrite::kMerge, remedy);
  }
  if (source.secret_ref) {
    remedy.fix.push_back(retry_command(scene));
    return remedy;
  }
  json::object spec{{"source", json::object{{"secretRef", json::object{{"name", name}}}}}};
  if (problem.version == Version::kCanary) spec = json::object{{"canary", json::object(spec)}};
  remedy.fix.push_back(scene.patch_model(spec));
  return remedy;
}

void add_worker_credentials(const Scene& scene, const Problem& problem, Remedy& remedy) {
  const Workload* workload = scene.workload(scene.worker(problem.pod));
  const std::string uri = source_of(scene, problem).uri;
  if (workload == nullptr || credential_keys(uri).empty()) return;
  const std::string name = workload->name + "-source";
  write_secret(scene, name, uri, SecretWrite::kMerge, remedy);
  WorkloadPatch patch(*workload, text_in(workload->engine(), "name"));
  patch.add_variables_from(name);
  scene.apply(remedy, *workload, patch);
  remedy.advice +=
      " The commands add credentials to the workers, which replaces their pods; "
      "variables in `env` take precedence over them.";
}

bool may_have_credentials(const Scene& scene, const kube::Pod& pod) {
  return std::ranges::any_of(
      array_at(scene.document(pod), "spec.containers"), [](const json::value& container) {
        const json::object& members = members_of(container);
        const auto sets = [&](std::string_view name) {
          return !element_with(array_in(members, "env"), "name", name).empty();
        };
        return members.contains("envFrom") || sets("HF_TOKEN") || sets("AWS_ACCESS_KEY_ID") ||
               sets("AWS_ROLE_ARN");
      });
}

std::string annotate_command(const Scene& scene, std::string_view key, std::string_view value) {
  return fmt::format("{} {}=\"{}\"",
                     scene.commands.kubectl({"annotate", scene.resource(), "--overwrite"}), key,
                     value);
}

}  // namespace

std::string retry_command(const Scene& scene) {
  return annotate_command(scene, kinds::kRetryAnnotation, kShellToken);
}

bool has_agent(const kube::Pod* pod) {
  return pod != nullptr && (std::ranges::any_of(pod->spec.containers, kinds::is_agent) ||
                            std::ranges::any_of(pod->spec.init_containers, kinds::is_agent));
}

Remedy change_source(const Scene& scene, const Problem& problem, std::string advice) {
  Remedy remedy{.advice = std::move(advice), .inspect = {check_command(scene, problem)}};
  if (kinds::is_folder_model(scene.model.metadata)) {
    remedy.advice =
        "Copy a valid adapter for this base model to the model's directory in the folder. The "
        "gateway owns this object, so do not edit it: the files are read again by themselves.";
    return remedy;
  }
  const bool is_update =
      scene.model.status.outdated_endpoints > 0 || kinds::is_update_pending(scene.model);
  if (problem.version == Version::kStable && is_update) {
    remedy.advice += " The update is paused, and the fix returns to the previous version.";
    remedy.fix = {scene.commands.plugin({"rollout", "undo", scene.model.metadata.name})};
  } else if (problem.version == Version::kStable &&
             scene.model.spec.model_type == kinds::ModelType::kLora) {
    remedy.fix = {scene.commands.plugin({"set", scene.model.metadata.name}) + " " +
                  remedy.need("URI")};
  } else {
    scene.patch_model_from(remedy, source_path(problem, "uri"), "URI");
  }
  return remedy;
}

Remedy source_not_found(const Scene& scene, const Problem& problem) {
  const std::string uri = source_of(scene, problem).uri;
  std::string advice = "There is no adapter at the URI. Upload it there, or correct the URI.";
  const auto has_sidecar = [](const kube::Pod& pod) {
    return std::ranges::any_of(pod.spec.init_containers, kinds::is_agent) ||
           (pod.spec.containers.size() > 1 &&
            std::ranges::any_of(pod.spec.containers, kinds::is_agent));
  };
  if (uri.starts_with("file://") && std::ranges::any_of(scene.workers, has_sidecar)) {
    advice =
        "The agent finds no adapter in that directory. If the engine's container has it, mount "
        "the same volume in the container dynamod-agent. Otherwise correct the URI.";
  } else if (uri.starts_with("file://")) {
    advice += " The directory must exist in every worker's container.";
  }
  if (uri.starts_with("hf://"))
    advice += " Hugging Face also hides a private repository from a token without access to it.";
  if (const std::string hint = lora::source_uri_advice(uri); !hint.empty())
    advice += " Perhaps " + hint + ".";
  return change_source(scene, problem, std::move(advice));
}

Remedy source_denied(const Scene& scene, const Problem& problem) {
  if (kinds::is_folder_model(scene.model.metadata)) {
    return {.advice =
                "The adapters of a folder are read with the workers' own credentials, and the "
                "source policy must allow them. Correct those, or the gateway's --adapters-from.",
            .inspect = {check_command(scene, problem)}};
  }
  if (scene.condition(kinds::kStalledCondition) != nullptr ||
      cause_of(scene, problem) == lora::Cause::kRule) {
    return change_source(
        scene, problem, "A rule forbids this source. Use an allowed one, or ask an administrator.");
  }
  const kube::Pod* pod = scene.worker(problem.pod);
  if (pod != nullptr && (has_agent(pod) || source_of(scene, problem).secret_ref))
    return agent_credentials(scene, problem, *pod);
  Remedy remedy{.advice =
                    "The source refuses the workers' credentials. Check the bucket's policy "
                    "and the IAM role, or the token's access to the repository.",
                .inspect = {check_command(scene, problem)}};
  add_worker_credentials(scene, problem, remedy);
  return remedy;
}

Remedy source_unavailable(const Scene& scene, const Problem& problem) {
  const kube::Pod* pod = scene.worker(problem.pod);
  Remedy remedy{.inspect = {check_command(scene, problem),
                            scene.commands.kubectl({"get", "networkpolicies"})}};
  if (StatusMessage{problem.message}.blames_network() || has_agent(pod)) {
    remedy.advice =
        "The worker cannot reach the source. Check DNS, egress policies, proxies and the endpoint "
        "(AWS_ENDPOINT_URL, HF_ENDPOINT) of the container that downloads: the agent, if there is "
        "one. If `dynamod check` works for you, the cause is in the "
        "pod's network or settings. The load is retried by itself.";
    return remedy;
  }
  remedy.advice =
      "A stock worker does not report the cause. If `dynamod check` finds the adapter, the worker "
      "lacks credentials or network access, or cannot read this scheme (hf:// needs Dynamo 1.3).";
  if (pod != nullptr && !may_have_credentials(scene, *pod)) {
    remedy.advice += " Its pod sets no credentials.";
    add_worker_credentials(scene, problem, remedy);
  }
  return remedy;
}

Remedy source_changed(const Scene& scene, const Problem& problem) {
  if (kinds::is_folder_model(scene.model.metadata) &&
      scene.model.status.declined_revision.empty()) {
    return {.advice =
                "The adapter's files in the folder have changed. They become its new version by "
                "themselves, so finish any copy that is under way, and send the request again."};
  }
  using enum kinds::Proposal::Kind;
  const kinds::Proposal files{.kind = problem.version == Version::kCanary ? kCanaryFiles : kFiles};
  return {.advice =
              "The files behind the URI have changed, and this version is not on the workers' "
              "disks. Restore its files, or release the present ones as a new version.",
          .fix = {annotate_command(scene, kinds::kReconcileAnnotation,
                                   kinds::encode_proposal(files, kShellToken))}};
}

Remedy source_gone(const Scene& scene, const Problem& problem) {
  return {.advice =
              "The adapter is no longer at its URI. It serves again when its files are back, and "
              "the workers keep their copies for a day.",
          .inspect = {check_command(scene, problem)}};
}

Remedy digest_mismatch(const Scene& scene, const Problem& problem) {
  Remedy remedy{.advice =
                    "The files are not the pinned ones. Restore them, or review them and pin "
                    "the digest that `dynamod check` prints.",
                .inspect = {check_command(scene, problem)}};
  scene.patch_model_from(remedy, source_path(problem, "digest"), "DIGEST");
  return remedy;
}

}  // namespace dynamod::diagnosis
