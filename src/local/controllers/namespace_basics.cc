// Both are made again when somebody deletes them.
#include "local/controllers/namespace_basics.h"

#include <utility>

#include "kube/encode.h"

namespace dynamod::controllers::builtin {

namespace {

constexpr const char* kDescription =
    "Contains a CA bundle that can be used to verify the kube-apiserver when using internal "
    "endpoints such as the internal service IP or kubernetes.default.svc. No other usage is "
    "guaranteed across distributions of Kubernetes clusters.";

bool is_there(const Error& error) {
  return error.kind == Error::Kind::kAlreadyExists;
}

}  // namespace

Async<runtime::Requeue> NamespaceBasics::reconcile(kube::ObjectKey key) {
  const auto space = caches_.namespaces.find(key);
  if (!space || space->metadata.deleting()) co_return runtime::Requeue{};
  CO_CHECK(co_await ensure_account(key.name));
  if (!authority_pem_.empty()) CO_CHECK(co_await ensure_authority(key.name));
  co_return runtime::Requeue{};
}

Async<> NamespaceBasics::ensure_account(std::string name) {
  const kube::ObjectKey key{name, kDefaultAccount};
  if (caches_.accounts.find(key)) co_return Result<>{};
  const ServiceAccount account{.metadata = {.name = key.name, .ns = name}};
  const auto made = co_await client_.create(ServiceAccount::kType, kube::to_json(account));
  if (made) caches_.accounts.note_write(*made);
  if (!made && !is_there(made.error())) co_return std::unexpected(made.error());
  co_return Result<>{};
}

Async<> NamespaceBasics::ensure_authority(std::string name) {
  const kube::ObjectKey key{name, kAuthorityMap};
  const auto known = caches_.authorities.find(key);
  ConfigMap wanted;
  wanted.metadata = {
      .name = key.name, .ns = name, .annotations = {{"kubernetes.io/description", kDescription}}};
  wanted.data = {{"ca.crt", authority_pem_}};
  if (known && known->data == wanted.data) co_return Result<>{};
  if (known) {
    json::value patch = {{"data", kube::to_json(wanted.data)}};
    const client::PatchOptions options;
    CO_TRY(const json::value patched,
           co_await client_.merge_patch(ConfigMap::kType, key, std::move(patch), options));
    caches_.authorities.note_write(patched);
    co_return Result<>{};
  }
  const auto made = co_await client_.create(ConfigMap::kType, kube::to_json(wanted));
  if (made) caches_.authorities.note_write(*made);
  if (!made && !is_there(made.error())) co_return std::unexpected(made.error());
  co_return Result<>{};
}

}  // namespace dynamod::controllers::builtin
