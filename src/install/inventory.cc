// Finds the objects of an installation, and checks the description against the operator's own.
#include "install/inventory.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "install/install_names.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/graph/graph_scaling_adapter.h"
#include "kinds/model/dynamo_model.h"
#include "kube/documents.h"
#include "kube/lease.h"
#include "kube/secret.h"
#include "kube/service.h"

namespace dynamod::install {

namespace {

constexpr std::string_view kRbac = "rbac.authorization.k8s.io";
constexpr kube::ResourceType kClusterBindings{kRbac, "v1", "clusterrolebindings",
                                              "ClusterRoleBinding", false};
constexpr kube::ResourceType kClusterRoles{kRbac, "v1", "clusterroles", "ClusterRole", false};
constexpr kube::ResourceType kHttpRoutes{"gateway.networking.k8s.io", "v1", "httproutes",
                                         "HTTPRoute"};
constexpr kube::ResourceType kPolicyMaps{"", "v1", "configmaps", "ConfigMap"};

// The order of deletion. The permissions go right after the Deployment, so that a pod that is still
// stopping cannot recreate anything.
constexpr std::array kOperatorTypes{
    kube::kDeployments,
    kClusterBindings,
    kube::ResourceType{kRbac, "v1", "rolebindings", "RoleBinding"},
    kClusterRoles,
    kube::ResourceType{kRbac, "v1", "roles", "Role"},
    kube::ResourceType{"", "v1", "serviceaccounts", "ServiceAccount"},
    kube::kValidatingWebhooks,
    kube::kMutatingWebhooks,
    kube::Service::kType};

constexpr std::array kWorkerAccessTypes{
    kube::ResourceType{kRbac, "v1", "rolebindings", "RoleBinding"},
    kube::ResourceType{kRbac, "v1", "roles", "Role"},
    kube::ResourceType{"networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy"}};

// Four times the default lease duration, which leaves room for clock skew.
constexpr Duration kLeaseAgeMax = std::chrono::minutes(1);
constexpr std::size_t kListedPerKindMax = 20;

struct MetadataOnly {
  kube::ObjectMeta metadata = {};

  static constexpr void fields(auto&& field) { field("metadata", &MetadataOnly::metadata); }
};

std::vector<ObjectRef> rendered(const Installation& installation, const kube::ResourceType& type) {
  std::vector<ObjectRef> objects;
  for (const json::value& manifest : installation.manifests) {
    if (string_at(manifest, "kind") != type.kind) continue;
    objects.push_back(
        {type, {string_at(manifest, "metadata.namespace"), string_at(manifest, "metadata.name")}});
  }
  return objects;
}

Result<> check_arguments(const Installation& installation, const json::object& deployment) {
  bool namespaced = false;
  bool has_graphs = true;
  for (const json::value& container : array_at(deployment, "spec.template.spec.containers")) {
    if (!container.is_object()) continue;
    for (const std::string& argument : texts_in(container.get_object(), "args")) {
      if (argument.starts_with("--namespace=") && !argument.ends_with('=')) namespaced = true;
      if (argument == "--controllers=model") has_graphs = false;
    }
  }
  const auto mismatch = [&](std::string_view advice) {
    return fail(Error::Kind::kInvalid,
                fmt::format("the operator in namespace {} {}", installation.ns, advice));
  };
  if (namespaced && installation.served_ns.empty())
    return mismatch("serves one namespace only: add --namespaced");
  if (!namespaced && !installation.served_ns.empty())
    return mismatch("serves all namespaces: leave out --namespaced");
  if (!has_graphs && installation.has_graphs)
    return mismatch("does not manage graphs: add --controllers=model");
  if (has_graphs && !installation.has_graphs)
    return mismatch("also manages graphs: leave out --controllers=model");
  return {};
}

class Survey {
 public:
  Survey(client::KubeClient& client, const Clock& clock, Installation installation,
         OnForbidden on_forbidden)
      : client_(client),
        clock_(clock),
        installation_(std::move(installation)),
        on_forbidden_(on_forbidden) {}

