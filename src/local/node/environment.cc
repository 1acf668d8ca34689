// envFrom, env, $(VAR) and the downward API.
#include "local/node/environment.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kube/quantity.h"

namespace dynamod::node {

namespace {

using Objects = std::map<std::string, Variables>;

bool is_optional(const json::object& reference) {
  return true_in(reference, "optional");
}

// The words for both kinds of object.
struct KindText {
  std::string_view lower;
  std::string_view title;
};

constexpr KindText kConfigMap{"configmap", "ConfigMap"};
constexpr KindText kSecret{"secret", "Secret"};

// All of an object; null when it is optional and not there.
Result<const Variables*> find_object(const Objects& objects, const json::object& reference,
                                     const KindText& kind) {
  const std::string name(text_in(reference, "name"));
  const auto found = objects.find(name);
  if (found != objects.end()) return &found->second;
  if (is_optional(reference)) return nullptr;
  return fail(Error::Kind::kNotFound, fmt::format("{} \"{}\" not found", kind.lower, name));
}

// One key of an object; nothing when it is optional and not there.
Result<std::optional<std::string>> find_key(const Objects& objects, const json::object& reference,
                                            const KindText& kind, const std::string& ns) {
  TRY(const Variables* const object, find_object(objects, reference, kind));
  if (object == nullptr) return std::nullopt;
  const std::string key(text_in(reference, "key"));
  const auto found = object->find(key);
  if (found != object->end()) return found->second;
  if (is_optional(reference)) return std::nullopt;
  return fail(Error::Kind::kNotFound, fmt::format("couldn't find key {} in {} {}/{}", key,
                                                  kind.title, ns, text_in(reference, "name")));
}

std::string quoted_lines(const kube::Labels& labels) {
  std::string text;
  for (const auto& [name, value] : labels) {
    if (!text.empty()) text += '\n';
    text += fmt::format("{}={}", name, encode_json(json::value(value)));
  }
  return text;
}

class Environment {
 public:
  Environment(const PodObject& pod, const ContainerSpec& container, const ConfigSources& sources,
              const PodPlace& place)
      : pod_(pod), container_(container), sources_(sources), place_(place) {}

  Result<Variables> make(const Variables& given) {
    variables_ = given;
    for (const json::value& from : array_in(container_.json, "envFrom")) {
      if (from.is_object()) CHECK_OK(add_all(from.get_object()));
    }
    for (const json::value& variable : array_in(container_.json, "env")) {
      if (!variable.is_object()) continue;
      TRY(auto value, value_of(variable.get_object()));
      if (value)
        variables_[std::string(text_in(variable.get_object(), "name"))] = *std::move(value);
    }
    return std::move(variables_);
  }

 private:
  Result<> add_all(const json::object& from) {
    const auto add = [&](const Variables* object) {
      if (object == nullptr) return;
      const std::string prefix(text_in(from, "prefix"));
      for (const auto& [name, value] : *object) variables_[prefix + name] = value;
    };
    if (const auto& reference = object_in(from, "configMapRef"); !reference.empty()) {
      TRY(const Variables* const object, find_object(sources_.config_maps, reference, kConfigMap));
      add(object);
    }
    if (const auto& reference = object_in(from, "secretRef"); !reference.empty()) {
      TRY(const Variables* const object, find_object(sources_.secrets, reference, kSecret));
      add(object);
    }
    return {};
  }

  [[nodiscard]] Result<std::optional<std::string>> value_of(const json::object& variable) const {
    const json::object& from = object_in(variable, "valueFrom");
    if (from.empty()) return expand(text_in(variable, "value"), variables_);
    if (const auto& reference = object_in(from, "fieldRef"); !reference.empty()) {
      TRY(std::string value, pod_field(pod_, place_, text_in(reference, "fieldPath")));
      return value;
    }
    if (const auto& reference = object_in(from, "resourceFieldRef"); !reference.empty()) {
      TRY(std::string value, resource_field(container_.json, place_, reference));
      return value;
    }
    if (const auto& reference = object_in(from, "configMapKeyRef"); !reference.empty())
      return find_key(sources_.config_maps, reference, kConfigMap, pod_.metadata.ns);
    if (const auto& reference = object_in(from, "secretKeyRef"); !reference.empty())
      return find_key(sources_.secrets, reference, kSecret, pod_.metadata.ns);
    return fail(Error::Kind::kInvalid,
                fmt::format("env {}: this node knows no such source of a value",
                            text_in(variable, "name")));
  }

