// The manifests of this version say which objects and permissions there should be.
#include "ui/diagnosis/doctor/facts.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "kinds/gateway_pod.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/reasons.h"
#include "kinds/names.h"
#include "kinds/worker/worker_port.h"
#include "kube/documents.h"
#include "kube/service.h"
#include "ui/diagnosis/cluster_reader.h"
#include "ui/diagnosis/why/workload.h"
#include "ui/view/poller.h"

namespace dynamod::diagnosis {

namespace {

constexpr const char* kInvalidModel = R"({"apiVersion":"nvidia.com/v1alpha1","kind":"DynamoModel",
    "metadata":{"generateName":"doctor-"},"spec":{"modelName":"doctor","baseModelName":"doctor/base",
    "modelType":"lora","source":{"uri":"doctor://dry-run"}}})";
constexpr const char* kValidGraph = R"({"apiVersion":"nvidia.com/v1alpha1",
    "kind":"DynamoGraphDeployment","metadata":{"name":"dynamod-doctor"},"spec":{"services":{
    "Frontend":{"componentType":"frontend","replicas":0,
    "extraPodSpec":{"mainContainer":{"image":"doctor:1.0.0"}}}}}})";

Async<std::string> post_text(client::KubeClient* client, std::string target, std::string body) {
  client::RawCall call{.method = "POST", .target = std::move(target), .body = std::move(body)};
  CO_TRY(const json::value answer, co_await client->call(std::move(call)));
  co_return encode_json(answer);
}

Async<> dry_run(const ClusterReader& reader, std::string collection, std::string body) {
  CO_CHECK(co_await post_text(&reader.client(), collection + "?dryRun=All", std::move(body)));
  co_return Result<>();
}

Task<std::vector<Review>> review_all(ClusterReader& reader, std::vector<Permission> permissions,
                                     const Installation* account_of) {
  std::vector<Async<std::string>> calls;
  for (const Permission& permission : permissions) {
    const json::object review = access_review(permission, account_of);
    const std::string path =
        fmt::format("/apis/authorization.k8s.io/v1/{}s", lower(text_in(review, "kind")));
    calls.push_back(post_text(&reader.client(), path, encode_json(review)));
  }
  const ClusterReader::Answers answers = co_await reader.all(std::move(calls));
  std::vector<Review> reviews;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const json::value answer = decode_json(answers[i].value_or("")).value_or(nullptr);
    Review& review = reviews.emplace_back(std::move(permissions[i]));
    review.is_allowed = true_in(object_in(members_of(answer), "status"), "allowed");
    if (!answers[i]) review.is_allowed = std::unexpected(answers[i].error());
  }
  co_return reviews;
}

Task<std::string> own_name(const ClusterReader& reader) {
  const std::string body =
      R"({"apiVersion":"authentication.k8s.io/v1","kind":"SelfSubjectReview"})";
  const std::string path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
  const auto answer = co_await post_text(&reader.client(), path, body);
  co_return string_at(decode_json(answer.value_or("")).value_or(nullptr),
                      "status.userInfo.username");
}

Task<> read_objects(const ClusterReader& reader, InstallationFacts* facts) {
  const cli::ManifestOptions everything;
  for (const json::value& manifest : cli::render_manifests(everything)) {
    const kube::ObjectKey key = key_of(members_of(manifest));
    for (const kube::ResourceType& type :
         {kube::kDefinitions, kube::kValidatingWebhooks, kube::kMutatingWebhooks}) {
      if (string_at(manifest, "kind") != type.kind) continue;
      auto object = co_await reader.client().get(type, key);
      facts->objects.emplace(key.name, std::move(object));
    }
  }
  const auto served = co_await reader.client().serves(kinds::DynamoModel::kType);
  facts->serves_models = served.value_or(true);
}

