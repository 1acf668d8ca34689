// Kinds are recognised by their fields, because the items of a list need not name their kind.
#include "install/workload_layout.h"

#include <string_view>
#include <utility>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/planned_stop.h"
#include "controllers/graph/multinode/parallelism.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "kinds/worker/container_reading.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::install {

namespace {

namespace graph = controllers::graph;

const json::object& group_template_of(const json::object& workload) {
  return object_at(workload, "spec.leaderWorkerTemplate");
}

std::string_view template_field(const json::object& workload, PodRole role) {
  return role == PodRole::kLeader && has_two_templates(workload) ? "leaderTemplate"
                                                                 : "workerTemplate";
}

// One template starts all ranks only if its command depends on the pod.
bool is_one_group(const json::object& spec, const json::object& engine,
                  const engines::CommandLine& line) {
  const std::int64_t replicas = integer_in(spec, "replicas");
  if (replicas < 2 || text_in(spec, "serviceName").empty() ||
      integer_in(object_in(spec, "ordinals"), "start") != 0)
    return false;
  if (const auto* nodes = line.options.find(engines::Option::kNodeCount);
      nodes != nullptr && nodes->word.number().value_or(replicas) != replicas)
    return false;
  if (line.form == engines::CommandForm::kScript) return true;
  if (line.options.has(engines::Option::kHeadless)) return false;
  if (const auto* rank = line.options.find(engines::Option::kNodeRank)) return !rank->word.is_known;
  return graph::command_mentions(engine, "--node-rank") ||
         graph::command_mentions(engine, "--headless") ||
         (graph::command_mentions(engine, "--head") && graph::joins_ray_cluster(engine));
}

}  // namespace

const json::object& pod_template_of(const json::object& workload, PodRole role) {
  const json::object& group = group_template_of(workload);
  return group.empty() ? object_at(workload, "spec.template")
                       : object_in(group, template_field(workload, role));
}

json::object& make_pod_template(json::object& workload, PodRole role) {
  json::object& spec = make_object(workload, "spec");
  if (group_template_of(workload).empty()) return make_object(spec, "template");
  return make_object(make_object(spec, "leaderWorkerTemplate"), template_field(workload, role));
}

bool has_two_templates(const json::object& workload) {
  return !object_in(group_template_of(workload), "leaderTemplate").empty();
}

void add_leader_template(json::object& workload) {
  json::object copy = pod_template_of(workload);
  make_object(make_object(workload, "spec"), "leaderWorkerTemplate")["leaderTemplate"] =
      std::move(copy);
}

Layout layout_of(const json::object& workload, const json::object& engine) {
  const engines::CommandLine line = kinds::read_engine_line(engine);
  const bool all_serve = graph::has_server_on_each_node(engine, line);
  const bool has_remote_ranks = graph::has_remote_ranks(engine, line);
  const json::object& group = group_template_of(workload);
  if (group.empty()) {
    if (all_serve || !has_remote_ranks) return Layout::kSinglePods;
    return is_one_group(object_in(workload, "spec"), engine, line) ? Layout::kStatefulGroup
                                                                   : Layout::kPartOfGroup;
  }
  const bool is_whole_engine = line.launcher != engines::Launcher::kUnnamed && line.is_complete() &&
                               line.form == engines::CommandForm::kDirect && !has_remote_ranks;
  const bool has_no_followers = integer_in(group, "size") < 2 && !has_two_templates(workload);
  return all_serve || is_whole_engine || has_no_followers ? Layout::kServingGroups
                                                          : Layout::kLeaderGroups;
}

bool starts_leader_first(const json::object& workload) {
  return group_template_of(workload).empty()
             ? text_at(workload, "spec.podManagementPolicy") != "Parallel"
             : text_at(workload, "spec.startupPolicy") == "LeaderReady";
}

bool has_update_gap(const json::object& workload, Layout layout) {
  const json::object& spec = object_in(workload, "spec");
  const std::int64_t replicas = integer_in(spec, "replicas", 1);
  const auto limits_allow_gap = [&](std::string_view path, const char* surge,
                                    const char* unavailable) {
    const auto limit = [&](std::string_view name, const char* usual) {
      const json::value* value = value_in(object_at(spec, path), name);
      if (value == nullptr) return std::string(usual);
      return value->is_string() ? std::string(value->get_string()) : encode_json(*value);
    };
    return graph::stops_all_first(replicas, limit("maxSurge", surge),
                                  limit("maxUnavailable", unavailable));
  };
  if (spec.contains("leaderWorkerTemplate")) {
    // Managed weights get a surge, unless the user has written a strategy.
    const bool gets_surge =
        object_in(spec, "rolloutStrategy").empty() &&
        object_at(pod_template_of(workload), "metadata.labels").contains(weights::kPodLabel);
    return !gets_surge && limits_allow_gap("rolloutStrategy.rollingUpdateConfiguration", "0", "1");
  }
  if (text_in(workload, "kind") == "StatefulSet" || spec.contains("serviceName")) {
    return layout == Layout::kStatefulGroup || layout == Layout::kPartOfGroup ||
           limits_allow_gap("updateStrategy.rollingUpdate", "0", "1");
  }
  return text_at(spec, "strategy.type") == "Recreate" ||
         limits_allow_gap("strategy.rollingUpdate", "", "");
}

std::vector<std::string> differing_lora_flags(const json::object& leader,
                                              const json::object& follower) {
  const engines::CommandLine first = kinds::read_engine_line(leader);
  const engines::CommandLine second = kinds::read_engine_line(follower);
  const engines::SlotFlags slots = engines::SlotRules(first.engine).flags();
  std::vector<std::string> flags;
  for (const auto& [option, name] :
       {std::pair(engines::Option::kMaxLoraRank, std::string_view("--max-lora-rank")),
        std::pair(engines::Option::kBatchSlots, slots.batch),
        std::pair(engines::Option::kHostSlots, slots.host)}) {
    if (first.options.number(option) != second.options.number(option)) flags.emplace_back(name);
  }
  return flags;
}

}  // namespace dynamod::install
