// Field by field, what Dynamo's operator makes of a graph beside what we make of it: the list of
// differences is complete, and each of them is there. testdata/dynamo holds Dynamo's objects.
#include <algorithm>
#include <map>

#include <gtest/gtest.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/system/files.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/render/render_fixture.h"
#include "testing/short_yaml.h"

namespace dynamod::controllers::graph {
namespace {

// Calls `visit` for the main containers of a Deployment's or component's pods.
template <class Visit>
void visit_main(json::object& object, const Visit& visit) {
  if (find_in(object, "spec.template") == nullptr) return;
  json::object& pod_template = make_object(make_object(object, "spec"), "template");
  visit(make_array(make_object(pod_template, "spec"), "containers").at(0).as_object());
}

void erase_named(json::array& list, std::string_view name) {
  const auto found = std::ranges::find_if(
      list, [&](const json::value& entry) { return text_in(fields_of(entry), "name") == name; });
  if (found != list.end()) list.erase(found);
}

// --- the differences: each makes an object of Dynamo's one of ours ---

json::value without(const json::value& value, const std::string& suffix) {
  if (const json::string* text = value.if_string()) {
    std::string shorter(*text);
    if (shorter.ends_with(suffix)) shorter.resize(shorter.size() - suffix.size());
    return json::string(shorter);
  }
  if (const json::array* list = value.if_array()) {
    json::array result;
    for (const json::value& element : *list) result.push_back(without(element, suffix));
    return result;
  }
  const json::object* object = value.if_object();
  if (object == nullptr) return value;
  json::object result;
  for (const auto& [key, member] : *object)
    if (key != kWorkerHashLabel) result[key] = without(member, suffix);
  return result;
}

void keep_names_in_place(json::object& object) {
  const std::string hash(object_at(object, "metadata.labels").contains(kWorkerHashLabel)
                             ? object_at(object, "metadata.labels").at(kWorkerHashLabel).as_string()
                             : "");
  if (hash.empty()) return;
  object = without(object, "-" + hash).as_object();
  visit_main(object, [](json::object& main) {
    erase_named(make_array(main, "env"), "DYN_NAMESPACE_WORKER_SUFFIX");
  });
}

void forgive_slow_workers(json::object& object) {
  visit_main(object, [](json::object& main) {
    make_object(main, "livenessProbe")["failureThreshold"] = 3;
  });
}

void keep_last_words(json::object& object) {
  visit_main(object, [](json::object& main) {
    main["terminationMessagePolicy"] = "FallbackToLogsOnError";
  });
}

void forget_origin_version(json::object& object) {
  if (text_in(object, "kind") != "DynamoComponentDeployment") return;
  json::object& pod_template = make_object(make_object(object, "spec"), "podTemplate");
  make_object(make_object(pod_template, "metadata"), "annotations").erase(kOriginVersion);
}

// Of the frontend beside workers with a modelRef.
void enable_adapters(json::object& object) {
  const json::value enabled = json::object{{"name", "DYN_LORA_ENABLED"}, {"value", "true"}};
  if (text_at(object, "metadata.name") != "lora-frontend") return;
  visit_main(object, [&](json::object& main) { make_array(main, "env").push_back(enabled); });
  if (text_in(object, "kind") != "DynamoComponentDeployment") return;
  json::value& pod_template = make_object(object, "spec")["podTemplate"];
  make_array(make_main_container(pod_template), "env").push_back(enabled);
}

void disable_allocation(json::object& object) {
  visit_main(object, [](json::object& main) {
    json::array& env = make_array(main, "env");
    if (named(env, "DYN_LORA_ENABLED") != nullptr &&
        literal_env(env, "DYN_COMPONENT") == "frontend")
      env.push_back(json::object{{"name", "DYN_LORA_ALLOCATION_ENABLED"}, {"value", "false"}});
  });
}

void drop_namespace_prefix(json::object& object) {
  visit_main(object, [](json::object& main) {
    erase_named(make_array(main, "env"), "DYN_NAMESPACE_PREFIX");
  });
}

void wait_for_answers(json::object& object) {
  visit_main(object, [&object](json::object& main) {
    json::array& env = make_array(main, "env");
    const std::string type = literal_env(env, "DYN_COMPONENT").value_or("");
    if (kinds::is_worker_type(type))
      env.push_back({{"name", "DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS"}, {"value", "45"}});
    if (type != kinds::kFrontend) return;
    make_object(main, "livenessProbe")["terminationGracePeriodSeconds"] = 60;
    json::object& pod = make_object(make_object(make_object(object, "spec"), "template"), "spec");
    pod["terminationGracePeriodSeconds"] = 1800;
  });
}

void drop_service_links(json::object& object) {
  visit_main(object, [&object](const json::object& main) {
    if (!encode_json(main).contains("dynamo.vllm")) return;
    json::object& pod = make_object(make_object(make_object(object, "spec"), "template"), "spec");
    pod["enableServiceLinks"] = false;
  });
}

struct Difference {
  std::string_view what;
  void (*make_ours)(json::object&);
};

constexpr Difference kDifferences[] = {
    {"Workers keep their names when they change: no hash in them", keep_names_in_place},
    {"A worker that is slow once under load is not killed", forgive_slow_workers},
    {"Status can say why a container ended: its last log lines are kept", keep_last_words},
    {"The version that made a graph decides nothing on one node", forget_origin_version},
    {"A frontend beside workers that take adapters knows of them", enable_adapters},
    {"Such a frontend routes an adapter to the workers that hold it", disable_allocation},
    {"A frontend does not use the workers of a graph with a longer name", drop_namespace_prefix},
    {"A pod that stops has time for its running answers", wait_for_answers},
    {"A Service named vllm does not set VLLM_PORT", drop_service_links},
};

// --- comparing ---

// The same rights, however they are grouped.
json::array rights_of(const json::array& rules) {
  std::vector<std::string> rights;
  for (const json::value& rule : rules)
    for (const std::string& group : texts_in(fields_of(rule), "apiGroups"))
      for (const std::string& resource : texts_in(fields_of(rule), "resources"))
        for (const std::string& verb : texts_in(fields_of(rule), "verbs"))
          rights.push_back(verb + " " + resource + "." + group);
  std::ranges::sort(rights);
  return json::array(rights.begin(), rights.end());
}

// Keys and variables sorted: ours keep the order in which they were written, so that $(VAR) works.
// Nothing empty, and none of the annotations that an operator keeps for itself.
json::value comparable(const json::value& value) {
  if (const json::array* list = value.if_array()) {
    json::array result;
    for (const json::value& element : *list) result.push_back(comparable(element));
    return result;
  }
  const json::object* object = value.if_object();
  if (object == nullptr) return value;
  std::map<std::string, json::value> members;
  for (const auto& [key, member] : *object) {
    if (key.starts_with("dynamod.dev/")) continue;
    json::value made = key == "rules" ? rights_of(member.as_array()) : comparable(member);
    if (key == "env")
      std::ranges::sort(made.as_array(), {}, [](const json::value& variable) {
        return std::string(text_in(fields_of(variable), "name"));
      });
    if (made.is_object() && made.get_object().empty()) continue;
    members.emplace(key, std::move(made));
  }
  return json::object(members.begin(), members.end());
}

std::string text_of(std::vector<json::object> objects) {
  std::ranges::sort(objects, {}, [](const json::object& object) {
    return std::string(text_in(object, "kind")).append(text_at(object, "metadata.name"));
  });
  std::string text;
  for (const json::object& object : objects)
    text += "---\n" + testing::short_yaml(comparable(object));
  return text;
}

std::string our_objects(const std::string& graph) {
  std::vector<json::object> objects;
  for (Wanted& wanted : all_objects(graph_of(graph + ".yaml")))
    objects.push_back(std::move(wanted.object));
  return text_of(std::move(objects));
}

// With all differences but `forgotten`.
std::string their_objects(const std::string& graph, const Difference* forgotten = nullptr) {
  const auto text = make_real_files()->read("testdata/dynamo/" + graph + ".yaml");
  std::vector<json::object> objects;
  for (json::value& value : *decode_yaml_stream(text.value())) {
    json::object& object = value.as_object();
    // The model controller keeps this Service, for all graphs of a base model together.
    if (text_at(object, "metadata.name").starts_with("dynamo-model-")) continue;
    for (const Difference& difference : kDifferences)
      if (&difference != forgotten) difference.make_ours(object);
    objects.push_back(std::move(object));
  }
  return text_of(std::move(objects));
}

constexpr const char* kGraphs[] = {"lora", "disagg", "mocker"};

TEST(DynamosObjects, AreOursButForTheListedDifferences) {
  for (const std::string graph : kGraphs) EXPECT_EQ(our_objects(graph), their_objects(graph));
}

TEST(DynamosObjects, DifferInEachWayThatIsListed) {
  for (const Difference& difference : kDifferences) {
    EXPECT_TRUE(std::ranges::any_of(kGraphs, [&](const std::string graph) {
      return our_objects(graph) != their_objects(graph, &difference);
    })) << difference.what;
  }
}

}  // namespace
}  // namespace dynamod::controllers::graph
