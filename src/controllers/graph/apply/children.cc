// Which objects are watched.
#include "controllers/graph/apply/children.h"

#include "controllers/graph/names.h"

namespace dynamod::controllers::graph {

namespace {

client::ListQuery labelled(const std::string& name_space, std::string_view label) {
  return {.ns = name_space, .label_selector = std::string(label), .field_selector = ""};
}

constexpr std::string_view kAccountLabel = "app.kubernetes.io/managed-by=dynamo-operator";

}  // namespace

Children::Children(const runtime::InformerServices& services, const std::string& name_space)
    : pods(services, labelled(name_space, kinds::kSelectorLabel)),
      deployments_(services, labelled(name_space, kComponentLabel)),
      services_(services, labelled(name_space, kComponentLabel)),
      ingresses_(services, labelled(name_space, kComponentLabel)),
      accounts_(services, labelled(name_space, kAccountLabel)),
      roles_(services, labelled(name_space, kAccountLabel)),
      bindings_(services, labelled(name_space, kAccountLabel)) {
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
}

void Children::on_change(const OnChange& handler) {
  for_each([&]<class T>(runtime::Informer<T>& informer) {
    informer.on_change(
        [handler](const auto& before, const auto& now) { handler(T::kType, before, now); });
  });
}

void Children::start() {
  for_each([](auto& informer) { informer.start(); });
  pods.start();
}

Task<> Children::stop() {
  co_await deployments_.stop();
  co_await services_.stop();
  co_await ingresses_.stop();
  co_await accounts_.stop();
  co_await roles_.stop();
  co_await bindings_.stop();
  co_await pods.stop();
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
  return nullptr;
}

void Children::note_write(const kube::ResourceType& type, const json::value& written) {
  for_each([&]<class T>(runtime::Informer<T>& informer) {
    if (T::kType == type) informer.note_write(written);
  });
}

}  // namespace dynamod::controllers::graph