// Without a Deployment, the other objects have to show the operator's scope and controllers.
void infer_options(InstallationFacts& facts) {
  cli::ManifestOptions& options = facts.installation.options;
  const auto& graphs = facts.objects.at(kGraphs.resource_name());
  if (!graphs && graphs.error().kind == Error::Kind::kNotFound && facts.serves_models)
    options.controllers = cli::ControllerSet::kModel;
  const auto& hooks = facts.objects.at(std::string(cli::kWebhookConfigurationName));
  const std::string hooks_ns =
      hooks ? string_at(*hooks, "webhooks[0].clientConfig.service.namespace") : "";
  if (options.ns != cli::kDefaultNamespace && options.ns != hooks_ns)
    options.scope = cli::InstallScope::kNamespace;
}

Task<> try_admission(ClusterReader& reader, InstallationFacts* facts) {
  const std::string models = kinds::DynamoModel::kType.collection_path(facts->ns);
  facts->invalid_model_dry_run = co_await dry_run(reader, models, kInvalidModel);
  if (!has_webhooks(*facts)) co_return;
  const client::ListQuery query{
      .ns = facts->installation.options.ns,
      .label_selector = fmt::format("{}={}", kube::kServiceNameLabel, cli::kWebhookServiceName)};
  facts->webhook_slices = co_await reader.list(kube::EndpointSlice::kType, query);
  if (facts->installation.options.controllers == cli::ControllerSet::kModel) co_return;
  kube::ResourceType older = kGraphs;
  older.version = "v1alpha1";
  facts->graph_dry_run = co_await dry_run(reader, older.collection_path(facts->ns), kValidGraph);
}

std::pair<std::uint16_t, std::string> health_address(const kube::Pod& pod) {
  if (pod.metadata.label(kinds::kComponentTypeLabel) != kinds::kGatewayType)
    return {kinds::worker_port_of(pod, std::nullopt), "/health"};
  return {view::metrics_port(pod), "/readyz"};
}

// The pods of one workload have the same slots, so one of each is asked. It need not be ready: an
// engine whose slots do not fit never is.
Task<SlotCosts> read_slot_costs(ClusterReader& reader, const Listing* workers) {
  std::set<std::string> workloads;
  std::vector<kube::ObjectKey> called;
  std::vector<Async<std::string>> calls;
  for (const json::object& document : workers->items) {
    const auto runs_agent = [&document](const char* list) {
      const json::object& state =
          element_with(array_at(document, list), "name", kinds::kAgentContainer);
      return object_in(state, "state").contains("running");
    };
    if (!runs_agent("status.containerStatuses") && !runs_agent("status.initContainerStatuses"))
      continue;
    const auto pod = typed<kube::Pod>(document);
    const kube::OwnerReference* owner = pod.metadata.controller_owner();
    if (kube::terminating(pod) || calls.size() == kCalledPodsMax ||
        (owner != nullptr && !workloads.insert(owner->uid).second))
      continue;
    called.push_back(pod.metadata.key());
    calls.push_back(reader.get_from_pod(called.back(), health_address(pod).first, "/metrics"));
  }
  const ClusterReader::Answers answers = co_await reader.all(std::move(calls));
  SlotCosts costs;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (const auto cost = read_slot_cost(answers[i].value_or(""))) costs.emplace(called[i], *cost);
  }
  co_return costs;
}

Task<PodsHealth> check_pods(ClusterReader& reader, client::ListQuery query,
                            PlatformFacts* platform) {
  const Listing listing = co_await reader.list(kube::Pod::kType, std::move(query));
  PodsHealth health{.unread = listing.error};
  std::vector<std::size_t> called;
  std::vector<Async<std::string>> calls;
  for (const json::object& document : listing.items) {
    auto pod = typed<kube::Pod>(document);
    if (kube::terminating(pod)) continue;
    if (platform != nullptr) platform->add_worker(document);
    for (auto* list : {&pod.status.init_container_statuses, &pod.status.container_statuses}) {
      // The message is the end of the container's log.
      for (kube::ContainerStatus& container : *list)
        if (container.state.terminated) container.state.terminated->message.clear();
    }
    health.pods.push_back({pod.metadata.key(), kube::unready_text(pod)});
    if (!kube::is_ready(pod) || calls.size() == kCalledPodsMax) continue;
    const auto [port, path] = health_address(pod);
    called.push_back(health.pods.size() - 1);
    calls.push_back(reader.get_from_pod(pod.metadata.key(), port, path));
  }
  const ClusterReader::Answers answers = co_await reader.all(std::move(calls));
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i]) health.pods[called[i]].answer = std::unexpected(answers[i].error());
  }
  if (platform != nullptr) health.slot_costs = co_await read_slot_costs(reader, &listing);
  co_return health;
}

