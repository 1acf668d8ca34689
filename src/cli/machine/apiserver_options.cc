// The flags, one line each.
#include "cli/machine/apiserver_options.h"

#include "cli/framework/flags.h"

namespace dynamod::cli {

void add_apiserver_flags(Command& command, ApiServerFlags& flags) {
  add_flag(command, "data-dir", flags.data_dir,
           "directory for objects, keys and the kubeconfig; created if missing")
      .require();
  add_flag(command, "port", flags.port, "port of the API (HTTPS)").between(1, 65535);
  add_flag(command, "bind-address", flags.bind_address, "address to listen on");
  add_flag(command, "token-auth-file", flags.token_auth_file,
           "bearer tokens: lines of token,user,uid,\"group1,group2\"");
  add_flag(command, "client-ca-file", flags.client_ca_file,
           "additional CAs for client certificates; CN is the user, O the groups");
  add_flag(command, "tls-cert-file", flags.tls_cert_file,
           "server certificate; default: a generated one")
      .needs("--tls-private-key-file");
  add_flag(command, "tls-private-key-file", flags.tls_private_key_file,
           "the key of --tls-cert-file")
      .needs("--tls-cert-file");
  add_flag(command, "service-cluster-ip-range", flags.service_cluster_ip_range,
           "CIDR from which Services get their addresses");
  add_flag(command, "disable-admission-plugins", flags.disabled_plugins,
           "only ServiceAccount: pods without a service account then get none")
      .with_commas();
  add_log_level_flag(command, flags.log_level);
}

}  // namespace dynamod::cli
