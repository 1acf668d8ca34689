// An API server whose pods are folders: streams_server FOLDER. Writes FOLDER/kubeconfig when it is
// ready, and serves until SIGTERM.
#include "http/server/server.h"

#include <csignal>
#include <filesystem>
#include <iostream>
#include <string>

#include "base/system/files.h"
#include "base/system/process_signals.h"
#include "host_pods.h"
#include "http/certificate.h"
#include "http/server/tls.h"
#include "kube/client/kube_config.h"
#include "local/apiserver/api_server.h"
#include "local/apiserver/store/sqlite_journal.h"
#include "testing/real_loop.h"

namespace dynamod::tests {
namespace {

constexpr std::string_view kToken = "admin-token";

// A listener with a certificate of its own, and the kubeconfig for it.
Result<std::unique_ptr<http::Listener>> listen(testing::RealLoop& loop,
                                               client::KubeConfigText& config) {
  const WallTime now = loop.clock().wall();
  TRY(const auto authority, http::make_authority("streams", now, std::chrono::hours(24)));
  http::CertificateRequest request{.common_name = "streams", .names = {"127.0.0.1"}};
  request.lifetime = std::chrono::hours(12);
  TRY(const auto leaf, http::issue_certificate(authority, request, now));
  TRY(auto tls,
      http::ServerTls::make({.certificate_pem = leaf.certificate_pem, .key_pem = leaf.key_pem}));
  TRY(auto listener, http::make_tcp_listener(loop.executor(), "127.0.0.1", 0, std::move(tls)));
  config = {.name = "streams",
            .server = "https://" + listener->address(),
            .certificate_authority_pem = authority.certificate_pem,
            .token = std::string(kToken),
            .default_namespace = "default"};
  return listener;
}

Result<> serve(const std::string& folder) {
  testing::RealLoop loop;
  const auto stop = make_stop_signal(loop.executor());
  const auto offload = make_thread_offload(loop.executor(), 2);
  const auto files = make_real_files();
  const Log log(loop.clock(), LogLevel::kInfo, stderr_log_sink());
  Metrics metrics;
  Rng rng(1);
  std::filesystem::create_directories(folder + "/pods");
  TRY(const auto store, loop.await(apiserver::open_store(
                            loop.executor(), loop.clock(),
                            apiserver::make_sqlite_journal(loop.clock(), *offload,
                                                           {.path = folder + "/server.db"}))));
  TRY(const auto accounts,
      apiserver::ServiceAccountTokens::open(*files, folder + "/sa.key",
                                            std::string(apiserver::kDefaultAudience)));
  HostPods pods(loop.executor(), loop.clock(), folder + "/pods");
  apiserver::ApiServerOptions options{.pod_streams = &pods};
  options.tokens.add(kToken, {.name = "admin", .groups = {std::string(apiserver::kMastersGroup)}});
  apiserver::ApiServer api(
      {loop.executor(), *store, loop.clock(), rng, *offload, log, metrics, accounts},
      std::move(options));
  CHECK_OK(loop.await(api.start()));
  http::Server server(loop.executor(), loop.clock(), api);
  client::KubeConfigText config;
  TRY(auto listener, listen(loop, config));
  server.listen(std::move(listener));
  CHECK_OK(client::write_kube_config(*files, folder + "/kubeconfig", config));
  loop.await(stop->wait());
  loop.await(server.stop(std::chrono::seconds(1)));
  loop.await(api.stop());
  loop.await(store->close());
  return {};
}

}  // namespace
}  // namespace dynamod::tests

int main(int count, char** arguments) {
  if (count != 2) {
    std::cerr << "usage: streams_server FOLDER\n";
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);
  const auto served = dynamod::tests::serve(arguments[1]);
  if (!served) std::cerr << served.error().message << "\n";
  return served ? 0 : 1;
}
