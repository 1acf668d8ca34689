// The fixture of the simulations of placement: a cluster whose workers can have scripted agents.
#pragma once

#include <algorithm>
#include <chrono>
#include <list>
#include <set>
#include <string>

#include <fmt/format.h>

#include "sim/scripted_agent.h"
#include "sim/sim_test.h"

namespace dynamod::sim {

using Holders = std::set<std::string>;

// Declared before the cluster, whose coroutines use them until it is destroyed.
struct PlacementAgents {
  AgentScript script;
  std::list<ScriptedAgent> agents;
  std::set<std::string> written;  // see watch_writes()
};

class PlacementSim : protected PlacementAgents, public SimTest {
 protected:
  static std::string name_of(std::size_t number) { return fmt::format("m-{}", number); }

  void declare_many(std::size_t count, const char* policy, int replicas) {
    for (std::size_t i = 0; i < count; ++i) {
      const json::object spec{
          {"modelName", name_of(i)},
          {"baseModelName", kBase},
          {"modelType", "lora"},
          {"source", json::object{{"uri", "s3://adapters/" + name_of(i)}}},
          {"placement", json::object{{"policy", policy}, {"replicas", replicas}}}};
      cluster.api.put(
          json::object{{"apiVersion", "nvidia.com/v1alpha1"},
                       {"kind", "DynamoModel"},
                       {"metadata", json::object{{"namespace", kNamespace}, {"name", name_of(i)}}},
                       {"spec", spec}});
      cluster.invariants.note_spec(name_of(i));
    }
  }

  void place(const std::string& name, const char* policy, int replicas) {
    const json::object placement{{"policy", policy}, {"replicas", replicas}};
    cluster.api.patch("dynamomodels", kNamespace, name,
                      json::object{{"spec", json::object{{"placement", placement}}}});
    cluster.invariants.note_spec(name);
  }

  // Starts an operator, and waits until the base model has its Service and slices.
  void start() {
    cluster.api.put(
        json::object{{"apiVersion", "nvidia.com/v1alpha1"},
                     {"kind", "DynamoModel"},
                     {"metadata", json::object{{"namespace", kNamespace}, {"name", "base"}}},
                     {"spec", json::object{{"modelName", kBase}, {"baseModelName", kBase}}}});
    cluster.start_operator();
    cluster.run_for(std::chrono::seconds(2));
  }

  void add_agents(std::size_t count, Duration load_time = {}) {
    PodOptions options = loading_for(load_time);
    options.worker.is_agent = true;
    options.command = {"dynamod", "agent"};
    for (std::size_t i = 0; i < count; ++i) {
      const PlayedPod& pod = cluster.nodes.add_pod(fmt::format("a-{}", agents.size()), options);
      cluster.net.listen(pod.address(), agents.emplace_back(cluster.loop, script, *pod.worker));
    }
  }

  // Among the pods that are not terminating.
  [[nodiscard]] Holders holders(const std::string& name) {
    Holders found;
    for (const PlayedPod* pod : cluster.nodes.living()) {
      if (pod->adapters().contains(name)) found.insert(pod->name);
    }
    return found;
  }

  [[nodiscard]] std::string ready(const std::string& name) {
    return cluster.condition(name, "Ready");
  }

  [[nodiscard]] std::size_t count_ready(std::size_t models, std::string_view condition) {
    std::size_t count = 0;
    for (std::size_t i = 0; i < models; ++i) count += ready(name_of(i)) == condition ? 1 : 0;
    return count;
  }

  // Runs for `time`, and returns false as soon as a model has fewer copies.
  [[nodiscard]] bool keeps_copies(std::size_t models, std::size_t copies, Duration time) {
    const auto has_gap = [&] {
      for (std::size_t i = 0; i < models; ++i) {
        if (holders(name_of(i)).size() < copies) return true;
      }
      return false;
    };
    return !cluster.run_until(has_gap, time);
  }

  // A null value removes the annotation.
  void annotate(const std::string& pod, std::string_view key, const json::value& value) {
    const json::object metadata{{"annotations", json::object{{key, value}}}};
    cluster.api.patch("pods", kNamespace, pod, json::object{{"metadata", metadata}});
  }

  [[nodiscard]] std::size_t resolves() const {
    std::size_t count = 0;
    for (const ScriptedAgent& agent : agents) count += agent.resolves;
    return count;
  }

  // Collects the models that are written from now on.
  void watch_writes() {
    cluster.api.on_write = [this, check = cluster.api.on_write](const auto& write) {
      check(write);
      if (write.verb_and_resource.contains(" dynamomodels"))
        written.insert(string_at(write.object, "metadata.name"));
    };
  }
};

}  // namespace dynamod::sim
