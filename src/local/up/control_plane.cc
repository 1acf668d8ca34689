// Opens the folder, serves it, and closes it: the database is let go of before the program ends.
#include "local/up/control_plane.h"

#include <algorithm>
#include <utility>

#include "base/system/clock_jumps.h"
#include "base/text/url.h"
#include "http/client/curl_transport.h"
#include "local/apiserver/store/sqlite_journal.h"

namespace dynamod::cli {

namespace {

using apiserver::ApiServer;
using apiserver::ServiceAccountTokens;
using apiserver::TokenTable;

constexpr Duration kServerGrace = std::chrono::seconds(2);
constexpr Duration kRenewalPeriod = std::chrono::hours(1);
// Watches of one informer each; a connection that waits for events costs little.
constexpr std::size_t kConnectionsMax = 8192;
constexpr std::uint16_t kOtherPortsMax = 200;  // one for each pod network
constexpr std::string_view kLoopback = "127.0.0.1";

// Where clients on this machine find a server that listens at `bind_address`.
std::string client_host(const std::string& bind_address) {
  const bool any = bind_address.empty() || bind_address == "0.0.0.0" || bind_address == "::";
  return any ? std::string(kLoopback) : bind_address;
}

apiserver::PodAccount pod_account(const ApiServerFlags& flags) {
  const bool disabled =
      std::ranges::find(flags.disabled_plugins, "ServiceAccount") != flags.disabled_plugins.end();
  return disabled ? apiserver::PodAccount::kAsWritten : apiserver::PodAccount::kDefault;
}

// `doors` outlive what it makes.
apiserver::ConnectWebhook webhook_connector(ProcessDoors& doors) {
  return [&doors](const apiserver::WebhookIdentity& webhook) {
    return http::make_curl_transport(
        doors.executor, *doors.clock,
        {.tls = {.authorities_pem = webhook.authorities_pem, .server_name = webhook.server_name},
         .proxy = http::ProxyPolicy::kNone});
  };
}

}  // namespace

ControlPlane::ControlPlane(ProcessDoors& doors, Offload& offload, const ApiServerFlags& flags,
                           ControlPlaneExtensions extensions)
    : doors_(doors),
      offload_(offload),
      flags_(flags),
      extensions_(std::move(extensions)),
      folder_(*doors.files, flags.data_dir),
      host_(client_host(flags.bind_address)),
      port_(flags.port),
      tasks_(doors.executor) {}

Async<> ControlPlane::start() {
  CO_CHECK(make_data_folder(flags_.data_dir));
  CO_CHECK(co_await open());
  CO_TRY(auto tokens, read_tokens());
  auto accounts = ServiceAccountTokens::open(*doors_.files, folder_.file("sa.key"),
                                             std::string(apiserver::kDefaultAudience));
  if (!accounts) {
    accounts.error().message += ". Restore the file, or delete it to get a new key";
    co_return std::unexpected(std::move(accounts).error());
  }
  accounts_ = std::make_unique<ServiceAccountTokens>(*std::move(accounts));
  CO_CHECK(prepare_tls());
  CO_CHECK(listen());
  api_ = std::make_unique<ApiServer>(
      ApiServer::Doors{doors_.executor, *store_, *doors_.clock, doors_.rng, offload_, doors_.log,
                       doors_.metrics, *accounts_},
      apiserver::ApiServerOptions{.address = join_host_port(host_, port_),
                                  .port = port_,
                                  .tokens = std::move(tokens),
                                  .service_range = flags_.service_cluster_ip_range,
                                  .client_authorities_pem = client_authorities_,
                                  .pod_account = pod_account(flags_),
                                  .admissions = std::move(extensions_.admissions),
                                  .completions = std::move(extensions_.completions),
                                  .conversions = std::move(extensions_.conversions),
                                  .pod_streams = extensions_.streams,
                                  .connect_webhook = webhook_connector(doors_)});
  CO_CHECK(co_await api_->start());
  CO_CHECK(client::write_kube_config(*doors_.files, kubeconfig(), kube_config()));
  tasks_.spawn("renew the certificate", renew_certificate());
  co_return Result<>();
}

Result<> ControlPlane::listen() {
  const auto open_port = [this] {
    return http::make_tcp_listener(doors_.executor, flags_.bind_address, port_, tls_);
  };
  auto listener = open_port();
  const std::uint16_t others = flags_.busy_port == BusyPort::kTakeAnother ? kOtherPortsMax : 0;
  for (std::uint16_t i = 0; !listener && i < others; ++i) {
    port_ = static_cast<std::uint16_t>(kUsualApiPort + i);
    listener = open_port();
  }
  if (!listener) {
    Error error = std::move(listener).error().within("--port " + std::to_string(port_));
    error.message += error.message.contains("Permission denied")
                         ? ": take a --port above 1023"
                         : ": end what listens there, or take another --port";
    return std::unexpected(std::move(error));
  }
  listener_ = *std::move(listener);
  return {};
}

void ControlPlane::serve(http::Handler& handler) {
  const http::ServerOptions limits{.connections_max = kConnectionsMax};
  server_ = std::make_unique<http::Server>(doors_.executor, *doors_.clock, handler, limits);
  server_->listen(std::move(listener_));
  doors_.log.info("Serving",
                  {{"address", join_host_port(host_, port_)}, {"kubeconfig", kubeconfig()}});
}

Task<> ControlPlane::stop() {
  if (server_) co_await server_->stop(kServerGrace);
  co_await tasks_.stop();
  if (api_) co_await api_->stop();
  if (store_) co_await store_->close();
}

std::string ControlPlane::url() const {
  return "https://" + join_host_port(host_, port_);
}

// The database first: whoever holds it owns the folder.
Async<> ControlPlane::open() {
  auto journal =
      apiserver::make_sqlite_journal(*doors_.clock, offload_, {.path = folder_.file("dynamod.db")});
  CO_TRY(store_, co_await apiserver::open_store(doors_.executor, *doors_.clock, std::move(journal)));
  co_return Result<>();
}

Result<TokenTable> ControlPlane::read_tokens() {
  TokenTable tokens;
  if (!flags_.token_auth_file.empty()) {
    TRY(const std::string text, doors_.files->read(flags_.token_auth_file));
    TRY(auto file, apiserver::parse_token_file(text, flags_.token_auth_file));
    for (const std::string& warning : file.warnings) doors_.log.warning(warning);
    tokens = std::move(file.tokens);
  }
  TRY(admin_token_, folder_.admin_token());
  tokens.add(admin_token_,
             {.name = "kubernetes-admin", .groups = {std::string(apiserver::kMastersGroup)}});
  return tokens;
}

std::vector<std::string> ControlPlane::server_names() const {
  std::vector<std::string> names = {std::string(kLoopback),
                                    "::1",
                                    "localhost",
                                    "kubernetes",
                                    "kubernetes.default",
                                    "kubernetes.default.svc",
                                    "kubernetes.default.svc.cluster.local"};
  if (host_ != kLoopback && host_ != "::1" && host_ != "localhost") names.push_back(host_);
  return names;
}

Result<> ControlPlane::prepare_tls() {
  TRY(authority_, folder_.authority(doors_.clock->wall()));
  TRY(leaf_, current_leaf());
  client_authorities_ = authority_.certificate_pem;
  if (!flags_.client_ca_file.empty()) {
    TRY(const std::string more, doors_.files->read(flags_.client_ca_file));
    client_authorities_ += more;
  }
  http::ServerTlsOptions options{.certificate_pem = leaf_.certificate_pem,
                                 .key_pem = leaf_.key_pem,
                                 .client_check = http::ClientCheck::kIfGiven,
                                 .client_authorities_pem = client_authorities_};
  TRY(tls_, http::ServerTls::make(std::move(options)));
  return {};
}

Result<http::Certificate> ControlPlane::current_leaf() {
  if (flags_.tls_cert_file.empty())
    return folder_.server_certificate(authority_, server_names(), doors_.clock->wall());
  TRY(std::string certificate, doors_.files->read(flags_.tls_cert_file));
  TRY(std::string key, doors_.files->read(flags_.tls_private_key_file));
  return http::parse_certificate(std::move(certificate), std::move(key));
}

// Ours is made again in time; one of the user's is read again when he has replaced it.
Async<> ControlPlane::renew_certificate() {
  base::ClockJumps jumps(*doors_.clock);
  for (;;) {
    co_await jumps.sleep_for(kRenewalPeriod);
    auto leaf = current_leaf();
    if (leaf && leaf->certificate_pem == leaf_.certificate_pem) continue;
    const Result<> used =
        leaf ? tls_->reload(leaf->certificate_pem, leaf->key_pem) : std::unexpected(leaf.error());
    if (!used) {
      doors_.log.error("The certificate was not renewed", {{"error", used.error().message}});
      continue;
    }
    leaf_ = *std::move(leaf);
    doors_.log.info("The certificate was renewed");
  }
}

std::string ControlPlane::trusted_authority() const {
  return flags_.tls_cert_file.empty() ? authority_.certificate_pem : leaf_.certificate_pem;
}

client::KubeConfigText ControlPlane::kube_config() const {
  return {.name = "dynamod",
          .server = url(),
          .certificate_authority_pem = trusted_authority(),
          .token = admin_token_,
          .default_namespace = flags_.default_namespace};
}

client::ClusterAccess ControlPlane::access() const {
  client::ClusterAccess access;
  access.server = {.scheme = "https", .host = host_, .port = port_, .target = "/"};
  access.certificate_authority_pem = trusted_authority();
  access.default_namespace = flags_.default_namespace;
  access.credentials = client::fixed_token(admin_token_);
  return access;
}

}  // namespace dynamod::cli