  const PodObject& pod_;
  const ContainerSpec& container_;
  const ConfigSources& sources_;
  const PodPlace& place_;
  Variables variables_;
};

void add_name(std::vector<std::string>& names, const json::object& reference) {
  const std::string name(text_in(reference, "name"));
  if (!name.empty() && std::ranges::find(names, name) == names.end()) names.push_back(name);
}

}  // namespace

ConfigNames config_names(const ContainerSpec& container) {
  ConfigNames names;
  for (const json::value& from : array_in(container.json, "envFrom")) {
    if (!from.is_object()) continue;
    add_name(names.config_maps, object_in(from.get_object(), "configMapRef"));
    add_name(names.secrets, object_in(from.get_object(), "secretRef"));
  }
  for (const json::value& variable : array_in(container.json, "env")) {
    if (!variable.is_object()) continue;
    const json::object& from = object_in(variable.get_object(), "valueFrom");
    add_name(names.config_maps, object_in(from, "configMapKeyRef"));
    add_name(names.secrets, object_in(from, "secretKeyRef"));
  }
  return names;
}

Result<Variables> container_variables(const PodObject& pod, const ContainerSpec& container,
                                      const ConfigSources& sources, const PodPlace& place,
                                      const Variables& given) {
  return Environment(pod, container, sources, place).make(given);
}

std::string expand(std::string_view text, const Variables& variables) {
  std::string out;
  while (!text.empty()) {
    const auto dollar = text.find('$');
    out += text.substr(0, dollar);
    if (dollar == std::string_view::npos) break;
    text.remove_prefix(dollar + 1);
    if (text.starts_with('$')) {
      out += '$';
      text.remove_prefix(1);
      continue;
    }
    const auto end = text.find(')');
    if (!text.starts_with('(') || end == std::string_view::npos) {
      out += '$';
      continue;
    }
    const auto found = variables.find(std::string(text.substr(1, end - 1)));
    if (found == variables.end()) {
      out += fmt::format("${}", text.substr(0, end + 1));
    } else {
      out += found->second;
    }
    text.remove_prefix(end + 1);
  }
  return out;
}

Result<std::string> pod_field(const PodObject& pod, const PodPlace& place, std::string_view path) {
  const kube::ObjectMeta& meta = pod.metadata;
  const json::object empty;
  const json::object& spec = pod.spec.is_object() ? pod.spec.get_object() : empty;
  if (path == "metadata.name") return meta.name;
  if (path == "metadata.namespace") return meta.ns;
  if (path == "metadata.uid") return meta.uid;
  if (path == "metadata.labels") return quoted_lines(meta.labels);
  if (path == "metadata.annotations") return quoted_lines(meta.annotations);
  if (path == "spec.nodeName") return std::string(text_in(spec, "nodeName"));
  if (path == "spec.serviceAccountName") return std::string(text_in(spec, "serviceAccountName"));
  if (path == "status.hostIP" || path == "status.hostIPs") return place.host_ip;
  if (path == "status.podIP" || path == "status.podIPs") return place.pod_ip;
  for (const auto& [prefix, labels] : {std::pair("metadata.labels['", &meta.labels),
                                       std::pair("metadata.annotations['", &meta.annotations)}) {
    if (!path.starts_with(prefix) || !path.ends_with("']")) continue;
    std::string_view name = path;
    name.remove_prefix(std::string_view(prefix).size());
    name.remove_suffix(2);
    const auto found = labels->find(name);
    return found == labels->end() ? "" : found->second;
  }
  return fail(Error::Kind::kInvalid, fmt::format("unsupported fieldPath: {}", path));
}

Result<std::string> resource_field(const json::object& container, const PodPlace& place,
                                   const json::object& reference) {
  const std::string_view resource = text_in(reference, "resource");  // "limits.cpu"
  const auto dot = resource.find('.');
  if (dot == std::string_view::npos) {
    return fail(Error::Kind::kInvalid,
                fmt::format("unsupported container resource : {}", resource));
  }
  const json::object& resources = object_in(container, "resources");
  const json::object& list = object_in(resources, resource.substr(0, dot));
  const std::string_view name = resource.substr(dot + 1);
  const auto text = text_in(list, name);
  kube::Quantity quantity;
  if (!text.empty()) {
    TRY(quantity, kube::Quantity::parse(text));
  } else if (name == "cpu" || name == "memory") {
    quantity = kube::Quantity::of(name == "cpu" ? place.cpus : place.memory_bytes);
  }
  kube::Quantity divisor = kube::Quantity::of(1);
  if (const auto by = text_in(reference, "divisor"); !by.empty() && by != "0") {
    TRY(divisor, kube::Quantity::parse(by));
  }
  const std::int64_t unit = name == "cpu" ? divisor.milli_value() : divisor.value();
  const std::int64_t value = name == "cpu" ? quantity.milli_value() : quantity.value();
  if (unit <= 0) return std::to_string(value);
  return std::to_string((value + unit - 1) / unit);
}

}  // namespace dynamod::node
