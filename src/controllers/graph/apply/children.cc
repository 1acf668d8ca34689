// Which objects are watched.
#include "controllers/graph/apply/children.h"

#include "controllers/graph/apply/extensions.h"
#include "controllers/graph/names.h"

namespace dynamod::controllers::graph {

namespace {

client::ListQuery labelled(const std::string& name_space, std::string_view label) {
  return {.ns = name_space, .label_selector = std::string(label), .field_selector = ""};
}

constexpr std::string_view kAccountLabel = "app.kubernetes.io/managed-by=dynamo-operator";
constexpr std::string_view kSetNameLabel = "leaderworkerset.sigs.k8s.io/name";

}  // namespace

kube::ObjectKey set_of_pod(const kube::ObjectMeta& pod) {
  return {pod.ns, std::string(pod.label(kSetNameLabel))};
}

Children::Children(const runtime::InformerServices& services, const std::string& name_space)
    : pods(services, labelled(name_space, kinds::kSelectorLabel)),
      group_pods(
          services,
          labelled(name_space, std::string(kSetNameLabel).append(",").append(kComponentLabel))),
      client_(services.client),
      name_space_(name_space),
      deployments_(services, labelled(name_space, kComponentLabel)),
      services_(services, labelled(name_space, kComponentLabel)),
      ingresses_(services, labelled(name_space, kComponentLabel)),
      accounts_(services, labelled(name_space, kAccountLabel)),
      roles_(services, labelled(name_space, kAccountLabel)),
      bindings_(services, labelled(name_space, kAccountLabel)),
      sets_(services, labelled(name_space, kComponentLabel)),
      pools_(services, labelled(name_space, kComponentLabel)),
      budgets_(services, labelled(name_space, kComponentLabel)),
      policies_(services, labelled(name_space, kComponentLabel)) {
  sets_.add_index(kByOwner, owner_uid<Child>);
  group_pods.add_index(kByComponent, [](const kube::Pod& pod) {
    return std::vector{set_of_pod(pod.metadata).text()};
  });
  pods.add_index(kByComponent, [](const kube::Pod& pod) {
    return std::vector{pod.metadata.ns + "/" +
                       std::string(pod.metadata.label(kinds::kSelectorLabel))};
  });
}

void Children::for_each(const auto& visit) {
  visit(deployments_);
  visit(services_);
  visit(ingresses_);
  visit(accounts_);
  visit(roles_);
  visit(bindings_);
  visit(sets_);
  visit(pools_);
  visit(budgets_);
  visit(policies_);
}

void Children::on_change(const OnChange& handler) {
  for_each([&]<class T>(runtime::Informer<T>& informer) {
    informer.on_change(
        [handler](const auto& before, const auto& now) { handler(T::kType, before, now); });
  });
}

void Children::start() {
  for_each([]<class T>(runtime::Informer<T>& informer) {
    if (!is_extension(T::kType)) informer.start();
  });
  pods.start();
}

template <class T>
Async<> Children::watch_on_demand(runtime::Informer<T>* informer) {
  using enum runtime::Contact::State;
  const runtime::Contact::State state = informer->contact().state;
  if (informer->synced() && state != kAbsent && state != kRefused) co_return Result<>{};
  CO_CHECK(co_await probe_extension(&client_, T::kType, name_space_));
  if (started_on_demand_.insert(T::kType.plural).second) {
    informer->start();
    if (T::kType == kLeaderWorkerSets) group_pods.start();
  }
  co_await informer->wait_answered();
  if (informer->synced()) co_return Result<>{};
  co_return fail(Error::Kind::kUnavailable, T::kType.resource_name() + " are not listed yet");
}

Async<> Children::watch_extension(kube::ResourceType type) {
  DYN_ASSERT(is_extension(type));
  if (type == kDisruptionBudgets) return watch_on_demand(&budgets_);
  if (type == kNetworkPolicies) return watch_on_demand(&policies_);
  return type == kLeaderWorkerSets ? watch_on_demand(&sets_) : watch_on_demand(&pools_);
}

Task<> Children::stop() {
  co_await deployments_.stop();
  co_await services_.stop();
  co_await ingresses_.stop();
  co_await accounts_.stop();
  co_await roles_.stop();
  co_await bindings_.stop();
  co_await sets_.stop();
  co_await pools_.stop();
  co_await budgets_.stop();
  co_await policies_.stop();
  co_await pods.stop();
  co_await group_pods.stop();
}

Task<> Children::wait_synced() {
  co_await deployments_.wait_synced();
  co_await services_.wait_synced();
  co_await ingresses_.wait_synced();
  co_await accounts_.wait_synced();
  co_await roles_.wait_synced();
  co_await bindings_.wait_synced();
  co_await pods.wait_synced();
}

ChildPtr Children::find(const kube::ResourceType& type, const kube::ObjectKey& key) const {
  if (type == kDeployments) return deployments_.find(key);
  if (type == kServices) return services_.find(key);
  if (type == kIngresses) return ingresses_.find(key);
  if (type == kServiceAccounts) return accounts_.find(key);
  if (type == kRoles) return roles_.find(key);
  if (type == kRoleBindings) return bindings_.find(key);
  if (type == kLeaderWorkerSets) return sets_.find(key);
  if (type == kInferencePools) return pools_.find(key);
  if (type == kDisruptionBudgets) return budgets_.find(key);
  if (type == kNetworkPolicies) return policies_.find(key);
  return nullptr;
}

ChildPtr Children::find_owned(const kube::ResourceType& type, const kube::ObjectKey& key,
                              const kube::ObjectMeta& owner) const {
  const ChildPtr live = find(type, key);
  const kube::OwnerReference* controller = live ? live->metadata.controller_owner() : nullptr;
  return controller != nullptr && controller->uid == owner.uid ? live : nullptr;
}

std::vector<ChildPtr> Children::sets_of(const kube::ObjectMeta& owner) const {
  const auto sets = sets_.by_index(kByOwner, owner.uid);
  return {sets.begin(), sets.end()};
}

void Children::note_write(const kube::ResourceType& type, const json::value& written) {
  for_each([&]<class T>(runtime::Informer<T>& informer) {
    if (T::kType == type) informer.note_write(written);
  });
}

}  // namespace dynamod::controllers::graph
