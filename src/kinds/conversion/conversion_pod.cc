// Where two fields of v1alpha1 say the same, extraPodSpec.mainContainer wins, as with Dynamo.
#include "kinds/conversion/conversion_pod.h"

#include <algorithm>
#include <optional>

#include "base/document/json_fields.h"
#include "kinds/conversion/conversion_stash.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::kinds {

namespace {

constexpr std::string_view kGpu = "nvidia.com/gpu";
constexpr std::string_view kAmounts[] = {"requests", "limits"};
constexpr std::string_view kProbes[] = {"livenessProbe", "readinessProbe"};
// What the main container can also get from fields of its own in v1alpha1.
constexpr std::string_view kDedicated[] = {"env",          "envFrom",       "resources",
                                           "volumeMounts", "livenessProbe", "readinessProbe"};

template <class Names>
bool is_among(const Names& names, std::string_view name) {
  return std::ranges::find(names, name) != std::ranges::end(names);
}

// --- the environment ---

json::array merged_env(const json::array& low, const json::array& high) {
  json::array env = low;
  for (const json::value& value : high) {
    const json::object* variable = value.if_object();
    json::object* same = variable ? find_named(env, text_in(*variable, "name")) : nullptr;
    if (same)
      *same = *variable;
    else
      env.push_back(value);
  }
  return env;
}

json::array env_from(std::string_view secret) {
  return {json::object{{"secretRef", json::object{{"name", secret}}}}};
}

// The Secret, when that is all that env_from(it) would say.
std::optional<std::string> only_secret(const json::object& container) {
  const json::array& sources = array_in(container, "envFrom");
  if (sources.size() != 1 || !sources[0].is_object()) return std::nullopt;
  std::string secret(text_at(sources[0].get_object(), "secretRef.name"));
  if (secret.empty() || !equal_json(sources, env_from(secret))) return std::nullopt;
  return secret;
}

// --- resources ---

json::object amounts_to_beta(const json::object& amounts) {
  json::object out;
  copy_field(amounts, "cpu", out, "cpu");
  copy_field(amounts, "memory", out, "memory");
  const std::string_view gpu_type = text_in(amounts, "gpuType");
  copy_field(amounts, "gpu", out, gpu_type.empty() ? kGpu : gpu_type);
  for (const auto& [name, amount] : object_in(amounts, "custom")) out[name] = amount;
  return out;
}

json::object resources_to_beta(const json::object& resources, const json::object& of_container) {
  json::object out;
  for (const auto name : kAmounts) {
    const json::value* low = value_in(resources, name);
    const json::value* high = value_in(of_container, name);
    if (!low && !high) continue;
    json::object amounts = amounts_to_beta(object_in(resources, name));
    for (const auto& [key, amount] : object_in(of_container, name)) amounts[key] = amount;
    out.emplace(name, std::move(amounts));
  }
  copy_field(resources, "claims", out, "claims");
  copy_field(of_container, "claims", out, "claims");
  return out;
}

bool are_texts(const json::object& amounts) {
  return std::ranges::all_of(amounts,
                             [](const auto& amount) { return amount.value().is_string(); });
}

json::object amounts_to_alpha(const json::object& amounts) {
  json::object out;
  json::object custom;
  for (const auto& [name, amount] : amounts) {
    if (name == "cpu" || name == "memory")
      out[name] = amount;
    else if (name == kGpu)
      out["gpu"] = amount;
    else
      custom[name] = amount;
  }
  if (!custom.empty()) out["custom"] = std::move(custom);
  return out;
}

// Nothing when there are numbers among the amounts: v1alpha1's own field has only texts.
std::optional<json::object> resources_to_alpha(const json::object& resources) {
  json::object out;
  for (const auto name : kAmounts) {
    if (!value_in(resources, name)) continue;
    const json::object& amounts = object_in(resources, name);
    if (!are_texts(amounts)) return std::nullopt;
    out.emplace(name, amounts_to_alpha(amounts));
  }
  copy_field(resources, "claims", out, "claims");
  return out;
}

// --- volume mounts ---

// Null when no mount is one.
const json::object* compilation_cache_mount(const json::object& service) {
  for (const json::value& value : array_in(service, "volumeMounts"))
    if (const json::object* mount = value.if_object();
        mount && true_in(*mount, "useAsCompilationCache"))
      return mount;
  return nullptr;
}

json::array mounts_to_beta(const json::object& service, const json::array& of_container) {
  json::array mounts = of_container;
  const json::object* cache = compilation_cache_mount(service);
  for (const json::value& value : array_in(service, "volumeMounts")) {
    const json::object* mount = value.if_object();
    if (!mount || mount == cache) continue;
    mounts.push_back(json::object{{"name", text_in(*mount, "name")},
                                  {"mountPath", text_in(*mount, "mountPoint")}});
  }
  return mounts;
}

bool is_plain_mount(const json::value& value) {
  const json::object* mount = value.if_object();
  return mount && mount->size() == 2 && !text_in(*mount, "name").empty() &&
         !text_in(*mount, "mountPath").empty();
}

json::array mounts_to_alpha(const json::array& mounts) {
  json::array out;
  for (const json::value& mount : mounts)
    out.push_back(json::object{{"name", mount.at("name")}, {"mountPoint", mount.at("mountPath")}});
  return out;
}

// --- the main container ---

bool has_main(const json::object& service) {
  constexpr std::string_view kFields[] = {"resources", "envs", "envFromSecret", "livenessProbe",
                                          "readinessProbe"};
  const auto present = [&](std::string_view name) { return value_in(service, name) != nullptr; };
  const std::size_t caches = compilation_cache_mount(service) ? 1 : 0;
  return std::ranges::any_of(kFields, present) ||
         array_in(service, "volumeMounts").size() > caches ||
         value_in(object_in(service, "extraPodSpec"), "mainContainer");
}

json::object main_to_beta(const json::object& service) {
  const json::object& own = object_at(service, "extraPodSpec.mainContainer");
  json::object main{{"name", kMainContainer}};
  for (const auto& [name, value] : own)
    if (name != "name" && !is_among(kDedicated, name)) main[name] = value;

  if (value_in(service, "envs") || value_in(own, "env"))
    main["env"] = merged_env(array_in(service, "envs"), array_in(own, "env"));
  copy_field(own, "envFrom", main, "envFrom");
  const std::string_view secret = text_in(service, "envFromSecret");
  if (array_in(own, "envFrom").empty() && !secret.empty()) main["envFrom"] = env_from(secret);
  if (value_in(service, "resources") || value_in(own, "resources"))
    main["resources"] =
        resources_to_beta(object_in(service, "resources"), object_in(own, "resources"));
  json::array mounts = mounts_to_beta(service, array_in(own, "volumeMounts"));
  if (!mounts.empty()) main["volumeMounts"] = std::move(mounts);
  for (const auto probe : kProbes) {
    copy_field(service, probe, main, probe);
    copy_field(own, probe, main, probe);
  }
  return main;
}

// What a field of its own can say moves there; the rest stays in mainContainer.
void main_to_alpha(json::object main, json::object& service) {
  main.stable_erase("name");
  const auto take = [&](std::string_view name) {
    json::value value = std::move(main.at(name));
    main.stable_erase(name);
    return value;
  };
  const std::size_t before = service.size();
  if (value_in(main, "env")) service["envs"] = take("env");
  if (auto secret = only_secret(main)) {
    service["envFromSecret"] = *secret;
    main.stable_erase("envFrom");
  }
  if (value_in(main, "resources")) {
    if (auto resources = resources_to_alpha(object_in(main, "resources"))) {
      service["resources"] = *std::move(resources);
      main.stable_erase("resources");
    }
  }
  const json::array& mounts = array_in(main, "volumeMounts");
  if (!mounts.empty() && std::ranges::all_of(mounts, is_plain_mount))
    service["volumeMounts"] = mounts_to_alpha(take("volumeMounts").as_array());
  for (const auto probe : kProbes)
    if (value_in(main, probe)) service[probe] = take(probe);
  const bool said_elsewhere = service.size() > before;
  if (!main.empty() || !said_elsewhere)
    make_object(service, "extraPodSpec")["mainContainer"] = std::move(main);
}

// --- the frontend beside it ---

json::object sidecar_to_beta(const json::object& sidecar) {
  json::object container{{"name", kGeneratedSidecar}};
  copy_field(sidecar, "image", container, "image");
  copy_field(sidecar, "args", container, "args");
  copy_field(sidecar, "envs", container, "env");
  const std::string_view secret = text_in(sidecar, "envFromSecret");
  if (!secret.empty()) container["envFrom"] = env_from(secret);
  return container;
}

json::object sidecar_to_alpha(const json::object& container) {
  json::object sidecar;
  copy_field(container, "image", sidecar, "image");
  copy_field(container, "args", sidecar, "args");
  copy_field(container, "env", sidecar, "envs");
  if (auto secret = only_secret(container)) sidecar["envFromSecret"] = *secret;
  return sidecar;
}

json::array containers_to_beta(const json::object& service) {
  json::array containers;
  if (has_main(service)) containers.push_back(main_to_beta(service));
  for (const json::value& value : array_at(service, "extraPodSpec.containers")) {
    const json::object* container = value.if_object();
    if (container && text_in(*container, "name") != kMainContainer) containers.push_back(value);
  }
  const json::value* sidecar = value_in(service, "frontendSidecar");
  if (sidecar && sidecar->is_object() && !find_named(containers, kGeneratedSidecar))
    containers.push_back(sidecar_to_beta(sidecar->get_object()));
  return containers;
}

}  // namespace

