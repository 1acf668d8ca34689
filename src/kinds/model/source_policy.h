// The administrator's rules on where models may come from and who must have signed them, for the
// cluster and for each namespace. Pure.
//
// Admission rejects a lora whose new or changed source breaks these rules. A base model gets only a
// warning, because its source is not read until a workload names it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kinds/model/source.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::kinds {

// In a prefix, this stands for the model's namespace.
inline constexpr std::string_view kNamespacePlaceholder = "{namespace}";

struct SourceRules {
  // Absent: no list at this level. A list that is present and empty allows nothing.
  std::optional<std::vector<std::string>> allow = {};
  std::optional<bool> require_signature = {};
  std::string signers = {};  // PEM; every model must be signed by one of them

  friend bool operator==(const SourceRules&, const SourceRules&) = default;
};

// A namespace's `allow` and `signers` add to the cluster's, and its `require_signature` replaces
// the cluster's. The default restricts nothing.
struct SourcePolicy {
  SourceRules cluster = {};
  std::map<std::string, SourceRules, std::less<>> namespaces = {};

  friend bool operator==(const SourcePolicy&, const SourcePolicy&) = default;
};

// The rules that apply in namespace `ns`, with the placeholder replaced.
[[nodiscard]] SourceRules source_rules(const SourcePolicy& policy, std::string_view ns);

// The terms under which a model in namespace `ns` may read `source`. Error kForbidden: the message
// names the rule and the next step, and has no part of the URI.
[[nodiscard]] Result<lora::SourceTerms> source_terms(const SourcePolicy& policy,
                                                     std::string_view ns,
                                                     const ModelSource& source);

// The policy in force. Used on one thread.
class CurrentSourcePolicy {
 public:
  // Valid until the next set().
  [[nodiscard]] const SourcePolicy& get() const { return policy_; }

  // Calls the callback if `policy` differs from the current one.
  void set(SourcePolicy policy);

  // There is one callback. Its owner passes nullptr before it is destroyed.
  void on_change(std::function<void()> callback) { on_change_ = std::move(callback); }

 private:
  SourcePolicy policy_;
  std::function<void()> on_change_;
};

}  // namespace dynamod::kinds
