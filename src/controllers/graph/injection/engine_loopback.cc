// Prometheus calls the pod's address, where such an engine does not listen.
#include "controllers/graph/injection/engine_loopback.h"

#include <fmt/format.h>

#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "kinds/settings/keys.h"
#include "kinds/worker/client_port.h"
#include "protocol/engines/command_edit.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kLoopbackHost = "127.0.0.1";

bool has_loopback_host(const engines::CommandLine& line) {
  const engines::OptionValue* host = line.options.find(engines::Option::kHost);
  return host != nullptr && host->word.is(kLoopbackHost);
}

}  // namespace

bool wants_loopback(const kinds::Component& component) {
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(component.pod_template)};
  return kinds::client_port_of(pod) || (agent_role(component) == AgentRole::kCarrier &&
                                        kinds::is_setting_on(pod.annotations, kEngineLoopback));
}

std::string listen_on_loopback(json::object& container, const engines::CommandLine& line) {
  if (has_loopback_host(line) || !engines::set_flag(container, line, {"--host", kLoopbackHost}))
    return "";
  return fmt::format("--host {}", kLoopbackHost);
}

void listen_on_ipv6(json::object& container, const engines::CommandLine& line) {
  const engines::OptionValue* host = line.options.find(engines::Option::kHost);
  if (host == nullptr ? line.is_complete() : host->word.is("0.0.0.0"))
    engines::set_flag(container, line, {"--host", "::"});
}

void scrape_through_agent(json::value& pod_template, std::int64_t engine_port) {
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(pod_template)};
  if (pod.annotation(kScrapePort) != std::to_string(engine_port)) return;
  set_annotation(pod_template, kScrapePort, std::to_string(engines::kSystemPort));
  set_annotation(pod_template, kScrapePath, placement::kEngineMetricsPath);
}

std::vector<std::string> loopback_warnings(const engines::CommandLine& line) {
  const engines::OptionValue* host = line.options.find(engines::Option::kHost);
  const bool is_closed =
      host == nullptr ? line.is_complete() && engines::traits_of(line.engine).listens_on_loopback
                      : host->is_final && (has_loopback_host(line) || host->word.is("localhost"));
  if (is_closed) return {};
  std::string_view place = "at the end of its arguments";
  if (line.form == engines::CommandForm::kShell) place = "at the end of its command in the shell";
  if (line.form == engines::CommandForm::kScript) place = "into its script, unless it has that";
  return {fmt::format("other pods may reach the engine's own load routes: write --host {} {}",
                      kLoopbackHost, place)};
}

}  // namespace dynamod::controllers::graph
