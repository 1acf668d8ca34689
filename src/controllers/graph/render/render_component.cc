// The three objects, one function each.
#include "controllers/graph/render/render_component.h"

#include <algorithm>
#include <optional>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "controllers/graph/generations/pacing.h"
#include "controllers/graph/generations/suffix.h"
#include "controllers/graph/injection/planned_stop.h"
#include "controllers/graph/picker/endpoint_picker.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/container.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/weights/weights_choice.h"
#include "controllers/graph/weights/weights_rollout.h"
#include "controllers/graph/workload/leader_worker_set.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/conversion/conversion.h"
#include "kinds/conversion/leftovers.h"
#include "kinds/graph/pod_template.h"
#include "kube/encode.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::int64_t kHttpPort = 8000;  // as a frontend's Service has it

std::string value_of(const kube::Labels& annotations, std::string_view key,
                     std::string_view usual) {
  const auto found = annotations.find(key);
  return std::string(found == annotations.end() ? usual : std::string_view(found->second));
}

json::object rollout_strategy(const kube::Labels& annotations) {
  if (value_of(annotations, kStrategy, "") == "Recreate") return {{"type", "Recreate"}};
  const auto pods = [&](std::string_view key) {
    return pods_or_percent(value_of(annotations, key, kDefaultRolloutShare));
  };
  return {{"type", "RollingUpdate"},
          {"rollingUpdate",
           json::object{{"maxSurge", pods(kMaxSurge)}, {"maxUnavailable", pods(kMaxUnavailable)}}}};
}

GraceChoice grace_choice(const kinds::ComponentDeploymentSpec& component,
                         kube::Labels annotations) {
  const json::object& written = kinds::template_spec(component.pod_template);
  if (value_in(written, "terminationGracePeriodSeconds") != nullptr) return GraceChoice::kWritten;
  if (has_managed_weights(component)) annotations = with_weights_rollout(std::move(annotations));
  // By default, a LeaderWorkerSet starts no group beyond its replicas.
  if (component.multinode && !annotations.contains(kMaxSurge) &&
      !annotations.contains(kMaxUnavailable)) {
    annotations.emplace(kMaxSurge, "0");
    annotations.emplace(kMaxUnavailable, "1");
  }
  const bool has_gap =
      value_of(annotations, kStrategy, "") == "Recreate" ||
      stops_all_first(component.replicas.value_or(1), value_of(annotations, kMaxSurge, ""),
                      value_of(annotations, kMaxUnavailable, ""));
  return has_gap ? GraceChoice::kShort : GraceChoice::kLong;
}

void plan_stop(json::object& pod_template, const kinds::ComponentDeploymentSpec& component,
               const kube::Labels& annotations) {
  const GraceChoice grace = grace_choice(component, annotations);
  if (kinds::is_worker_type(component.type)) {
    plan_worker_stop(pod_template, {kinds::kMainContainer, agent_role(component), grace});
  } else if (runs_dynamo_frontend(component)) {
    plan_frontend_stop(pod_template, grace);
  }
}

Wanted render_deployment(const kinds::DynamoComponentDeployment& component, const Place& place,
                         const ComponentLabels& labels, json::object pod_template) {
  Wanted wanted =
      wanted_object(kDeployments, {place.ns, place.object}, labels.deployment, labels.annotations);
  json::object spec{
      {"selector",
       json::object{{"matchLabels", json::object{{kinds::kSelectorLabel, place.object}}}}},
      {"strategy", rollout_strategy(labels.annotations)},
      {"template", std::move(pod_template)}};
  if (has_managed_weights(component.spec)) {
    spec["strategy"] = rollout_strategy(with_weights_rollout(labels.annotations));
    spec["progressDeadlineSeconds"] = kNoProgressDeadline;
  }
  hold_old_pods(spec, component.metadata);
  if (component.spec.replicas) spec["replicas"] = *component.spec.replicas;
  wanted.object["spec"] = std::move(spec);
  return wanted;
}

