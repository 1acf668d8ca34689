// Registering, status and lease.
#include "local/node/node_registration.h"

#include <utility>

#include <fmt/format.h>
#include <sys/utsname.h>

#include "base/text/timestamp.h"
#include "kube/quantity.h"

namespace dynamod::node {

namespace {

constexpr Duration kRetry = std::chrono::seconds(2);
constexpr int kLeaseSeconds = 40;
constexpr std::string_view kLeaseNamespace = "kube-node-lease";

json::object condition(std::string_view type, bool status, std::string_view reason,
                       std::string_view message, const std::string& since) {
  return {
      {"type", type},       {"status", status ? "True" : "False"}, {"reason", reason},
      {"message", message}, {"lastHeartbeatTime", since},          {"lastTransitionTime", since}};
}

std::string architecture(std::string_view machine) {
  if (machine == "x86_64") return "amd64";
  return machine == "aarch64" ? "arm64" : std::string(machine);
}

json::object node_labels(const NodeOptions& options) {
  utsname system{};
  ::uname(&system);
  const std::string arch = architecture(system.machine);
  json::object labels{{"kubernetes.io/hostname", options.name},
                      {"kubernetes.io/os", "linux"},
                      {"kubernetes.io/arch", arch},
                      {"beta.kubernetes.io/os", "linux"},
                      {"beta.kubernetes.io/arch", arch}};
  if (options.gpus > 0) labels["nvidia.com/gpu.present"] = "true";
  return labels;
}

}  // namespace

json::object node_status(const NodeOptions& options, WallTime since) {
  const std::string time = format_time(since);
  // Requests reserve nothing here, and those of a gateway are meant for a GPU's traffic.
  constexpr std::int64_t kCpuOvercommit = 5;
  json::object capacity{{"cpu", std::to_string(kCpuOvercommit * options.cpus)},
                        {"memory", kube::Quantity::of(options.memory_bytes / 1024 * 1024,
                                                      kube::Quantity::Format::kBinarySi)
                                       .text()},
                        {"pods", std::to_string(options.pods_max)}};
  // Nothing evicts pods here, and an agent checks the free space before it downloads.
  capacity["ephemeral-storage"] = "1Pi";
  if (options.gpus > 0) capacity["nvidia.com/gpu"] = std::to_string(options.gpus);
  json::array conditions;
  conditions.push_back(condition("MemoryPressure", false, "KubeletHasSufficientMemory",
                                 "the machine has sufficient memory available", time));
  conditions.push_back(condition("DiskPressure", false, "KubeletHasNoDiskPressure",
                                 "the machine has no disk pressure", time));
  conditions.push_back(condition("PIDPressure", false, "KubeletHasSufficientPID",
                                 "the machine has sufficient PID available", time));
  conditions.push_back(condition("Ready", true, "KubeletReady",
                                 options.virtual_gpus
                                     ? "dynamod runs pods as processes; its GPUs are virtual ones"
                                     : "dynamod runs pods as processes",
                                 time));
  utsname system{};
  ::uname(&system);
  json::array addresses;
  addresses.push_back(json::object{{"type", "InternalIP"}, {"address", options.host_ip}});
  addresses.push_back(json::object{{"type", "Hostname"}, {"address", options.name}});
  json::object about{{"architecture", architecture(system.machine)},
                     {"bootID", ""},
                     {"containerRuntimeVersion", "dynamod://1"},
                     {"kernelVersion", std::string(system.release)},
                     {"kubeProxyVersion", ""},
                     {"kubeletVersion", "v1.36.3"},
                     {"machineID", ""},
                     {"operatingSystem", "linux"},
                     {"osImage", "this machine, by dynamod"},
                     {"systemUUID", ""}};
  return {{"capacity", capacity},
          {"allocatable", capacity},
          {"conditions", std::move(conditions)},
          {"addresses", std::move(addresses)},
          {"nodeInfo", std::move(about)}};
}

NodeRegistration::NodeRegistration(NodeServices& services, const NodeOptions& options)
    : services_(services),
      options_(options),
      status_(services.client, services.clock, services.log, kNodes, [] {}),
      tasks_(services.executor) {}

void NodeRegistration::start() {
  tasks_.spawn("register the node", run());
  tasks_.spawn("write the node's status", status_.run());
}

Task<> NodeRegistration::stop() {
  co_await tasks_.stop();
}

Async<> NodeRegistration::run() {
  const WallTime since = services_.clock.wall();
  for (;;) {
    const auto created = co_await create();
    if (created) break;
    services_.log.warning("Cannot register the node; trying again",
                          {{"node", options_.name}, {"error", created.error().message}});
    co_await services_.clock.sleep_for(kRetry);
  }
  status_.want({{"apiVersion", "v1"},
                {"kind", "Node"},
                {"metadata", json::object{{"name", options_.name}}},
                {"status", node_status(options_, since)}});
  for (;;) {
    const auto renewed = co_await renew_lease();
    if (!renewed) {
      services_.log.warning("Cannot renew the node's lease",
                            {{"node", options_.name}, {"error", renewed.error().message}});
    }
    co_await services_.clock.sleep_for(kLeasePeriod);
  }
}

Async<> NodeRegistration::create() {
  json::value node{
      {"apiVersion", "v1"},
      {"kind", "Node"},
      {"metadata", json::object{{"name", options_.name}, {"labels", node_labels(options_)}}}};
  const client::ApplyOptions options{.field_manager = "dynamod-node"};
  const auto applied = co_await services_.client.apply(kNodes, std::move(node), options);
  if (!applied) co_return std::unexpected(applied.error());
  co_return Result<>{};
}

Async<> NodeRegistration::renew_lease() {
  json::value lease{
      {"apiVersion", "coordination.k8s.io/v1"},
      {"kind", "Lease"},
      {"metadata", json::object{{"namespace", kLeaseNamespace}, {"name", options_.name}}},
      {"spec", json::object{{"holderIdentity", options_.name},
                            {"leaseDurationSeconds", kLeaseSeconds},
                            {"renewTime", format_micro_time(services_.clock.wall())}}}};
  const client::ApplyOptions options{.field_manager = "dynamod-node"};
  const auto applied = co_await services_.client.apply(kLeases, std::move(lease), options);
  if (!applied) co_return std::unexpected(applied.error());
  co_return Result<>{};
}

}  // namespace dynamod::node
