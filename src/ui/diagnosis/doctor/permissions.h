// The permissions that `doctor` reviews, and its findings about them. Pure.
#pragma once

#include <string>
#include <vector>

#include "ui/diagnosis/installation.h"

namespace dynamod::diagnosis {

struct Permission {
  std::string ns = {};  // "" for all
  std::string group = {};
  std::string resource = {};  // may end in "/subresource"
  std::string name = {};
  std::string verb = {};
  std::string needed_by = {};  // For a user's permission, it names the commands that need it.

  // "patch pods/status"
  [[nodiscard]] std::string text() const;
};

struct Review {
  Permission permission = {};
  Result<bool> is_allowed = true;
};

// Each permission of the roles that `dynamod manifests` prints.
[[nodiscard]] std::vector<Permission> operator_permissions(const cli::ManifestOptions& options);
// What the plugin's commands use in `ns`.
[[nodiscard]] std::vector<Permission> user_permissions(const std::string& ns);

// A SubjectAccessReview for the operator's account, or a SelfSubjectAccessReview if that is null.
[[nodiscard]] json::object access_review(const Permission& permission,
                                         const Installation* account_of);

[[nodiscard]] Finding check_operator_permissions(const std::vector<Review>& reviews,
                                                 const Installation& installation,
                                                 const ui::ShellCommands& commands);
[[nodiscard]] Finding check_user_permissions(const std::vector<Review>& reviews,
                                             const std::string& user,
                                             const ui::ShellCommands& commands);

}  // namespace dynamod::diagnosis
