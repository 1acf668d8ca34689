// What each namespace has from the start: the ServiceAccount `default`, and the ConfigMap by which
// its pods know the API server's certificate.
#pragma once

#include <string>

#include "kube/runtime/controller.h"
#include "local/controllers/caches.h"

namespace dynamod::controllers::builtin {

class NamespaceBasics final : public runtime::Reconciler {
 public:
  // An empty `authority_pem` makes no ConfigMap.
  NamespaceBasics(client::KubeClient& client, Caches& caches, std::string authority_pem)
      : client_(client), caches_(caches), authority_pem_(std::move(authority_pem)) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  Async<> ensure_account(std::string name);
  Async<> ensure_authority(std::string name);

  client::KubeClient& client_;
  Caches& caches_;
  std::string authority_pem_;
};

}  // namespace dynamod::controllers::builtin
