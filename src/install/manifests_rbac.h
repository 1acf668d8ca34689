// The operator's rights: the least it works with. Apart from the rest because this is what a
// security review reads.
#pragma once

#include <string>
#include <vector>

#include "base/document/json.h"
#include "install/install_names.h"

namespace dynamod::cli {

// In every namespace it serves: models, their workers and Services, events. Never a write on pods
// but on their status, and no right on Secrets.
[[nodiscard]] json::array work_rules();

// In the same places: graphs, what they become, and what the accounts of their pods may do (nobody
// can give a right away that he does not hold).
[[nodiscard]] json::array graph_rules();

// In its own namespace: the Lease of the leader.
[[nodiscard]] json::array lease_rules();
// In its own namespace: tokens of its own ServiceAccount, which it presents to agents.
[[nodiscard]] json::array token_rules();
// In its own namespace: the Secret that holds the webhook's certificate authority.
[[nodiscard]] json::array webhook_secret_rules();
// In the cluster: the webhook's configuration, and the definitions whose objects it converts, to
// write the authority's certificate there.
[[nodiscard]] json::array webhook_configuration_rules(ControllerSet controllers);

// The CustomResourceDefinitions with a conversion webhook.
[[nodiscard]] std::vector<std::string> converted_definitions();

}  // namespace dynamod::cli
