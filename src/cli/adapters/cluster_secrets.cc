// One GET for each read, so a Role that names the Secret is enough.
#include "cli/adapters/cluster_secrets.h"

#include "kube/secret.h"

namespace dynamod::cli {

Async<json::value> ClusterSecrets::get(std::string name) {
  CO_TRY(const AgentCluster::Connection connection, co_await cluster_.connect());
  const kube::ObjectKey key{connection.name_space, std::move(name)};
  Result<json::value> object = co_await connection.client->get(kube::Secret::kType, key);
  if (object || object.error().kind != Error::Kind::kForbidden) co_return object;
  co_return std::unexpected(adapter::secret_not_granted(key.ns, key.name, object.error().message));
}

}  // namespace dynamod::cli
