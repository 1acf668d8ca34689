// How the operator is installed and whether it runs, as far as the cluster shows it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "install/manifests.h"
#include "kube/lease.h"
#include "ui/diagnosis/documents.h"
#include "ui/diagnosis/report.h"
#include "ui/shell_command.h"

namespace dynamod::diagnosis {

class ClusterReader;

enum class InstallForm : std::uint8_t {
  kNotFound,
  kOneMachine,
  kHelm,
  kManifests,
  kLeaseOnly,  // the operator runs outside the cluster, or its Deployment cannot be read
};

struct Installation {
  InstallForm form = InstallForm::kNotFound;
  // `dynamod manifests` prints this installation with these options.
  cli::ManifestOptions options = {};
  std::string served_ns = {};  // "" for all
  std::string account{cli::kOperatorName};
  std::string release = {};  // Helm's
  std::string version = {};  // "" if neither the image's tag nor a label states it
  std::int64_t available_replicas = 0;
  bool elects_leader = false;
  std::optional<kube::LeaseSpec> lease = {};
  std::optional<Error> unread = {};  // why none may have been found
};

// If there are several operators, describes the one that serves `ns`, and prefers one that runs.
[[nodiscard]] Installation describe_installation(const Listing& deployments, const Listing& leases,
                                                 const std::string& ns);
[[nodiscard]] Task<Installation> find_installation(ClusterReader& reader, std::string ns);

// Whether an operator runs, leads and serves `ns` ("" for any).
[[nodiscard]] Finding check_operator(const Installation& installation, const std::string& ns,
                                     WallTime now, const ui::ShellCommands& commands);

// Returns an item for a view if the operator is known not to run. One outside the cluster may leave
// no trace, so finding none is no proof.
[[nodiscard]] std::optional<view::Attention> missing_operator(const Installation& installation,
                                                              const std::string& ns, WallTime now,
                                                              const ui::ShellCommands& commands);

// Restores missing or outdated objects. Of the namespace's part, it restores only the permissions,
// so that it cannot replace the operator's settings.
[[nodiscard]] Remedy reinstall(const Installation& installation, cli::InstallPart part,
                               std::string advice, const ui::ShellCommands& commands);

[[nodiscard]] std::string operator_log_command(const Installation& installation,
                                               const ui::ShellCommands& commands);

}  // namespace dynamod::diagnosis
