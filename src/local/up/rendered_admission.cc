// The steps of a create request up to validation: decode, default, validate.
#include "local/up/rendered_admission.h"

#include <string>
#include <utility>
#include <vector>

#include "controllers/graph/admission/admission_plan.h"
#include "controllers/graph/apply/extensions.h"
#include "install/install_names.h"
#include "install/version.h"
#include "kube/builtin/canonical.h"
#include "local/apiserver/builtin/defaults.h"
#include "local/apiserver/builtin/validation.h"

namespace dynamod::cli {

namespace {

using controllers::graph::ObjectCheck;

// Empty if the object is valid.
std::string problems_of_object(controllers::graph::Wanted wanted) {
  const std::string version = wanted.type.api_version();
  const std::string_view kind = wanted.type.kind;
  const auto decoded = kube::canonicalize(wanted.object, version, kind);
  if (!decoded) return decoded.error().message;
  apiserver::apply_builtin_defaults(wanted.object, version, kind);
  const auto problems = apiserver::validate_builtin(
      wanted.object, nullptr, {.name = apiserver::name_rule_of(version, kind)});
  return problems.empty() ? "" : kube::problems_text(problems);
}

ObjectCheck check_object(const controllers::graph::PlannedObject& planned,
                         const ServesKind& serves) {
  if (const kube::ResourceType& type = planned.object.type;
      controllers::graph::is_extension(type)) {
    if (serves && serves(type)) return {.state = ObjectCheck::State::kValid};
    return {.state = ObjectCheck::State::kNotServed,
            .message = controllers::graph::missing_extension_text(type) +
                       " on a Kubernetes cluster, and apply this there"};
  }
  std::string problems = problems_of_object(planned.object);
  if (problems.empty()) return {.state = ObjectCheck::State::kValid};
  const bool was_invalid = planned.before && !problems_of_object(*planned.before).empty();
  return {.state = was_invalid ? ObjectCheck::State::kStillInvalid : ObjectCheck::State::kInvalid,
          .message = std::move(problems)};
}

}  // namespace

kube::AdmissionResponse admit_rendered(const kube::AdmissionRequest& request,
                                       kube::AdmissionResponse first, const ServesKind& serves) {
  if (!first.allowed) return first;
  const std::string account = std::string(kDefaultNamespace).append("/").append(kOperatorName);
  const auto plan = controllers::graph::plan_admission(
      request, {.agent_image = default_image(), .agent_auth = {.operator_account = account}});
  std::vector<ObjectCheck> checks;
  for (const auto& planned : plan.objects) checks.push_back(check_object(planned, serves));
  kube::AdmissionResponse response = controllers::graph::conclude_admission(plan, checks);
  response.warnings.insert(response.warnings.begin(), first.warnings.begin(), first.warnings.end());
  return response;
}

}  // namespace dynamod::cli
