// The kubelet's part is played here: a pod is an object with an address, and its probe is polled.
#include "sim/weights/cold_fleet.h"

#include <filesystem>
#include <iostream>
#include <utility>

#include <fmt/format.h>

#include "adapter/weights/weights_fixture.h"
#include "base/document/json_fields.h"
#include "kube/decode.h"

namespace dynamod::sim {

namespace {

constexpr std::uint64_t kSimPartBytes = 1024;

}  // namespace

SlowBucket::SlowBucket(testing::SimLoop& loop) : web(loop), loop_(loop) {
  web.custom = [this](const std::string& place, const http::Request&) {
    return adapter::list_bucket(web, place);
  };
}

Async<http::Response> SlowBucket::send(Url peer, http::Request request, http::SendOptions options) {
  co_await loop_.sleep_for(
      Duration(loop_.rng().between(0, static_cast<std::uint64_t>(latency_max.count()))));
  if (status != 200) co_return http::text_response(status, "");
  // The check before the pin reads only the start of each file, which has less than 100 bytes.
  const std::string range = request.headers.get("Range");
  const bool is_header =
      range.starts_with("bytes=0-") && range != "bytes=0-" && std::stoul(range.substr(8)) < 100;
  const bool is_read =
      !is_header && request.method == "GET" && request.path().ends_with(".safetensors");
  if (is_read && !damaged.empty() && request.path().ends_with(damaged))
    web.faults.push_back({adapter::WebFault::Kind::kDamage});
  CO_TRY(http::Response response,
         co_await web.send(std::move(peer), std::move(request), std::move(options)));
  web.faults.clear();
  if (is_read && response.status < 300)
    shard_bytes += std::stoul(response.headers.get("Content-Length"));
  co_return response;
}

std::map<std::string, std::string> SlowBucket::upload(const std::string& prefix, char content) {
  std::map<std::string, std::string> model{
      {"config.json", "{}"}, {"tokenizer.json", "{}"}, {"merges.txt", ""}};
  json::object shards;
  for (std::size_t i = 0; i < kShards; ++i) {
    const std::string name = fmt::format("{}model-{:02}.safetensors", i % 7 == 6 ? "more/" : "", i);
    model[name] =
        adapter::shard_with(fmt::format("layer.{}", i), std::string(500 + (i * 150), content));
    shards[fmt::format("layer.{}", i)] = name;
  }
  model["model.safetensors.index.json"] =
      encode_json(json::object{{"weight_map", std::move(shards)}});
  const std::string place = fmt::format("{}/{}/", adapter::kBucket, prefix);
  for (const auto& [name, bytes] : model) web.files[place + name] = bytes;
  web.files[place + "pytorch_model.bin"] = "pickle";
  return model;
}

// One run of an agent's process.
struct ColdFleet::Agent final : http::Transport {
  Agent(ColdFleet& fleet, const std::string& name, const WeightsPod& pod)
      : bucket(fleet.bucket),
        peers(fleet.cluster.net.client(name)),
        store({fleet.cluster.loop.executor(), fleet.cluster.loop, fleet.cluster.loop.rng(),
               fleet.cluster.loop},
              {{lora::SourceScheme::kS3,
                std::make_shared<adapter::S3Source>(*this, fleet.cluster.loop, fleet.identity_,
                                                    kSimPartBytes)}},
              {.cache = {fleet.directory_.path() + "/volume-" + pod.volume, pod.room_bytes, name},
               .download = {.part_bytes = kSimPartBytes, .streams = 8},
               .peers = {peers.get(), [] { return "token"; }}}),
        server({.keeper = {fleet.cluster.loop,
                           fleet.cluster.loop.rng(),
                           fleet.log_,
                           fleet.cluster.loop,
                           store,
                           {}},
                .store_loop = fleet.cluster.loop.executor(),
                .on_store_loop = [](Async<> task) { return task; },
                .offload = fleet.cluster.loop,
                .metrics = fleet.metrics_,
                .next = fleet},
               {weights::parse_references(pod.references).value(),
                fleet.directory_.path() + "/hub-" + name, true}) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    if (!has_source) co_return fail(Error::Kind::kUnavailable, "no route to host");
    co_return co_await bucket.send(std::move(peer), std::move(request), std::move(options));
  }