json::object service_port(std::string_view name, std::int64_t port, json::value target) {
  json::object result{{"port", port}, {"protocol", "TCP"}, {"targetPort", std::move(target)}};
  if (!name.empty()) result["name"] = name;
  return result;
}

// Unless the Service has that port already.
void add_declared_port(json::array& ports, const json::object& declared) {
  const std::int64_t number = integer_in(declared, "containerPort");
  std::string_view protocol = text_in(declared, "protocol");
  if (protocol.empty()) protocol = "TCP";
  const bool is_there = std::ranges::any_of(ports, [&](const json::value& other) {
    return integer_in(fields_of(other), "port") == number &&
           text_in(fields_of(other), "protocol") == protocol;
  });
  if (is_there) return;
  std::string name(text_in(declared, "name"));
  if (name.empty() || named(ports, name) != nullptr)
    name = (protocol == "TCP" ? "port" : lower(protocol)) + "-" + std::to_string(number);
  json::object port = service_port(name, number, number);
  port["protocol"] = protocol;
  ports.push_back(std::move(port));
}

// The well-known port of its type; without defaults, the ports that the user declared. Behind an
// agent there is also the engine, which answers its clients by itself.
json::array service_ports(const kinds::ComponentDeploymentSpec& component,
                          const json::object& main) {
  const std::string_view type = component.type;
  json::array ports;
  if (has_agent(component)) {
    const std::int64_t system = main_port(type).number;
    ports.push_back(service_port("system", system, system));
    if (const auto engine = engine_port(component))
      ports.push_back(service_port("http", kHttpPort, *engine));
    return ports;
  }
  if (const MainPort port = main_port(type); !port.name.empty())
    ports.push_back(service_port(port.name, port.number, target_port(main, type)));
  if (type == kinds::kEpp) ports.back().get_object()["appProtocol"] = "http2";
  if (kinds::has_defaults(type)) return ports;
  for (const json::value& port : array_in(main, "ports")) add_declared_port(ports, fields_of(port));
  // Older manifests give their frontend this type.
  if (type == "main") add_declared_port(ports, {{"containerPort", kHttpPort}});
  return ports;
}

// A frontend or a picker has one always; others are found by discovery through theirs.
std::optional<Wanted> render_service(const kinds::ComponentDeploymentSpec& component,
                                     const Place& place, const ComponentLabels& labels,
                                     const json::object& main) {
  const bool discovered = discovery_of(labels.annotations) != Discovery::kNone;
  const bool has_clients = component.type == kinds::kFrontend || component.type == kinds::kEpp;
  if (!has_clients && !discovered) return std::nullopt;
  Wanted wanted = wanted_object(kServices, {place.ns, service_name(place.object)}, labels.service,
                                labels.annotations);
  json::object spec{{"selector", kube::to_json(labels.selector)}};
  // Nobody calls a component without a port by the Service; discovery still finds its pods there.
  if (json::array ports = service_ports(component, main); !ports.empty()) {
    spec["ports"] = std::move(ports);
  } else {
    spec["clusterIP"] = "None";
  }
  wanted.object["spec"] = std::move(spec);
  return wanted;
}

// A name alone gets the suffix "local", as Dynamo has it; a whole domain stays as it is.
std::string ingress_host(const json::object& ingress) {
  std::string host(text_in(ingress, "hostPrefix"));
  host += text_in(ingress, "host");
  const std::string_view suffix = text_in(ingress, "hostSuffix");
  if (suffix.empty() && host.contains('.')) return host;
  return host.append(".").append(suffix.empty() ? "local" : suffix);
}

