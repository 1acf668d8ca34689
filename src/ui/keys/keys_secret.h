// The Secret that holds a gateway's keys file: which one it is, and how it is read and written.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kube/client/kube_client.h"
#include "ui/keys/keys_store.h"
#include "ui/shell_command.h"

namespace dynamod::keys {

// Lists the Secrets that the gateways of one namespace use. A gateway is named "graph NAME" or
// "Deployment NAME".
struct GatewaySecrets {
  std::map<std::string, std::vector<std::string>> gateways_by_secret = {};
  std::vector<std::string> graphs_without_keys = {};  // that have a gateway
  bool has_chart_without_keys = false;
};

[[nodiscard]] GatewaySecrets gateway_secrets(const json::array& graphs,
                                             const json::array& deployments);
// `client` outlives the call.
[[nodiscard]] Async<GatewaySecrets> find_gateway_secrets(client::KubeClient* client,
                                                         std::string ns);

// If there are none or several, error kInvalid says what to do.
[[nodiscard]] Result<std::string> only_secret(const GatewaySecrets& found, const std::string& ns,
                                              const ui::ShellCommands& commands);
// Lines that say how to make the gateways use `secret`.
[[nodiscard]] std::string how_to_require_keys(const GatewaySecrets& found,
                                              const std::string& secret,
                                              const ui::ShellCommands& commands);

struct SecretChange {
  json::object patch = {};  // a merge patch
  std::vector<std::string> warnings = {};
};

// Sets the entry `keys` of `secret`, which is empty if it does not exist. Errors: kInvalid if it is
// immutable, and kTooLarge.
[[nodiscard]] Result<SecretChange> plan_secret_change(const json::object& secret,
                                                      std::string_view text);

// `client` outlives the store.
[[nodiscard]] std::unique_ptr<KeysStore> make_secret_store(client::KubeClient& client,
                                                           kube::ObjectKey key);

}  // namespace dynamod::keys
