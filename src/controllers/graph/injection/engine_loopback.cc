// Prometheus calls the pod's address, where such an engine does not listen.
#include "controllers/graph/injection/engine_loopback.h"

#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/injection/engine_flags.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kLoopbackHost = "127.0.0.1";
constexpr std::string_view kEngineMetricsPath = "/engine/metrics";

bool has_loopback_host(const engines::CommandLine& line) {
  const engines::OptionValue* host = line.options.find(engines::Option::kHost);
  return host != nullptr && host->word.is(kLoopbackHost);
}

// `position` counts through `command` and then `args`, and holds VALUE or --host=VALUE.
void replace_host(json::object& container, std::size_t position, std::string_view host) {
  const std::size_t command_size = array_in(container, "command").size();
  json::array& list = make_array(container, position < command_size ? "command" : "args");
  const std::size_t index = position < command_size ? position : position - command_size;
  if (index >= list.size() || !list[index].is_string()) return;
  const bool is_inline = list[index].get_string().starts_with('-');
  list[index] = fmt::format("{}{}", is_inline ? "--host=" : "", host);
}

// Returns false, and changes nothing, if the command line cannot be changed.
bool set_host(json::object& container, const engines::CommandLine& line, std::string_view host) {
  if (line.form != engines::CommandForm::kDirect) return false;
  json::object changed = container;
  if (const engines::OptionValue* written = line.options.find(engines::Option::kHost)) {
    replace_host(changed, written->position, host);
  } else {
    insert_words(changed, line.options.insert_at, {"--host", host});
  }
  // The replaced word may have been a variable that held the flag as well as its value.
  const engines::CommandLine result = engines::read_command_line(changed, line.engine);
  const engines::OptionValue* value = result.options.find(engines::Option::kHost);
  if (value == nullptr || !value->word.is(host)) return false;
  container = std::move(changed);
  return true;
}

}  // namespace

bool wants_loopback(const kinds::Component& component) {
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(component.pod_template)};
  return agent_role(component) == AgentRole::kCarrier && pod.annotation(kEngineLoopback) != "false";
}

std::string listen_on_loopback(json::object& container, const engines::CommandLine& line) {
  if (has_loopback_host(line) || !set_host(container, line, kLoopbackHost)) return "";
  return fmt::format("--host {}", kLoopbackHost);
}

void listen_on_ipv6(json::object& container, const engines::CommandLine& line) {
  const engines::OptionValue* host = line.options.find(engines::Option::kHost);
  if (host == nullptr ? line.is_complete() : host->word.is("0.0.0.0"))
    (void)set_host(container, line, "::");
}

void scrape_through_agent(json::value& pod_template, std::int64_t engine_port) {
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(pod_template)};
  if (pod.annotation(kScrapePort) != std::to_string(engine_port)) return;
  set_annotation(pod_template, kScrapePort, std::to_string(engines::kSystemPort));
  set_annotation(pod_template, kScrapePath, kEngineMetricsPath);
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