// Only v1alpha1 has a field for it. The frontend of a graph that says nothing has the
// installation's.
json::object ingress_of(const kinds::DynamoComponentDeployment& component, const Place& place,
                        const FrontendIngress& usual) {
  const json::object leftovers = kinds::leftovers_of(component.metadata, kinds::kComponentSpecAnnotation);
  if (value_in(leftovers, "ingress") != nullptr) return object_in(leftovers, "ingress");
  const bool of_graph = !component.metadata.label(kinds::kGraphDeploymentLabel).empty();
  if (component.spec.type != kinds::kFrontend || !of_graph || usual.class_name.empty()) return {};
  json::object ingress{{"enabled", true},
                       {"host", place.graph},
                       {"hostSuffix", usual.host_suffix},
                       {"ingressControllerClassName", usual.class_name}};
  if (!usual.tls_secret.empty()) ingress["tls"] = json::object{{"secretName", usual.tls_secret}};
  return ingress;
}

std::optional<Wanted> render_ingress(const kinds::DynamoComponentDeployment& component,
                                     const Place& place, const ComponentLabels& labels,
                                     const FrontendIngress& usual) {
  const json::object written = ingress_of(component, place, usual);
  const std::string_view ingress_class = text_in(written, "ingressControllerClassName");
  if (!true_in(written, "enabled") || ingress_class.empty()) return std::nullopt;
  const MainPort port = main_port(component.spec.type);
  if (port.name.empty()) return std::nullopt;
  const std::string host = ingress_host(written);
  // The gateway's Service has the same port.
  std::string service(component.metadata.annotation(kBehindGateway));
  if (service.empty()) service = service_name(place.object);
  json::object backend{{"service", json::object{{"name", service},
                                                {"port", json::object{{"number", port.number}}}}}};
  json::object path{{"path", "/"}, {"pathType", "Prefix"}, {"backend", std::move(backend)}};
  json::object rule{{"host", host},
                    {"http", json::object{{"paths", json::array{std::move(path)}}}}};
  json::object spec{{"ingressClassName", ingress_class}, {"rules", json::array{std::move(rule)}}};
  if (const std::string_view secret = text_at(written, "tls.secretName"); !secret.empty())
    spec["tls"] = json::array{json::object{{"hosts", json::array{host}}, {"secretName", secret}}};
  Wanted wanted = wanted_object(kIngresses, {place.ns, place.object}, labels.service);
  for (const auto& [key, value] : object_in(written, "annotations"))
    make_object(make_object(wanted.object, "metadata"), "annotations")[key] = value;
  for (const auto& [key, value] : object_in(written, "labels"))
    make_object(make_object(wanted.object, "metadata"), "labels").emplace(key, value);
  wanted.object["spec"] = std::move(spec);
  return wanted;
}

}  // namespace

Result<std::vector<Wanted>> render_component(kinds::DynamoComponentDeployment deployment,
                                             const RenderOptions& options) {
  if (deployment.spec.type.empty())
    deployment.spec.type = deployment.metadata.annotation(kCustomType);
  const Place place = place_of(deployment);
  if (deployment.spec.type == kinds::kEpp) complete_picker(deployment.spec, place);
  ComponentLabels labels = component_labels(deployment, place);
  TRY(json::object pod_template, render_pod_template(deployment, place, labels, options));
  plan_stop(pod_template, deployment.spec, labels.annotations);
  const json::object main = fields_of(array_at(pod_template, "spec.containers").front());

  std::vector<Wanted> objects;
  if (deployment.spec.multinode) {
    TRY(GroupTemplates templates, render_group_templates(deployment.spec, pod_template));
    if (!templates.followers_serve) labels.selector.emplace(kGroupRoleLabel, kLeaderRole);
    TRY(Wanted set, render_leader_worker_set(deployment, labels, std::move(templates)));
    objects.push_back(std::move(set));
  } else {
    objects.push_back(render_deployment(deployment, place, labels, std::move(pod_template)));
  }
  if (auto service = render_service(deployment.spec, place, labels, main))
    objects.push_back(*std::move(service));
  if (auto ingress = render_ingress(deployment, place, labels, options.ingress))
    objects.push_back(*std::move(ingress));
  return objects;
}

}  // namespace dynamod::controllers::graph
