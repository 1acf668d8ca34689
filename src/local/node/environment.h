// The environment variables and the command line of a container, as kubelet makes them. Pure: what
// they refer to is fetched before and given as a map.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "local/node/pod_spec.h"

namespace dynamod::node {

using Variables = std::map<std::string, std::string>;

// ConfigMaps and Secrets by name, each with its data decoded. An absent name: there is no such
// object.
struct ConfigSources {
  std::map<std::string, Variables> config_maps = {};
  std::map<std::string, Variables> secrets = {};
};

// Where the pod runs.
struct PodPlace {
  std::string pod_ip = {};
  std::string host_ip = {};
  std::int64_t cpus = 1;  // of the node: the limits of a container without any
  std::int64_t memory_bytes = 0;
};

// The names of the ConfigMaps and Secrets that the container's variables use.
struct ConfigNames {
  std::vector<std::string> config_maps = {};
  std::vector<std::string> secrets = {};
};

[[nodiscard]] ConfigNames config_names(const ContainerSpec& container);

// `given` are the variables that the node sets; the container's own replace them. Errors are in
// kubelet's words: `configmap "x" not found`, `couldn't find key k in ConfigMap ns/x`.
[[nodiscard]] Result<Variables> container_variables(const PodObject& pod,
                                                    const ContainerSpec& container,
                                                    const ConfigSources& sources,
                                                    const PodPlace& place, const Variables& given);

// $(NAME) becomes its value, $$(NAME) becomes $(NAME), and what is unknown stays.
[[nodiscard]] std::string expand(std::string_view text, const Variables& variables);

// The value of a downward API field: "metadata.labels['app']", "status.podIP".
[[nodiscard]] Result<std::string> pod_field(const PodObject& pod, const PodPlace& place,
                                            std::string_view path);

// "limits.cpu" and its like of a container, divided by `divisor` and rounded up.
[[nodiscard]] Result<std::string> resource_field(const json::object& container,
                                                 const PodPlace& place,
                                                 const json::object& reference);

}  // namespace dynamod::node
