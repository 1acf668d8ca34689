// The flags, one line each.
#include "cli/machine/apiserver_options.h"

#include "cli/flags.h"

namespace dynamod::cli {

void add_apiserver_flags(CLI::App& command, ApiServerFlags& flags) {
  add_flag(command, "data-dir", flags.data_dir,
           "folder of the objects, keys and kubeconfig; made when it is not there")
      ->required();
  add_flag(command, "port", flags.port, "port of the API (HTTPS)")->check(CLI::Range(1, 65535));
  add_flag(command, "bind-address", flags.bind_address, "address to listen at");
  add_flag(command, "token-auth-file", flags.token_auth_file,
           "bearer tokens: lines of token,user,uid,\"group1,group2\"");
  add_flag(command, "client-ca-file", flags.client_ca_file,
           "authorities of client certificates (CN is the user, O the groups) beside our own");
  CLI::Option* certificate = add_flag(command, "tls-cert-file", flags.tls_cert_file,
                                      "the server's certificate; empty: one of our own making");
  CLI::Option* key = add_flag(command, "tls-private-key-file", flags.tls_private_key_file,
                              "the key of --tls-cert-file");
  certificate->needs(key);
  key->needs(certificate);
  add_flag(command, "service-cluster-ip-range", flags.service_cluster_ip_range,
           "addresses that Services get");
  add_flag(command, "disable-admission-plugins", flags.disabled_plugins,
           "ServiceAccount: pods that name no account get none, instead of `default`")
      ->delimiter(',');
  add_log_level_flag(command, flags.log_level);
}

}  // namespace dynamod::cli