  Async<Inventory> run() {
    CO_CHECK(co_await find_operator());
    for (const kube::ResourceType& type : custom_types(installation_)) {
      const client::ListQuery query{.ns = installation_.served_ns};
      CO_CHECK(co_await add_matching(type, query, &inventory_.custom_objects));
    }
    // Installations in other namespaces share the CRDs of a namespaced one.
    if (!installation_.served_ns.empty()) co_return std::move(inventory_);
    for (const ObjectRef& definition : rendered(installation_, kube::kDefinitions)) {
      CO_TRY(const auto found, co_await find(definition));
      if (found) inventory_.definitions.push_back(definition);
    }
    co_return std::move(inventory_);
  }

 private:
  Async<> find_operator() {
    std::vector<ObjectRef> expected;
    for (const kube::ResourceType& type : kOperatorTypes)
      std::ranges::move(rendered(installation_, type), std::back_inserter(expected));
    expected.push_back({kube::Lease::kType, installation_.lease});
    expected.push_back({kube::Secret::kType, installation_.webhook_secret});
    expected.push_back({kPolicyMaps, {installation_.ns, std::string(cli::kSourcePolicyName)}});
    for (const ObjectRef& object : expected) {
      CO_TRY(const auto found, co_await find(object));
      if (!found) continue;
      CO_CHECK(inspect(object.type, *found));
      inventory_.operator_objects.push_back(object);
    }
    // Found by their labels: `helm template` leaves no release, and an interrupted uninstall no
    // operator.
    CO_CHECK(co_await find_gateway());
    CO_CHECK(co_await find_worker_access());
    if (release_.empty()) co_return Result<>();
    // What else the Helm chart adds: a disruption budget, and Helm's record of the release.
    const client::ListQuery budgets{.ns = installation_.ns,
                                    .label_selector = "app.kubernetes.io/name=" + application_};
    CO_CHECK(
        co_await add_matching(kube::kDisruptionBudgets, budgets, &inventory_.operator_objects));
    const client::ListQuery records{.ns = installation_.ns,
                                    .label_selector = "owner=helm,name=" + release_};
    co_return co_await add_matching(kube::Secret::kType, records, &inventory_.operator_objects);
  }

  // It may be in any namespace that the operator serves.
  Async<> find_gateway() {
    const client::ListQuery query{
        .ns = installation_.served_ns,
        .label_selector = "app.kubernetes.io/name=dynamod-gateway,dynamod.dev/operator-namespace=" +
                          installation_.ns};
    for (const kube::ResourceType& type : kOperatorTypes) {
      if (type.namespaced) CO_CHECK(co_await add_chart_objects(type, query));
    }
    CO_CHECK(co_await add_chart_objects(kube::kDisruptionBudgets, query));
    co_return co_await add_if_permitted(kHttpRoutes, query);
  }

  // The NetworkPolicies and the permissions on Secrets and TokenReviews.
  Async<> find_worker_access() {
    const client::ListQuery query{
        .ns = installation_.served_ns,
        .label_selector = "app.kubernetes.io/name=dynamod-workers,dynamod.dev/operator-namespace=" +
                          installation_.ns};
    for (const kube::ResourceType& type : kWorkerAccessTypes)
      CO_CHECK(co_await add_chart_objects(type, query));
    if (!installation_.served_ns.empty()) co_return Result<>();
    CO_CHECK(co_await add_chart_objects(kClusterBindings, query));
    co_return co_await add_chart_objects(kClusterRoles, query);
  }

  // A user who may not list such objects has not installed any.
  Async<> add_if_permitted(kube::ResourceType type, client::ListQuery query) {
    const Result<> added =
        co_await add_matching(type, std::move(query), &inventory_.operator_objects);
    co_return !added && added.error().kind == Error::Kind::kForbidden ? Result<>() : added;
  }

  // Removing an installation that is no Helm release needs no permission for the chart's kinds.
  Async<> add_chart_objects(kube::ResourceType type, client::ListQuery query) {
    const Result<> added =
        co_await add_matching(type, std::move(query), &inventory_.operator_objects);
    const bool is_optional =
        !added && added.error().kind == Error::Kind::kForbidden && release_.empty();
    co_return is_optional ? Result<>() : added;
  }