Task<> check_reachability(ClusterReader& reader, InstallationFacts* facts) {
  client::ListQuery query{.ns = facts->scope};
  const auto visit = [facts](const json::object& model) {
    for (const json::value& endpoint : array_at(model, "status.endpoints")) {
      const std::string_view reason = text_in(members_of(endpoint), "reason");
      const kube::ObjectKey pod{key_of(model).ns, string_at(endpoint, "podName")};
      if (reason == kinds::Reason::kUnreachable) facts->unreachable.insert(pod);
      if (reason == kinds::Reason::kAgentDenied) facts->platform.denying.insert(pod);
    }
  };
  // If the user may not list models, the review of their permissions reports it.
  (void)co_await reader.scan(kinds::DynamoModel::kType, query, visit);
  query.label_selector = kinds::kBaseModelHashLabel;
  facts->workers = co_await check_pods(reader, query, &facts->platform);
  query.label_selector = fmt::format("{}={}", kinds::kComponentTypeLabel, kinds::kGatewayType);
  facts->gateways = co_await check_pods(reader, query, nullptr);
}

// What the user may not read is left out.
Task<> read_platform(ClusterReader& reader, InstallationFacts* facts) {
  if (facts->installation.form != InstallForm::kOneMachine) {
    const client::RawCall keys{.method = "GET", .target = "/openid/v1/jwks"};
    const Result<json::value> published = co_await reader.client().call(keys);
    if (!published) facts->platform.key_set = std::unexpected(published.error());
  }
  const auto visit = [facts](const json::object& one) { facts->platform.add_deployment(one); };
  const std::set<std::string> namespaces{facts->scope, facts->installation.options.ns};
  for (const std::string& ns : namespaces) {
    const client::ListQuery query{.ns = ns};
    (void)co_await reader.scan(kube::kDeployments, query, visit);
  }
}

}  // namespace

bool has_webhooks(const InstallationFacts& facts) {
  const Installation& installation = facts.installation;
  if (installation.form != InstallForm::kNotFound) {
    return installation.form != InstallForm::kOneMachine &&
           installation.options.scope == cli::InstallScope::kCluster;
  }
  const auto hooks = facts.objects.find(std::string(cli::kWebhookConfigurationName));
  return hooks != facts.objects.end() && hooks->second.has_value();
}

Task<InstallationFacts> gather_installation_facts(ClusterReader& reader, std::string ns,
                                                  std::string scope) {
  InstallationFacts facts{.server = reader.server(), .ns = ns, .scope = std::move(scope)};
  const client::RawCall version{.method = "GET", .target = "/version"};
  facts.version = co_await reader.client().call(version);
  if (!facts.version) co_return facts;
  facts.installation = co_await find_installation(reader, ns);
  facts.now = reader.clock().wall();
  const kube::ObjectKey own{"", ns};
  const auto name_space = co_await reader.client().get(kube::kNamespaces, own);
  facts.is_namespace_terminating =
      name_space && string_at(*name_space, "status.phase") == "Terminating";
  co_await read_objects(reader, &facts);
  const InstallForm form = facts.installation.form;
  if (form == InstallForm::kLeaseOnly || form == InstallForm::kNotFound) infer_options(facts);
  if (facts.serves_models) co_await try_admission(reader, &facts);
  if (form != InstallForm::kOneMachine && form != InstallForm::kNotFound) {
    facts.operator_reviews = co_await review_all(
        reader, operator_permissions(facts.installation.options), &facts.installation);
  }
  facts.user = co_await own_name(reader);
  facts.user_reviews = co_await review_all(reader, user_permissions(ns), nullptr);
  co_await check_reachability(reader, &facts);
  co_await read_platform(reader, &facts);
  co_return facts;
}

}  // namespace dynamod::diagnosis
