// Defaults by type, and the merge.
#include "controllers/graph/render/container.h"

#include <algorithm>
#include <charconv>
#include <span>

#include "base/document/json_fields.h"
#include "controllers/graph/render/pod_parts.h"
#include "kube/quantity.h"

namespace dynamod::controllers::graph {

namespace {

struct Probe {
  std::string_view name;
  std::string_view path;
  int delay_s;
  int period_s;
  int timeout_s;
  int failures;
};

constexpr Probe kFrontendProbes[] = {{"livenessProbe", "/live", 15, 10, 1, 3},
                                     {"readinessProbe", "/health", 10, 10, 3, 3}};
// Three failures, not one as Dynamo before 1.5: a worker that is slow once under load must not die.
// Two hours to start, as large models need.
constexpr Probe kWorkerProbes[] = {{"livenessProbe", "/live", 0, 5, 4, 3},
                                   {"readinessProbe", "/health", 0, 10, 4, 3},
                                   {"startupProbe", "/live", 0, 10, 5, 720}};

struct Port {
  std::string_view name;
  std::int64_t number;
};

constexpr Port kFrontendPorts[] = {{"http", 8000}};
constexpr Port kWorkerPorts[] = {{"system", 9090}, {"nixl", 19090}};
constexpr Port kPlannerPorts[] = {{"metrics", 9085}, {"system", 9090}};
constexpr Port kPickerPorts[] = {
    {"grpc", kPickerPort}, {"grpc-health", kPickerHealthPort}, {"metrics", 9090}};

std::span<const Port> default_ports(std::string_view type) {
  if (type == kinds::kFrontend) return kFrontendPorts;
  if (type == kinds::kPlanner) return kPlannerPorts;
  if (type == kinds::kEpp) return kPickerPorts;
  if (kinds::is_worker_type(type)) return kWorkerPorts;
  return {};
}

std::span<const Probe> default_probes(std::string_view type) {
  if (type == kinds::kFrontend) return kFrontendProbes;
  if (type == kinds::kPlanner || kinds::is_worker_type(type)) return kWorkerProbes;
  return {};
}

// The server listens where this variable says, so the port that probes and Services call by its
// name follows it.
std::int64_t served_number(const Port& port, const json::array& env) {
  const char* variable = port.name == "http"     ? "DYN_HTTP_PORT"
                         : port.name == "system" ? "DYN_SYSTEM_PORT"
                                                 : "";
  const std::string text = literal_env(env, variable).value_or("");
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool whole = error == std::errc() && end == text.data() + text.size();
  return whole && number > 0 && number <= 65535 ? number : port.number;
}

// A port that the user gave under another name, or without one, is his; ours is then called by its
// number in his list.
json::array merge_ports(const json::array& written, std::span<const Port> defaults,
                        const json::array& env) {
  json::array ports;
  for (const Port& port : defaults) {
    const std::int64_t number = served_number(port, env);
    const auto has_number = [&](const json::value& other) {
      return integer_in(fields_of(other), "containerPort") == number;
    };
    const bool taken = named(written, port.name) != nullptr ||
                       std::ranges::any_of(written, has_number) ||
                       std::ranges::any_of(ports, has_number);
    if (!taken)
      ports.push_back(
          json::object{{"containerPort", number}, {"name", port.name}, {"protocol", "TCP"}});
  }
  ports.insert(ports.end(), written.begin(), written.end());
  return ports;
}

// By name where the container has it, else by number.
json::value port_reference(const json::array& ports, const MainPort& main, const json::array& env) {
  if (named(ports, main.name) != nullptr) return json::string(main.name);
  return served_number({main.name, main.number}, env);
}

json::object probe_json(const Probe& probe, json::value port) {
  json::object written{
      {"httpGet",
       json::object{{"path", probe.path}, {"port", std::move(port)}, {"scheme", "HTTP"}}},
      {"periodSeconds", probe.period_s},
      {"timeoutSeconds", probe.timeout_s},
      {"failureThreshold", probe.failures}};
  if (probe.delay_s > 0) written["initialDelaySeconds"] = probe.delay_s;
  return written;
}

// A probe of which the user wrote only the timing, such as a longer time to start, keeps the
// default request.
void complete_probe_handlers(json::object& container, std::string_view liveness_path,
                             std::string_view readiness_path, const json::value& port) {
  for (const std::string_view name : {"livenessProbe", "readinessProbe", "startupProbe"}) {
    if (value_in(container, name) == nullptr) continue;
    json::object& probe = make_object(container, name);
    if (has_probe_handler(probe)) continue;
    const std::string_view path = name == "readinessProbe" ? readiness_path : liveness_path;
    probe["httpGet"] = json::object{{"path", path}, {"port", port}, {"scheme", "HTTP"}};
  }
}

// A frontend's own start, unless the user gave another program; for others a text for a shell.
void complete_command(json::object& container, std::string_view type) {
  const std::vector<std::string> command = texts_in(container, "command");
  const bool has_args = !array_in(container, "args").empty();
  if (type == kinds::kFrontend) {
    const bool bare_python = command.size() == 1 && command.front() == "python3";
    if (command.empty()) container["command"] = json::array{"python3"};
    if (!has_args && (command.empty() || bare_python))
      container["args"] = json::array{"-m", "dynamo.frontend"};
  } else if (command.empty() && has_args && type != kinds::kEpp) {
    container["command"] = json::array{"/bin/sh", "-c"};
  }
}

}  // namespace

bool has_probe_handler(const json::object& probe) {
  const auto is_set = [&](std::string_view key) { return value_in(probe, key) != nullptr; };
  return is_set("exec") || is_set("httpGet") || is_set("tcpSocket") || is_set("grpc");
}

void normalize_quantities(json::object& container) {
  if (value_in(container, "resources") == nullptr) return;
  json::object& resources = make_object(container, "resources");
  for (const std::string_view list : {"requests", "limits"}) {
    if (!resources.contains(list)) continue;
    for (auto& [name, value] : make_object(resources, list)) {
      const std::string text =
          value.is_string() ? std::string(value.get_string()) : encode_json(value);
      if (const auto quantity = kube::Quantity::parse(text)) value = quantity->text();
    }
  }
}

MainPort main_port(std::string_view type) {
  if (type == kinds::kFrontend) return {"http", 8000};
  if (type == kinds::kEpp) return {"grpc", kPickerPort};
  return type.empty() ? MainPort{} : MainPort{"system", 9090};
}

json::value target_port(const json::object& container, std::string_view type) {
  return port_reference(array_in(container, "ports"), main_port(type), array_in(container, "env"));
}

json::object complete_container(const json::object& written, const ContainerContext& context) {
  json::object container = written;
  const bool is_dynamo = !context.engine_port;
  if (is_dynamo) complete_command(container, context.type);
  json::array env = overlay_env(infrastructure_env(context.infrastructure),
                                default_env(is_dynamo ? context.type : "", context.place,
                                            context.discovery, text_in(written, "name")));
  if (is_dynamo)
    env = overlay_env(std::move(env),
                      dynamo_env(context.type, written, context.place, context.scope));
  env = overlay_env(std::move(env), array_in(written, "env"));
  if (context.type == kinds::kFrontend) disable_lora_allocation(env);
  const std::span<const Port> own_ports =
      is_dynamo ? default_ports(context.type) : std::span<const Port>();
  json::array ports = merge_ports(array_in(written, "ports"), own_ports, env);
  const MainPort main = main_port(context.type);
  const json::value probed =
      is_dynamo ? port_reference(ports, main, env) : json::value(*context.engine_port);
  const std::string_view health = "/health";
  if (kinds::has_defaults(context.type))
    complete_probe_handlers(container, is_dynamo ? "/live" : health, health, probed);
  for (Probe probe : default_probes(context.type)) {
    if (value_in(container, probe.name) != nullptr) continue;
    if (!is_dynamo) probe.path = health;
    container[probe.name] = probe_json(probe, probed);
  }
  if (!ports.empty()) container["ports"] = std::move(ports);
  container["env"] = std::move(env);
  // The last lines of its log become its last word: status can say why it ended.
  if (text_in(container, "terminationMessagePolicy").empty())
    container["terminationMessagePolicy"] = "FallbackToLogsOnError";
  normalize_quantities(container);
  return container;
}

}  // namespace dynamod::controllers::graph