void copy_field(const json::object& from, std::string_view name, json::object& to,
                std::string_view new_name) {
  if (const json::value* value = value_in(from, name)) to[new_name] = *value;
}

void pod_to_beta(const json::object& service, json::object& component) {
  if (const json::object* cache = compilation_cache_mount(service)) {
    json::object& out = make_object(component, "compilationCache");
    copy_field(*cache, "name", out, "pvcName");
    copy_field(*cache, "mountPoint", out, "mountPath");
  }
  if (value_in(service, "frontendSidecar")) component["frontendSidecar"] = kGeneratedSidecar;

  json::object metadata;
  const json::object& extra = object_in(service, "extraPodMetadata");
  copy_field(extra, "annotations", metadata, "annotations");
  copy_field(extra, "labels", metadata, "labels");
  json::object spec = object_in(service, "extraPodSpec");
  spec.stable_erase("mainContainer");
  spec.stable_erase("containers");
  json::array containers = containers_to_beta(service);
  const bool has_spec = !spec.empty() || !containers.empty();
  if (metadata.empty() && !has_spec) return;

  json::object& pod_template = make_object(component, "podTemplate");
  if (!metadata.empty()) pod_template["metadata"] = std::move(metadata);
  if (!has_spec) return;
  spec["containers"] = std::move(containers);  // required, even when there is none
  pod_template["spec"] = std::move(spec);
}

