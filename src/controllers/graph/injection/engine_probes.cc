// The script of each probe, and which probes get one.
#include "controllers/graph/injection/engine_probes.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/duration.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/injection/engine_loopback.h"
#include "controllers/graph/injection/port_takeover.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/container.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "kinds/settings/keys.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::controllers::graph {

namespace {

// The agent passes this on to its engine's /health.
constexpr std::string_view kEngineHealthPath = "/engine/health";
// Four requests of 3 s, and time to start Python in a container that is short of CPU.
constexpr std::int64_t kProbeTimeoutSeconds = 20;

// get() returns the status, 'refused', or '' if there is no answer. Under `dynamod up`,
// DYN_SYSTEM_HOST stands in for the pod's loopback address.
constexpr std::string_view kProbePrelude = R"(import os, socket, sys
def get(port, path):
  try:
    s = socket.create_connection((os.getenv('DYN_SYSTEM_HOST') or '127.0.0.1', port), 3)
    s.sendall(f'GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n'.encode())
    return s.makefile(errors='replace').readline(99)[9:12]
  except OSError as e:
    return 'refused' if isinstance(e, ConnectionRefusedError) else ''
)";

std::string agent_status(std::string_view path) {
  return fmt::format("get({}, '{}')", engines::kSystemPort, path);
}

std::string fail_if(std::string_view condition, std::string_view reason) {
  return fmt::format("if {}:\n  sys.exit('{}')\n", condition, reason);
}

// Otherwise a refused connection says nothing about the engine.
bool surely_listens_on_loopback(const engines::CommandLine& line) {
  using engines::Option;
  const engines::Options& options = line.options;
  const engines::OptionValue* host = options.find(Option::kHost);
  return line.is_complete() && !options.has(Option::kUnixSocket) &&
         (!options.has(Option::kPort) || options.number(Option::kPort)) &&
         (host == nullptr || host->word.is("127.0.0.1") || host->word.is("0.0.0.0"));
}

std::string stall_check() {
  return fail_if(agent_status(placement::kEngineLivePath) + " == '503'",
                 "the engine has stalled: see the log of its agent");
}

// An agent that is down, or too old for a route, answers neither 200 nor 503.
std::string checks_of(std::string_view probe, const engines::CommandLine& line, std::int64_t port) {
  const std::string ready = agent_status(placement::kEngineReadyPath);
  const std::string health = fmt::format("get({}, '/health')", port);
  if (probe == "startupProbe") {
    // Just after a restart, the agent's verdict may still be about the previous process.
    return fmt::format("health = {}\n", health) +
           fail_if(fmt::format("health != '200' and (health == 'refused' or {} != '200') and "
                               "{} != '200'",
                               ready, agent_status(kEngineHealthPath)),
                   "the engine has not started yet");
  }
  std::string checks =
      probe == "livenessProbe"
          ? stall_check()
          : fail_if(ready + " == '503'", "the engine is not ready: see the log of its agent");
  if (!surely_listens_on_loopback(line)) return checks;
  const std::string_view is_dead = engines::traits_of(line.engine).health_fails_when_busy
                                       ? "== 'refused'"
                                       : "in ('refused', '500', '503')";
  return checks + fail_if(fmt::format("{} != '200' and {} {}", ready, health, is_dead),
                          "the engine refuses connections or reports a failure");
}

// Engines are Python programs, and their images need not have a shell. A shell that starts one may
// first put Python on the PATH; without it the probe passes, and the agent's own probe remains.
json::array python_command(const json::object& container, const std::string& script) {
  const std::vector<std::string> command = texts_in(container, "command");
  const std::string program = command.empty() ? "" : command.front();
  if (program.ends_with("sh"))
    return {"/bin/sh", "-c", R"(command -v python3 >/dev/null || exit 0; exec python3 -ISc "$0")",
            script};
  const bool is_python = program.substr(program.rfind('/') + 1).starts_with("python");
  return {is_python ? program : "python3", "-ISc", script};
}

// Applies to an engine that the kubelet can reach. It gets no traffic while it starts, and the
// agent's own readiness probe reports a stall.
bool is_health_enough(std::string_view probe, engines::EngineKind engine) {
  return probe == "startupProbe" ||
         (probe == "readinessProbe" && !engines::traits_of(engine).health_fails_when_busy);
}