  SlowBucket& bucket;
  bool has_source = true;
  std::unique_ptr<http::Transport> peers;
  adapter::ModelStore store;
  agent::WeightsServer server;
};

ColdFleet::ColdFleet()
    : log_(cluster.loop, LogLevel::kInfo,
           [this](std::string_view line) { agent_lines_.emplace_back(line); }),
      identity_(
          {cluster.loop, env_, *real_files_, bucket, bucket, processes_, [](const auto&) {}}) {
  cluster.api.serve(
      {.group = "apps", .version = "v1", .plural = "deployments", .kind = "Deployment"});
  bucket.web.has_digests = GetParam() % 2 == 0;
  cluster.start_operator();
}

ColdFleet::~ColdFleet() {
  if (HasFailure()) {
    for (const std::string& line : cluster.lines()) std::cerr << line << "\n";
    for (const std::string& line : agent_lines_) std::cerr << line << "\n";
    if (const auto model = cluster.api.find("dynamomodels", kNamespace, "model"))
      std::cerr << encode_json(*model) << "\n";
    std::cerr << "Repeat with DYNAMOD_SIM_SEED=" << GetParam() << "\n";
  }
  for (const std::string& pod : pod_names()) kill_agent(pod);
}

Async<http::Response> ColdFleet::handle(http::Request /*request*/) {
  co_return http::text_response(404, "");
}

void ColdFleet::create_model(const std::string& name, json::object source,
                             json::object annotations) {
  json::object metadata{
      {"name", name}, {"namespace", kNamespace}, {"annotations", std::move(annotations)}};
  json::object spec{{"modelName", kModelName},
                    {"baseModelName", kModelName},
                    {"modelType", "base"},
                    {"source", std::move(source)}};
  cluster.api.put({{"apiVersion", "nvidia.com/v1alpha1"},
                   {"kind", "DynamoModel"},
                   {"metadata", std::move(metadata)},
                   {"spec", std::move(spec)}});
}

std::string ColdFleet::add_pod(const WeightsPod& pod) {
  std::string name = fmt::format("w-{}", pods_made_++);
  Pod& made = pods_[name] = {pod, fmt::format("10.0.2.{}", pods_made_)};
  if (pod.volume.empty()) made.spec.volume = name;
  json::object agent{{"name", "dynamod-agent"}, {"restartPolicy", "Always"}};
  for (const auto& [variable, value] : {std::pair(weights::kReferencesVariable, pod.references),
                                        std::pair(weights::kEngineModelVariable, pod.engine_model)})
    make_array(agent, "env").push_back(json::object{{"name", variable}, {"value", value}});
  json::object object{{"apiVersion", "v1"}, {"kind", "Pod"}};
  make_object(object, "metadata") = {{"name", name}, {"namespace", kNamespace}};
  make_object(make_object(object, "metadata"), "labels")[weights::kPodLabel] = "true";
  make_object(object, "spec")["serviceAccountName"] = pod.account;
  make_array(make_object(object, "spec"), "initContainers").push_back(std::move(agent));
  cluster.api.put(std::move(object));
  cluster.net.set_latency(address_of(name), cluster.random_duration(std::chrono::milliseconds(40)));
  start_agent(name);
  return name;
}

void ColdFleet::start_agent(const std::string& pod) {
  Pod& one = pods_.at(pod);
  one.agent = std::make_shared<Agent>(*this, pod, one.spec);
  ASSERT_TRUE(cluster.loop.await(one.agent->server.start()));
  cluster.net.listen(address_of(pod), one.agent->server);
  json::object status{{"phase", "Pending"}, {"podIP", one.ip}};
  make_array(status, "initContainerStatuses")
      .push_back(json::object{{"name", "dynamod-agent"},
                              {"containerID", fmt::format("{}-{}", pod, ++one.runs)},
                              {"restartCount", one.runs - 1},
                              {"ready", false}});
  cluster.api.patch("pods", kNamespace, pod, json::object{{"status", std::move(status)}});
}