  Result<> inspect(const kube::ResourceType& type, const json::value& live) {
    const json::object& object = live.as_object();
    if (type == kube::kDeployments) {
      if (integer_in(object_in(object, "status"), "availableReplicas") > 0)
        inventory_.operator_runs = true;
      release_ = text_in(object_at(object, "metadata.annotations"), "meta.helm.sh/release-name");
      application_ = text_in(object_at(object, "metadata.labels"), "app.kubernetes.io/name");
      return check_arguments(installation_, object);
    }
    if (type == kube::Lease::kType && !text_at(object, "spec.holderIdentity").empty()) {
      const auto renewed = parse_time(text_at(object, "spec.renewTime"));
      if (renewed && clock_.wall() - *renewed < kLeaseAgeMax) inventory_.operator_runs = true;
    }
    if (type == kClusterBindings) {
      const std::string ns = string_at(live, "subjects[0].namespace");
      if (!ns.empty() && ns != installation_.ns) {
        return fail(Error::Kind::kInvalid,
                    fmt::format("the operator is installed in namespace {0}, not {1}: add "
                                "--namespace {0}",
                                ns, installation_.ns));
      }
    }
    return {};
  }

  [[nodiscard]] bool skips(const Error& error) const {
    return error.kind == Error::Kind::kNotFound ||
           (error.kind == Error::Kind::kForbidden && on_forbidden_ == OnForbidden::kSkip);
  }

  Async<std::optional<json::value>> find(ObjectRef object) {
    auto live = co_await client_.get(object.type, object.key);
    if (live) co_return *std::move(live);
    if (skips(live.error())) co_return std::optional<json::value>();
    co_return std::unexpected(std::move(live).error());
  }

  Async<> add_matching(kube::ResourceType type, client::ListQuery query,
                       std::vector<ObjectRef>* out) {
    const auto listed = co_await list_metadata(client_, type, std::move(query));
    if (!listed && skips(listed.error())) co_return Result<>();
    if (!listed) co_return std::unexpected(listed.error());
    for (const kube::ObjectMeta& metadata : *listed) out->push_back({type, metadata.key()});
    co_return Result<>();
  }

  client::KubeClient& client_;
  const Clock& clock_;
  Installation installation_;
  OnForbidden on_forbidden_;
  Inventory inventory_;
  std::string release_;      // the Helm release that owns the Deployment; "" for none
  std::string application_;  // the Deployment's app.kubernetes.io/name
};

}  // namespace

std::vector<kube::ResourceType> custom_types(const Installation& installation) {
  if (!installation.has_graphs) return {kinds::DynamoModel::kType};
  return {kinds::DynamoModel::kType, kinds::DynamoGraphDeployment::kType,
          kinds::DynamoComponentDeployment::kType,
          kinds::DynamoGraphDeploymentScalingAdapter::kType};
}

Async<std::vector<kube::ObjectMeta>> list_metadata(client::KubeClient& client,
                                                   kube::ResourceType type,
                                                   client::ListQuery query) {
  const auto sink = std::make_shared<client::detail::Collected<MetadataOnly>>(client.texts());
  const auto listed = co_await client.list(type, std::move(query), sink);
  if (!listed && listed.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(listed.error());
  std::vector<kube::ObjectMeta> all;
  for (MetadataOnly& item : sink->items) all.push_back(std::move(item.metadata));
  co_return all;
}

Async<Inventory> take_inventory(client::KubeClient& client, const Clock& clock,
                                Installation installation, OnForbidden on_forbidden) {
  Survey survey(client, clock, std::move(installation), on_forbidden);
  co_return co_await survey.run();
}

std::string objects_text(const std::vector<ObjectRef>& objects) {
  std::string text;
  for (auto first = objects.begin(); first != objects.end();) {
    const auto last = std::find_if(
        first, objects.end(), [&](const ObjectRef& object) { return object.type != first->type; });
    const auto count = static_cast<std::size_t>(last - first);
    for (const ObjectRef& object : std::span(first, std::min(count, kListedPerKindMax)))
      text += fmt::format("  {} {}\n", object.type.kind, object.key.text());
    if (count > kListedPerKindMax)
      text +=
          fmt::format("  and {} more of kind {}\n", count - kListedPerKindMax, first->type.kind);
    first = last;
  }
  return text;
}

}  // namespace dynamod::install
