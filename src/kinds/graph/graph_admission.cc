// From an admission request to the verdict, in the words of the version that was written.
#include "kinds/graph/graph_admission.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kinds/conversion/conversion.h"
#include "kinds/graph/graph_leftovers.h"
#include "kinds/settings/ignored_settings.h"
#include "kube/decode.h"

namespace dynamod::kinds {

namespace {

using kube::Verdict;

// ServiceAccounts that scale: the operator, for the scaling adapters, and Dynamo's planner.
constexpr std::string_view kScalers[] = {"dynamo-operator", "planner-serviceaccount"};

GraphWriter writer_of(const kube::UserInfo& user) {
  constexpr std::string_view kAccount = "system:serviceaccount:";
  if (!user.username.starts_with(kAccount)) return GraphWriter::kUser;
  const std::string_view name =
      std::string_view(user.username).substr(user.username.rfind(':') + 1);
  return std::ranges::find(kScalers, name) == std::end(kScalers) ? GraphWriter::kUser
                                                                 : GraphWriter::kScaler;
}

bool is_alpha(const json::value& object) {
  return string_at(object, "apiVersion").ends_with("/v1alpha1");
}

// As v1beta1; what is stored already is read as far as it can be.
template <class T>
T read(const json::value& object, std::vector<kube::Problem>& problems) {
  T read = kube::from_json<T>(object, problems);
  std::erase_if(problems,
                [](const kube::Problem& problem) { return !problem.path.starts_with("spec"); });
  return read;
}

void check_all_leftovers(const json::value& alpha, Verdict& verdict) {
  const json::value* spec = find_json(alpha, "spec");
  if (!spec || !spec->is_object()) return;
  const json::value* services = spec->get_object().if_contains("services");
  if (!services) return check_leftovers(spec->get_object(), "spec", verdict);
  if (!services->is_object()) return;
  for (const auto& [name, service] : services->get_object())
    if (service.is_object())
      check_leftovers(service.get_object(),
                      fmt::format("spec.services[{}]", std::string_view(name)), verdict);
}

// Paths, and warnings that begin with one, in the fields of v1alpha1.
void speak_alpha(const json::value& beta, Verdict& verdict) {
  const json::value* spec = find_json(beta, "spec");
  if (!spec || !spec->is_object()) return;
  for (auto& problem : verdict.problems)
    problem.path = alpha_path(spec->get_object(), problem.path);
  for (auto& warning : verdict.warnings) {
    const std::size_t end = warning.find(": ");
    if (warning.starts_with("spec.") && end != std::string::npos)
      warning.replace(0, end, alpha_path(spec->get_object(), warning.substr(0, end)));
  }
}

Result<json::value> as_beta(const json::value& object) {
  if (!is_alpha(object)) return object;
  json::object converted = object.as_object();
  CHECK_OK(convert_graph_object(converted, "nvidia.com/v1beta1"));
  return converted;
}

// `check(object, old)` gets both as v1beta1; `old` is null for a create.
template <class Check>
kube::AdmissionResponse admit(const kube::AdmissionRequest& request, const kube::ResourceType& type,
                              const Check& check) {
  const bool writes = request.operation == kube::Operation::kCreate ||
                      request.operation == kube::Operation::kUpdate;
  if (!writes || !request.sub_resource.empty() || !request.object.is_object()) return {};
  const auto object = as_beta(request.object);
  const auto old_object = as_beta(request.old_object);
  if (!object || !old_object) {
    const std::string& message = object ? old_object.error().message : object.error().message;
    return kube::admission_response(
        type, request.name, {.problems = {kube::invalid("spec", "", message)}, .warnings = {}});
  }
  Verdict verdict = check(*object, *old_object);
  if (is_alpha(request.object)) {
    speak_alpha(*object, verdict);
    check_all_leftovers(request.object, verdict);
  }
  return kube::admission_response(type, request.name, verdict);
}

// Problems of types first: what cannot be read was taken for absent, so rules say less of it.
template <class T, class Create, class Update>
Verdict check_object(const json::value& object, const json::value& old_object,
                     const Create& check_create, const Update& check_update) {
  std::vector<kube::Problem> problems;
  const T now = read<T>(object, problems);
  if (!problems.empty() && !now.metadata.deleting())
    return {.problems = std::move(problems), .warnings = {}};
  std::vector<kube::Problem> ignored;
  const T before = old_object.is_null() ? T() : read<T>(old_object, ignored);
  Verdict verdict = old_object.is_null() ? check_create(now) : check_update(before, now);
  std::ranges::move(added_unknown_settings(before, now), std::back_inserter(verdict.problems));
  return verdict;
}

}  // namespace

kube::AdmissionResponse admit_graph_deployment(const kube::AdmissionRequest& request) {
  return admit_graph_deployment_of(writer_of(request.user_info), request);
}

kube::AdmissionResponse admit_graph_deployment_of(GraphWriter writer,
                                                  const kube::AdmissionRequest& request) {
  const auto update = [&](const DynamoGraphDeployment& before, const DynamoGraphDeployment& now) {
    return validate_graph_update(before, now, writer);
  };
  const auto check = [&](const json::value& object, const json::value& old_object) {
    return check_object<DynamoGraphDeployment>(object, old_object, validate_graph, update);
  };
  return admit(request, DynamoGraphDeployment::kType, check);
}

kube::AdmissionResponse admit_component_deployment(const kube::AdmissionRequest& request) {
  const auto check = [](const json::value& object, const json::value& old_object) {
    return check_object<DynamoComponentDeployment>(
        object, old_object, validate_component_deployment, validate_component_deployment_update);
  };
  return admit(request, DynamoComponentDeployment::kType, check);
}

}  // namespace dynamod::kinds
