#include "sim/versions/driven_cluster.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/task_group.h"
#include "base/text/hash.h"
#include "protocol/placement/version.h"
#include "sim/pod_reporter.h"
#include "sim/versions/model_commands.h"
#include "sim/versions/real_disk.h"
#include "testing/scripted_store.h"

namespace dynamod::sim {

namespace {

// A gateway ends a trainer's call after 5 minutes, and may then restore the previous version.
constexpr Duration kDrivenCallMax = std::chrono::minutes(6);

std::vector<testing::ScriptedType> driven_types() {
  return {{"nvidia.com", "v1alpha1", "dynamomodels", "DynamoModel"},
          {"nvidia.com", "v1beta1", "dynamographdeployments", "DynamoGraphDeployment"},
          {"nvidia.com", "v1beta1", "dynamocomponentdeployments", "DynamoComponentDeployment"},
          {"nvidia.com", "v1beta1", "dynamographdeploymentscalingadapters",
           "DynamoGraphDeploymentScalingAdapter"},
          {.group = "apps",
           .version = "v1",
           .plural = "controllerrevisions",
           .kind = "ControllerRevision",
           .status_subresource = false},
          {"apps", "v1", "deployments", "Deployment"},
          {"", "v1", "serviceaccounts", "ServiceAccount"},
          {"networking.k8s.io", "v1", "ingresses", "Ingress"},
          {"policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget"},
          {"rbac.authorization.k8s.io", "v1", "roles", "Role"},
          {"rbac.authorization.k8s.io", "v1", "rolebindings", "RoleBinding"}};
}

std::string member(const json::object& command, std::string_view name) {
  return std::string(text_in(command, name));
}

client::ClusterAccess user_access() {
  client::ClusterAccess access;
  access.server = url_of(kApiAddress);
  access.credentials = client::no_credentials();
  return access;
}

}  // namespace

DrivenCluster::DrivenCluster(json::object settings)
    : settings_(std::move(settings)),
      environment_(static_cast<std::uint64_t>(integer_in(settings_, "seed")),
                   {.slots = {.host = 16, .batch = 8}, .has_graph = true}),
      bucket_(environment_),
      unused_store_(environment_.loop),
      unused_models_(environment_, unused_store_),
      kubelets_({environment_, unused_store_, unused_models_,
                 std::bind_front(&DrivenCluster::open_disk, this)}),
      deployments_(environment_, kubelets_, gateways_),
      api_port_(environment_, kApiAddress, environment_.api),
      operator_context_(environment_, "operator"),
      // Without keys, only a caller on loopback may publish.
      client_(environment_.net.client("127.0.0.1")),
      api_client_(*client_, environment_.loop, user_access()) {
  deployments_.requires_key = false;
  environment_.api.serve_builtin_types();
  for (testing::ScriptedType& type : driven_types()) environment_.api.serve(std::move(type));
  environment_.api.on_write = [this](const testing::ScriptedApi::Write& write) {
    const std::string& what = write.verb_and_resource;
    environment_.note(fmt::format("{} writes: {} {} {}", write.client, what,
                                  string_at(write.object, "metadata.name"),
                                  string_at(write.object, "message")));
    if (what.ends_with(" services")) kubelets_.reporter().update_slices_soon();
    if (what.ends_with(" deployments")) deployments_.observe(write.object);
  };
  api_port_.open();
  environment_.net.set_latency(kApiAddress,
                               environment_.between({}, std::chrono::milliseconds(20)));
  start_operator();
}

json::object DrivenCluster::run(const json::object& command) {
  using Method = json::value (DrivenCluster::*)(const json::object&);
  static const std::map<std::string_view, Method> kMethods = {
      {"pass", &DrivenCluster::pass},
      {"post", &DrivenCluster::post},
      {"put", &DrivenCluster::put},
      {"list", &DrivenCluster::list},
      {"command_model", &DrivenCluster::command_model},
      {"write_file", &DrivenCluster::write_file},
      {"set_outage", &DrivenCluster::set_outage},
      {"list_workers", &DrivenCluster::list_workers},
      {"harm_worker", &DrivenCluster::harm_worker},
      {"kill_gateway", &DrivenCluster::kill_gateway},
      {"kill_operator", &DrivenCluster::kill_operator},
      {"log", &DrivenCluster::log}};
  if (command.contains("note")) environment_.note("USER: " + member(command, "note"));
  json::object reply;
  reply["result"] = (this->*kMethods.at(text_in(command, "do")))(command);
  reply["now"] = environment_.loop.now().time_since_epoch() / std::chrono::milliseconds(1);
  const std::vector<std::string> violations = environment_.take_violations();
  reply["violations"] = json::array(violations.begin(), violations.end());
  return reply;
}

json::value DrivenCluster::pass(const json::object& command) {
  environment_.loop.run_for(std::chrono::milliseconds(integer_in(command, "milliseconds")));
  return {};
}

// Sends "count" requests at once, so that several workers get some.
json::value DrivenCluster::post(const json::object& command) {
  json::array answers;
  TaskGroup tasks(environment_.loop.executor());
  for (std::int64_t i = 0; i < integer_in(command, "count"); ++i)
    tasks.spawn("request", exchange(command, &answers));
  environment_.loop.await(tasks.wait_idle());
  environment_.loop.await(tasks.stop());
  return answers;
}

Async<> DrivenCluster::exchange(json::object command, json::array* answers) {
  const std::vector<GraphPod*> pods = deployments_.gateway_pods();
  const auto ready = std::ranges::find_if(pods, &GraphPod::is_ready);
  Result<http::Response> response = fail(Error::Kind::kUnavailable, "no gateway is ready");
  if (ready != pods.end()) {
    http::Request request{.method = "POST",
                          .target = member(command, "target"),
                          .headers = {{"Content-Type", "application/json"}},
                          .body = http::text_body(encode_json(object_in(command, "body")))};
    for (const auto& header : object_in(command, "headers"))
      request.headers.set(std::string(header.key()), std::string(header.value().get_string()));
    const Url gateway = url_of((*ready)->gateway->address());
    const http::SendOptions options{.deadline = kDrivenCallMax};
    response = co_await client_->send(gateway, std::move(request), options);
  }
  if (!response) {
    answers->emplace_back(json::object{{"status", 0}, {"text", response.error().message}});
    co_return Result<>();
  }
  const Result<std::string> text = co_await http::read_all(std::move(response->body), SIZE_MAX);
  answers->emplace_back(json::object{{"status", text ? response->status : 0},
                                     {"digest", response->headers.get(placement::kDigestHeader)},
                                     {"text", text ? *text : text.error().message}});
  co_return Result<>();
}

json::value DrivenCluster::put(const json::object& command) {
  return environment_.api.put(object_in(command, "object"));
}

json::value DrivenCluster::list(const json::object& command) {
  const std::vector<json::value> objects = environment_.api.all(member(command, "resource"));
  return json::array(objects.begin(), objects.end());
}

json::value DrivenCluster::command_model(const json::object& command) {
  const Result<std::string> ended = environment_.loop.await(
      run_model_command(api_client_, environment_.loop,
                        {member(command, "verb"), member(command, "name"), member(command, "uri"),
                         std::chrono::seconds(integer_in(command, "seconds"))}));
  return json::object{{"succeeded", ended.has_value()},
                      {"text", ended ? *ended : ended.error().message}};
}

json::value DrivenCluster::write_file(const json::object& command) {
  bucket_.write(member(command, "key"), decode_base64(text_in(command, "base64")).value());
  return {};
}

json::value DrivenCluster::set_outage(const json::object& command) {
  bucket_.is_down = true_in(command, "down");
  return {};
}

json::value DrivenCluster::list_workers(const json::object& /*command*/) {
  json::array workers;
  for (const auto& pod : kubelets_.pods()) {
    if (pod->is_gone) continue;
    const bool is_ready = pod->is_reported_ready && pod->has_agent() && pod->has_engine();
    workers.emplace_back(json::object{{"name", pod->name()},
                                      {"ready", is_ready && !pod->is_terminating},
                                      {"cache", cache_of(pod->name())}});
  }
  return workers;
}

json::value DrivenCluster::harm_worker(const json::object& command) {
  const std::string_view how = text_in(command, "how");
  for (GraphPod* pod : deployments_.worker_pods()) {
    if (pod->worker == nullptr || pod->name != text_in(command, "name")) continue;
    if (how == "evict") {
      deployments_.delete_pod(*pod);
    } else if (how == "lose") {
      pod->is_deleted = true;
      kubelets_.lose_pod(*pod->worker);
    } else {
      kubelets_.crash(*pod->worker, how == "agent" ? Containers::kAgent : Containers::kBoth);
    }
  }
  return {};
}

json::value DrivenCluster::kill_gateway(const json::object& /*command*/) {
  for (GraphPod* pod : deployments_.gateway_pods()) deployments_.crash_gateway(*pod);
  return {};
}

json::value DrivenCluster::kill_operator(const json::object& /*command*/) {
  operators_.back()->kill();
  start_operator();
  return {};
}

json::value DrivenCluster::log(const json::object& /*command*/) {
  return json::array(environment_.lines().begin(), environment_.lines().end());
}

std::string DrivenCluster::cache_of(const std::string& pod) const {
  return member(settings_, "caches") + "/" + (true_in(settings_, "shared") ? "shared" : pod);
}

std::unique_ptr<AgentDisk> DrivenCluster::open_disk(const std::string& pod) {
  const auto bytes = static_cast<std::uint64_t>(integer_in(settings_, "cacheBytes"));
  return open_real_disk(environment_, bucket_,
                        {.root = cache_of(pod), .bytes_max = bytes, .agent = pod});
}

void DrivenCluster::start_operator() {
  const SimOperator::World world{environment_.loop, environment_.net, operator_context_.get().log};
  operators_.push_back(std::make_unique<SimOperator>(
      world, fmt::format("op-{}", operators_.size()), Elect::kNo,
      controllers::model::ModelOperatorOptions(), Controllers::kModelsAndGraphs));
  operators_.back()->start();
}

}  // namespace dynamod::sim