void extend_probe_timeout(json::object& probe) {
  probe["timeoutSeconds"] = std::max(integer_in(probe, "timeoutSeconds"), kProbeTimeoutSeconds);
}

void set_probe_script(json::object& container, std::string_view name, const std::string& checks) {
  json::object& probe = make_object(container, name);
  probe.erase("httpGet");
  probe.erase("tcpSocket");
  make_object(probe, "exec")["command"] =
      python_command(container, std::string(kProbePrelude) + checks);
  extend_probe_timeout(probe);
}

bool names_port(const json::object& container, const json::object& handler, std::int64_t port) {
  if (!text_in(handler, "host").empty()) return false;
  const std::string_view name = text_in(handler, "port");
  if (name.empty()) return integer_in(handler, "port") == port;
  const json::object* declared = named(array_in(container, "ports"), name);
  return declared != nullptr && integer_in(*declared, "containerPort") == port;
}

// A script from an earlier injection that has the engine's port in it, which may have changed.
bool has_script_with_port(const json::object& probe) {
  const std::vector<std::string> command = texts_in(object_in(probe, "exec"), "command");
  return !command.empty() && command.back().starts_with(kProbePrelude) &&
         command.back().contains(", '/health')");
}

bool keeps_handler(const kinds::Component& component, std::string_view probe, std::int64_t port) {
  const json::object& main = kinds::main_container(component.pod_template);
  const json::object& written = object_in(main, probe);
  if (!has_probe_handler(written)) return false;
  if (!wants_loopback(component)) return true;
  if (has_script_with_port(written)) return false;
  const json::object& request = object_in(written, "httpGet");
  if (const auto taken = client_port(component)) {
    // The agent passes a request on, but it accepts connections before the engine does, and its own
    // restart must not restart the engine. A follower's agent does not listen there.
    if (!request.empty() && probe != "livenessProbe" && !component.multinode) return true;
    port = *taken;
  }
  const bool is_from_older_injection = names_port(main, request, engines::kSystemPort) &&
                                       text_in(request, "path") == kEngineHealthPath;
  return !is_from_older_injection && !names_port(main, request, port) &&
         !names_port(main, object_in(written, "tcpSocket"), port);
}

}  // namespace

void set_engine_probes(json::object& container, const kinds::Component& component,
                       const engines::CommandLine& line, std::int64_t port) {
  const bool has_gateway = serves_gateway(agent_role(component));
  for (const std::string_view name : {"livenessProbe", "readinessProbe", "startupProbe"}) {
    if (value_in(container, name) == nullptr || keeps_handler(component, name, port)) continue;
    const bool is_written =
        has_probe_handler(object_in(kinds::main_container(component.pod_template), name));
    const bool reaches_engine = !wants_loopback(component) || !(is_written || component.multinode);
    if (!has_gateway && reaches_engine && is_health_enough(name, line.engine)) {
      extend_probe_timeout(make_object(container, name));
    } else {
      set_probe_script(container, name, checks_of(name, line, port));
    }
  }
  // There may be no startup probe, so this one must pass while the model loads.
  if (has_gateway && value_in(container, "livenessProbe") == nullptr)
    set_probe_script(container, "livenessProbe", stall_check());
}

Result<> set_agent_settings(json::object& pod_spec, const kube::Labels& annotations) {
  for (const auto& [annotation, variable] :
       {std::pair(kStallLimit, "DYNAMOD_STALL_LIMIT"),
        std::pair(kStallRestartLimit, "DYNAMOD_STALL_RESTART_LIMIT")}) {
    const auto found = annotations.find(annotation);
    if (found == annotations.end()) continue;
    CHECK_OK(kinds::check_setting(annotations, annotation));
    for_each_container(pod_spec, [&](json::object& container) {
      if (is_agent_container(container)) default_variable(container, variable, found->second);
    });
  }
  CHECK_OK(kinds::check_setting(annotations, kFairQueue));
  if (kinds::is_setting_on(annotations, kFairQueue)) return {};
  for_each_container(pod_spec, [](json::object& container) {
    if (is_agent_container(container)) default_variable(container, "DYNAMOD_NO_FAIR_QUEUE", "true");
  });
  return {};
}

}  // namespace dynamod::controllers::graph
