// Manifests refer to the port by its name and by its number.
#include "controllers/graph/injection/dynamo_port.h"

#include <string>

#include "base/document/json_fields.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/words.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kSystemPortVariable = "DYN_SYSTEM_PORT";

bool is_system_port(const json::object& object, std::string_view number, std::string_view name) {
  return integer_in(object, number) == engines::kSystemPort || text_in(object, name) == "system";
}

void move_probes(json::object& worker, std::int64_t port) {
  for (const char* probe : {"livenessProbe", "readinessProbe", "startupProbe"}) {
    for (const char* handler : {"httpGet", "tcpSocket"}) {
      if (is_system_port(object_in(object_in(worker, probe), handler), "port", "port"))
        make_object(make_object(worker, probe), handler)["port"] = port;
    }
  }
}

}  // namespace

std::int64_t moved_system_port(const json::object& worker) {
  const std::string text = literal_env(array_in(worker, "env"), kSystemPortVariable).value_or("");
  const std::int64_t own = engines::Word{.text = text}.number().value_or(0);
  const bool is_usable = own > 0 && own <= UINT16_MAX && own != engines::kSystemPort;
  return is_usable ? own : engines::traits_of(engines::EngineKind::kDynamo).port;
}

void move_system_port(json::object& worker) {
  const std::int64_t port = moved_system_port(worker);
  json::array variable;
  variable.push_back(json::object{{"name", kSystemPortVariable}, {"value", std::to_string(port)}});
  worker["env"] = overlay_env(array_in(worker, "env"), variable);
  move_probes(worker, port);
  json::array ports;
  ports.push_back(json::object{{"containerPort", port}, {"name", "worker"}, {"protocol", "TCP"}});
  for (const json::value& other : array_in(worker, "ports")) {
    const json::object& fields = fields_of(other);
    if (!is_system_port(fields, "containerPort", "name") &&
        integer_in(fields, "containerPort") != port)
      ports.push_back(other);
  }
  worker["ports"] = std::move(ports);
}

}  // namespace dynamod::controllers::graph
