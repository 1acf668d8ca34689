// Finds the credentials for a repository: in a docker config, from a credential helper, or from the
// identity that the process or the Secret has in the cloud that runs the registry.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapter/sources/aws/aws_credentials.h"
#include "adapter/sources/cloud/azure_identity.h"
#include "adapter/sources/cloud/google_identity.h"
#include "adapter/sources/oci/docker_config.h"

namespace dynamod::adapter {

// Everything that it refers to outlives its user.
struct RegistryServices {
  CloudServices cloud;
  http::Transport& registry;  // It reaches the hosts that a URI or a registry names.
  Processes& processes;
  AwsIdentity& aws;
  http::Transport& aws_transport;
  // Registries that speak plain HTTP: "host[:port]", separated by commas.
  std::string plain_http = {};
};

class RegistryLogins {
 public:
  explicit RegistryLogins(const RegistryServices& services)
      : services_(services), google_(services.cloud), azure_(services.cloud) {}

  // Returns the logins in the order in which to try them, possibly none. Files are read at each
  // call. Errors: kUnauthorized, or one that is worth another try.
  [[nodiscard]] Async<std::vector<RegistryLogin>> find(OciRepository repository);

  // Call it when `host` has refused a login. Returns whether find() will now ask Google or Azure
  // for a token again; see TokenCache::forget().
  bool forget_token(const std::string& host);

  // How to provide credentials for `repository`, as the end of a sentence.
  [[nodiscard]] std::string advice(const OciRepository& repository) const;

 private:
  Async<std::vector<RegistryLogin>> from_config(std::string text, std::string place,
                                                OciRepository repository);
  Async<std::optional<RegistryLogin>> from_helper(std::string helper, std::string server);
  Async<std::optional<RegistryLogin>> from_cloud(std::string host);
  Async<std::optional<RegistryLogin>> from_aws(EcrApi api);
  Async<std::optional<RegistryLogin>> from_azure(std::string host);

  RegistryServices services_;
  GoogleIdentity google_;
  AzureIdentity azure_;
};

}  // namespace dynamod::adapter
