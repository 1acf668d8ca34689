// The reference's list of refused fields is written by hand. Every field of a graph's schema goes
// through admission, which must refuse exactly the listed ones.
#include <sstream>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "kinds/crd.h"
#include "kinds/graph/graph_admission.h"

namespace dynamod::kinds {

namespace {

// A valid name of a component, and of a role.
constexpr std::string_view kName = "leader";

// Has only the required fields, and is enabled if it can be.
json::value smallest_value(const json::object& schema) {
  if (const json::array& choices = array_in(schema, "enum"); !choices.empty())
    return choices.front();
  const std::string_view type = text_in(schema, "type");
  if (type == "string") return json::string(kName);
  if (type == "boolean") return true;
  if (type == "integer" || type == "number") return integer_in(schema, "default", 1);
  if (type == "array") return json::array(1, smallest_value(object_in(schema, "items")));
  const json::object& fields = object_in(schema, "properties");
  json::object object;
  for (const std::string& name : texts_in(schema, "required"))
    object[name] = smallest_value(object_in(fields, name));
  if (fields.contains("enabled")) object["enabled"] = true;
  return object;
}

struct Sample {
  std::string path;
  json::value value;
};

// For each innermost field of `schema`, a value of the whole schema that sets it.
std::vector<Sample> samples_of(const json::object& schema, const std::string& path) {
  std::vector<Sample> samples;
  if (const json::object& items = object_in(schema, "items"); !items.empty())
    for (const auto& [at, value] : samples_of(items, path + "[]"))
      samples.push_back({at, json::array(1, value)});
  if (const json::object& values = object_in(schema, "additionalProperties"); !values.empty())
    for (const auto& [at, value] : samples_of(values, path + ".*"))
      samples.push_back({at, json::object{{kName, value}}});
  for (const auto& [name, field] : object_in(schema, "properties")) {
    for (const auto& [at, value] : samples_of(field.as_object(), path + "." + std::string(name))) {
      json::object object = smallest_value(schema).as_object();
      object[name] = value;
      if (name == "roles") object["multinode"] = json::object{{"nodeCount", 2}};
      samples.push_back({at, std::move(object)});
    }
  }
  if (samples.empty()) samples.push_back({path, smallest_value(schema)});
  return samples;
}

std::string refused_lines() {
  std::istringstream lines(graph_deployment_reference() + graph_deployment_v1alpha1_reference());
  std::string refused;
  for (std::string line; std::getline(lines, line);)
    if (line.starts_with("[Refused]")) refused += line;
  return refused;
}

// Whether `lines` name the field, or one that contains it.
bool is_listed(std::string_view lines, std::string_view path) {
  for (const std::string_view component : {"spec.components[].", "spec.services.*."})
    if (path.starts_with(component)) path.remove_prefix(component.size());
  if (lines.contains(fmt::format("`{}`", path))) return true;
  const std::size_t parent = path.find_last_of(".[");
  return parent != std::string_view::npos && is_listed(lines, path.substr(0, parent));
}

std::string admission_message(const std::string& version, const json::value& spec) {
  kube::AdmissionRequest request;
  request.object = json::object{{"apiVersion", "nvidia.com/" + version},
                                {"kind", "DynamoGraphDeployment"},
                                {"metadata", json::object{{"name", "g"}}},
                                {"spec", spec}};
  const kube::AdmissionResponse response = admit_graph_deployment(request);
  return std::string(text_in(response.status, "message"));
}

TEST(GraphReference, ListsExactlyTheFieldsThatAdmissionRefuses) {
  const std::string listed = refused_lines();
  const auto crds = graph_crds(GraphConversion::kInProcess);
  const json::array& versions = array_at(crds.front().as_object(), "spec.versions");
  ASSERT_EQ(versions.size(), 2U);
  for (const json::value& version : versions) {
    const std::string name = string_at(version, "name");
    const auto samples = samples_of(
        object_at(version.as_object(), "schema.openAPIV3Schema.properties.spec"), "spec");
    EXPECT_GT(samples.size(), 50U) << name;
    for (const auto& [path, spec] : samples) {
      // A sample has other problems too. Only an unsupported field gets this advice.
      const std::string message = admission_message(name, spec);
      EXPECT_EQ(message.contains("with Dynamo's own operator"), is_listed(listed, path))
          << name << " " << path << ": " << message;
    }
  }
}

}  // namespace

}  // namespace dynamod::kinds
