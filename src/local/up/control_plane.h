// The embedded control plane of a process: its data folder, the store in it, the API server, and
// the socket with our own certificate. `dynamod apiserver` is this alone; `dynamod up` adds what
// runs beside it.
#pragma once

#include <memory>
#include <string>

#include "base/system/process_doors.h"
#include "http/server/listener.h"
#include "http/server/server.h"
#include "http/server/tls.h"
#include "kube/client/access.h"
#include "kube/client/kube_config.h"
#include "kube/pod_streams.h"
#include "local/apiserver/api_server.h"
#include "local/up/apiserver_folder.h"
#include "local/up/machine_settings.h"

namespace dynamod::cli {

// What the kinds and the node of this program bring into the API server.
struct ControlPlaneExtensions {
  apiserver::Admissions admissions = {};
  apiserver::Completions completions = {};
  apiserver::Conversions conversions = {};
  // Outlives the control plane. Null: logs and exec answer 503.
  kube::PodStreams* streams = nullptr;
};

class ControlPlane {
 public:
  // All outlive the control plane.
  ControlPlane(ProcessDoors& doors, Offload& offload, const ApiServerFlags& flags,
               ControlPlaneExtensions extensions = {});

  // Then handler() answers, and the kubeconfig is written. Errors name the flag or the file; a
  // folder that another process serves is kUnavailable. stop() is due in every case.
  [[nodiscard]] Async<> start();

  // Answers those who call at the socket, by handler() or by one in front of it, which lives until
  // stop(); who came since start() has waited.
  void serve() { serve(*api_); }

  void serve(http::Handler& handler);
  Task<> stop();

  [[nodiscard]] http::Handler& handler() { return *api_; }

  [[nodiscard]] const apiserver::Registry& registry() const { return api_->registry(); }

  [[nodiscard]] bool serves(const kube::ResourceType& type) const {
    return registry().find(type.group, type.version, type.plural) != nullptr;
  }

  [[nodiscard]] std::string url() const;

  // After start(): the flags' port, or the one that was taken instead.
  [[nodiscard]] std::uint16_t port() const { return port_; }

  [[nodiscard]] std::string kubeconfig() const { return folder_.file("kubeconfig"); }

  // As the administrator, for clients in this process and on this machine.
  [[nodiscard]] client::ClusterAccess access() const;
  // The same as a kubeconfig has it.
  [[nodiscard]] client::KubeConfigText kube_config() const;

 private:
  Async<> open();
  [[nodiscard]] Result<> listen();
  [[nodiscard]] Result<apiserver::TokenTable> read_tokens();
  [[nodiscard]] std::vector<std::string> server_names() const;
  [[nodiscard]] Result<> prepare_tls();
  [[nodiscard]] Result<http::Certificate> current_leaf();
  Async<> renew_certificate();
  [[nodiscard]] std::string trusted_authority() const;

  ProcessDoors& doors_;
  Offload& offload_;
  const ApiServerFlags& flags_;
  ControlPlaneExtensions extensions_;
  ApiServerFolder folder_;
  std::string host_;
  std::uint16_t port_;
  std::string admin_token_;
  std::string client_authorities_;
  http::Certificate authority_;
  http::Certificate leaf_;
  std::shared_ptr<http::ServerTls> tls_;
  std::unique_ptr<apiserver::Store> store_;
  std::unique_ptr<apiserver::ServiceAccountTokens> accounts_;
  std::unique_ptr<apiserver::ApiServer> api_;
  std::unique_ptr<http::Listener> listener_;  // until serve()
  std::unique_ptr<http::Server> server_;
  TaskGroup tasks_;
};

}  // namespace dynamod::cli
