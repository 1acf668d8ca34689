// Choices and refusals are those of Kubernetes' pkg/registry/core/pod, with kubelet's where it is
// kubelet that looks at the options.
#include "local/apiserver/pod_requests.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "local/apiserver/object_codec.h"
#include "local/apiserver/streams/exec_upgrade.h"
#include "local/apiserver/streams/port_forward.h"

namespace dynamod::apiserver {

namespace {

constexpr std::size_t kPortsMax = 32;  // of one port-forward; two WebSocket channels each

class LogBody final : public http::Body {
 public:
  explicit LogBody(std::unique_ptr<kube::LogReader> reader) : reader_(std::move(reader)) {}

  Async<std::optional<std::string>> next() override { return reader_->next(); }

 private:
  std::unique_ptr<kube::LogReader> reader_;
};

std::vector<std::string> container_names(const json::object& pod) {
  std::vector<std::string> names;
  for (const std::string_view list : {"initContainers", "containers", "ephemeralContainers"}) {
    for (const json::value& container : array_in(object_in(pod, "spec"), list)) {
      if (container.is_object()) names.emplace_back(text_in(container.get_object(), "name"));
    }
  }
  return names;
}

Outcome<std::string> choose_container(const json::object& pod, const ApiRequest& request) {
  const std::string_view wanted = query_value(request.query, "container");
  const std::string& name = request.route.name;
  const auto names = container_names(pod);
  if (!wanted.empty()) {
    if (std::ranges::find(names, wanted) != names.end()) return std::string(wanted);
    return bad_request(fmt::format("container {} is not valid for pod {}", wanted, name));
  }
  const json::array& containers = array_at(pod, "spec.containers");
  if (containers.size() == 1) return std::string(text_in(containers[0].as_object(), "name"));
  return bad_request(
      fmt::format("a container name must be specified for pod {}, choose one of: [{}]", name,
                  fmt::join(names, " ")));
}

// PodLogOptions.
Outcome<kube::LogQuery> parse_log_query(const ApiRequest& request) {
  const QueryItems& query = request.query;
  kube::LogQuery log{.container = {},
                     .follow = query_flag(query, "follow"),
                     .previous = query_flag(query, "previous"),
                     .timestamps = query_flag(query, "timestamps")};
  TRY(log.tail_lines, number_option(query, "tailLines"));
  TRY(log.limit_bytes, number_option(query, "limitBytes"));
  TRY(const auto since_seconds, number_option(query, "sinceSeconds"));
  const std::string_view since_time = query_value(query, "sinceTime");
  std::vector<kube::Problem> problems;
  if (log.tail_lines.value_or(0) < 0)
    problems.push_back(kube::invalid("tailLines", std::to_string(*log.tail_lines),
                                     "must be greater than or equal to 0"));
  const auto want_positive = [&problems](std::string path, std::int64_t value) {
    if (value < 1)
      problems.push_back(
          kube::invalid(std::move(path), std::to_string(value), "must be greater than 0"));
  };
  want_positive("limitBytes", log.limit_bytes.value_or(1));
  if (since_seconds && !since_time.empty()) {
    problems.push_back({.kind = kube::Problem::Kind::kForbidden,
                        .detail = "at most one of `sinceTime` or `sinceSeconds` may be specified"});
  } else {
    want_positive("sinceSeconds", since_seconds.value_or(1));
  }
  if (!problems.empty())
    return invalid({.group = "", .version = "v1", .plural = "", .kind = "PodLogOptions"},
                   request.route.name, problems);
  if (since_seconds) log.since = request.now - std::chrono::seconds(*since_seconds);
  if (!since_time.empty()) {
    const auto since = parse_time(since_time);
    if (!since) return bad_request("sinceTime: " + since.error().message);
    log.since = *since;
  }
  return log;
}

// "ports=80,81" or "ports=80&ports=81"
Outcome<std::vector<std::uint16_t>> parse_ports(const QueryItems& query) {
  std::vector<std::uint16_t> ports;
  for (const auto& [key, value] : query) {
    if (key != "ports") continue;
    const char* place = value.data();
    const char* const end = place + value.size();
    while (place < end) {
      std::uint16_t port = 0;
      const auto [next, error] = std::from_chars(place, end, port);
      if (error != std::errc() || port == 0 || (next != end && *next != ','))
        return bad_request(fmt::format("invalid port {}", kube::quote(value)));
      ports.push_back(port);
      place = next == end ? end : next + 1;
    }
  }
  if (ports.size() > kPortsMax)
    return bad_request(fmt::format("at most {} ports may be forwarded at once", kPortsMax));
  return ports;
}

Refused nobody_runs_pods() {
  return refuse(
      {.code = 503, .reason = "ServiceUnavailable", .message = "no node of this server runs pods"});
}

Reply as_it_is(http::Response response) {
  Reply reply;
  reply.whole = std::make_unique<http::Response>(std::move(response));
  return reply;
}

}  // namespace

bool upgrades_connection(const Route& route) {
  constexpr std::string_view kNames[] = {"exec", "attach", "portforward"};
  return route.group.empty() && route.plural == "pods" &&
         std::ranges::find(kNames, route.subresource) != std::end(kNames);
}

bool reaches_into_pod(const Route& route) {
  return upgrades_connection(route) ||
         (route.group.empty() && route.plural == "pods" && route.subresource == "log");
}

struct PodRequests::Target {
  json::object pod = {};
  bool has_node = false;
};

Outcome<PodRequests::Target> PodRequests::find(const ApiRequest& request) const {
  const ObjectPtr found = core_.store.find(request.resource->collection, request.key());
  if (!found) return not_found(*request.resource, request.route.name);
  TRY(json::object pod, read_object(*request.resource, *found));
  const bool has_node = !text_at(pod, "spec.nodeName").empty();
  return Target{.pod = std::move(pod), .has_node = has_node};
}

HandlerTask PodRequests::handle(RequestPtr request) const {
  const std::string& what = request->route.subresource;
  if (what == "log") co_return co_await log(std::move(request));
  if (what == "portforward") co_return co_await port_forward(std::move(request));
  co_return co_await exec(std::move(request));
}

HandlerTask PodRequests::log(RequestPtr request) const {
  CO_TRY(kube::LogQuery query, parse_log_query(*request));
  CO_TRY(const Target target, find(*request));
  CO_TRY(query.container, choose_container(target.pod, *request));
  Reply reply{.content_type = "text/plain"};
  if (!target.has_node) {  // nothing was ever printed
    reply.status = 204;
    co_return reply;
  }
  if (!core_.pod_streams) co_return nobody_runs_pods();
  CO_TRY(std::unique_ptr<kube::LogReader> reader,
         co_await core_.pod_streams->logs(request->key(), std::move(query)));
  reply.stream = std::make_unique<LogBody>(std::move(reader));
  co_return reply;
}

HandlerTask PodRequests::exec(RequestPtr request) const {
  CO_TRY(const Target target, find(*request));
  kube::ExecQuery query;
  CO_TRY(query.container, choose_container(target.pod, *request));
  if (!target.has_node)
    co_return bad_request(fmt::format("pod {} does not have a host assigned", request->route.name));
  if (!core_.pod_streams) co_return nobody_runs_pods();
  query.tty = query_flag(request->query, "tty");
  const ExecStreams streams{.has_stdin = query_flag(request->query, "stdin"),
                            .has_stdout = query_flag(request->query, "stdout"),
                            .has_stderr = query_flag(request->query, "stderr") && !query.tty,
                            .tty = query.tty};
  if (!streams.has_stdin && !streams.has_stdout && !streams.has_stderr)
    co_return bad_request("you must specify at least 1 of stdin, stdout, stderr");
  query.stdin_open = streams.has_stdin;
  if (request->route.subresource == "exec") {
    for (const auto& [key, value] : request->query) {
      if (key == "command") query.command.push_back(value);
    }
    if (query.command.empty()) co_return bad_request("you must specify at least one command");
  }
  CO_TRY(const StreamWire wire, choose_exec_wire(request->headers));
  CO_TRY(std::unique_ptr<kube::ExecSession> session,
         co_await core_.pod_streams->exec(request->key(), std::move(query)));
  const StreamDoors doors{core_.executor, core_.clock};
  co_return as_it_is(answer_upgrade(request->headers, wire,
                                    make_exec_upgrade(doors, wire, streams, std::move(session))));
}

HandlerTask PodRequests::port_forward(RequestPtr request) const {
  CO_TRY(const Target target, find(*request));
  if (!target.has_node)
    co_return bad_request(fmt::format("pod {} does not have a host assigned", request->route.name));
  if (!core_.pod_streams) co_return nobody_runs_pods();
  CO_TRY(std::vector<std::uint16_t> ports, parse_ports(request->query));
  CO_TRY(const StreamWire wire, choose_port_forward_wire(request->headers));
  const StreamDoors doors{core_.executor, core_.clock};
  auto upgrade =
      make_port_forward(doors, wire, *core_.pod_streams, request->key(), std::move(ports));
  co_return as_it_is(answer_upgrade(request->headers, wire, std::move(upgrade)));
}

}  // namespace dynamod::apiserver