void ColdFleet::kill_agent(const std::string& pod) {
  Pod& one = pods_.at(pod);
  if (!one.agent) return;
  cluster.net.close(address_of(pod));
  (void)cluster.loop.await(one.agent->server.abandon());
  // An answer that is still on its way refers to the agent's file server.
  EXPECT_TRUE(cluster.loop.run_until([&] { return cluster.net.open(address_of(pod)) == 0; },
                                     std::chrono::seconds(1)));
  cluster.loop.settle();
  one.agent.reset();
}

void ColdFleet::delete_pod(const std::string& pod) {
  kill_agent(pod);
  cluster.api.remove("pods", kNamespace, pod);
  pods_.erase(pod);
}

void ColdFleet::lose_source(const std::string& pod) {
  pods_.at(pod).agent->has_source = false;
}

std::string ColdFleet::volume_of(const std::string& pod) const {
  return directory_.path() + "/volume-" + pods_.at(pod).spec.volume;
}

bool ColdFleet::is_ready(const std::string& pod) {
  const std::shared_ptr<Agent>& agent = pods_.at(pod).agent;
  return agent &&
         cluster.loop.await(agent->server.handle({.target = std::string(weights::kReadyPath)}))
                 ->status == 200;
}

bool ColdFleet::all_start(Duration limit) {
  std::vector<std::string> waiting = pod_names();
  for (const SteadyTime end = cluster.loop.now() + limit;
       !waiting.empty() && cluster.loop.now() < end;) {
    cluster.run_for(std::chrono::milliseconds(200));
    std::erase_if(waiting, [this](const std::string& pod) {
      if (!is_ready(pod)) return false;
      EXPECT_TRUE(engine_files(pod) == files) << pod << " would start from other files";
      return true;
    });
  }
  return waiting.empty();
}

bool ColdFleet::reaches(std::string_view reason, const std::string& object) {
  for (int second = 0; second < 300 && weights(object).reason != reason; ++second)
    cluster.run_for(std::chrono::seconds(1));
  const bool has_reached = weights(object).reason == reason;
  cluster.run_for(std::chrono::milliseconds(1500));  // for the conditions
  return has_reached;
}

kinds::WeightsStatus ColdFleet::weights(const std::string& object) const {
  return cluster.model(object)
      .value_or(kinds::DynamoModel())
      .status.weights.value_or(kinds::WeightsStatus());
}

std::string ColdFleet::pod_condition(const std::string& pod) const {
  std::vector<kube::Problem> problems;
  const auto stored =
      kube::from_json<kube::Pod>(*cluster.api.find("pods", kNamespace, pod), problems);
  const kube::PodCondition* condition = kube::find_condition(stored, weights::kPodCondition);
  return condition == nullptr
             ? ""
             : fmt::format("{} {}", kube::enum_text(condition->status), condition->reason);
}

std::map<std::string, std::string> ColdFleet::engine_files(const std::string& pod) const {
  const std::string model = fmt::format("{}/hub-{}/models--org--model", directory_.path(), pod);
  const Result<std::string> commit = real_files_->read(model + "/refs/main");
  std::map<std::string, std::string> found;
  if (!commit) return found;
  const std::string snapshot = fmt::format("{}/snapshots/{}/", model, *commit);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(snapshot)) {
    if (!entry.is_directory())
      found[entry.path().string().substr(snapshot.size())] =
          real_files_->read(entry.path()).value_or("unreadable");
  }
  return found;
}

std::string ColdFleet::cached_path(const std::string& pod, const std::string& file) const {
  return fmt::format("{}/adapters/{}/{}", volume_of(pod), weights().digest.substr(7), file);
}

std::vector<std::string> ColdFleet::pod_names() const {
  std::vector<std::string> names;
  for (const auto& [name, pod] : pods_) names.push_back(name);
  return names;
}

std::uint64_t ColdFleet::all_shard_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [name, content] : files)
    bytes += name.ends_with(".safetensors") ? content.size() : 0;
  return bytes;
}

}  // namespace dynamod::sim
