// Keeps the source policy as its file says. Every replica has one, since all serve the webhook.
#pragma once

#include <string>

#include "base/context.h"
#include "base/system/files.h"
#include "base/task_group.h"
#include "kinds/model/source_policy.h"

namespace dynamod::cli {

inline constexpr Duration kSourcePolicyPeriod = std::chrono::seconds(2);

class SourcePolicyFile {
 public:
  // All outlive it.
  struct Services : Context {
    const Files& files;
  };

  explicit SourcePolicyFile(Services services);

  // Reads `path`, and again in every period; "" restricts nothing. An error names the flag. Later,
  // a file that is invalid or cannot be read leaves the last valid policy in force.
  [[nodiscard]] Result<> start(std::string path);

  Task<> stop() { return tasks_.stop(); }

  [[nodiscard]] kinds::CurrentSourcePolicy& policy() { return policy_; }

 private:
  Async<> follow();
  Result<> apply();
  void warn_if_unrestricted();

  Services services_;
  std::string path_;
  // The last read. Contents are compared, because a ConfigMap's volume changes by a link.
  Result<std::string> text_;
  kinds::CurrentSourcePolicy policy_;
  TaskGroup tasks_;
};

}  // namespace dynamod::cli