void pod_to_alpha(const json::object& component, json::object& service) {
  const json::object& pod_template = object_in(component, "podTemplate");
  const json::object& metadata = object_in(pod_template, "metadata");
  for (const std::string_view name : {"annotations", "labels"})
    if (value_in(metadata, name))
      copy_field(metadata, name, make_object(service, "extraPodMetadata"), name);

  json::object spec = object_in(pod_template, "spec");
  spec.stable_erase("containers");
  if (!spec.empty()) service["extraPodSpec"] = std::move(spec);
  const bool generated = text_in(component, "frontendSidecar") == kGeneratedSidecar;
  for (const json::value& value : array_at(pod_template, "spec.containers")) {
    const json::object* container = value.if_object();
    const std::string_view name = container ? text_in(*container, "name") : "";
    if (name == kMainContainer)
      main_to_alpha(*container, service);
    else if (generated && name == kGeneratedSidecar)
      service["frontendSidecar"] = sidecar_to_alpha(*container);
    else
      make_array(make_object(service, "extraPodSpec"), "containers").push_back(value);
  }

  const json::value* cache = value_in(component, "compilationCache");
  if (!cache || !cache->is_object()) return;
  json::object mount;
  copy_field(cache->get_object(), "pvcName", mount, "name");
  copy_field(cache->get_object(), "mountPath", mount, "mountPoint");
  // Dynamo's own conversion mounts it in the container too.
  json::array& mounts = make_array(service, "volumeMounts");
  const auto same = std::ranges::find_if(
      mounts, [&](const json::value& other) { return equal_json(other, mount); });
  if (same != mounts.end()) mounts.erase(same);
  mount["useAsCompilationCache"] = true;
  mounts.push_back(std::move(mount));
}

}  // namespace dynamod::kinds
