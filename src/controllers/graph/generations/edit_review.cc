#include "controllers/graph/generations/edit_review.h"

#include <algorithm>

#include <fmt/format.h>

#include "controllers/graph/gateway/dynamo_gateway.h"
#include "controllers/graph/generations/compatibility.h"
#include "controllers/graph/generations/pacing.h"
#include "controllers/graph/generations/suffix.h"
#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/injection/data_mounts.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/render_graph.h"
#include "controllers/graph/weights/weights_rollout.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {
namespace {

SuffixHistory history_of(const kinds::DynamoGraphDeployment& stored) {
  const std::string start = dynamo_namespace(stored.metadata.ns, stored.metadata.name, {}) + "-";
  SuffixHistory history{.is_new = stored.status.components.empty()};
  history.has_pods = !history.is_new;
  for (const auto& [name, status] : stored.status.components) {
    if (status.runtime_namespace.starts_with(start))
      history.suffix = status.runtime_namespace.substr(start.size());
  }
  return history;
}

// A frontend pairs two roles only under one name, and in one Dynamo namespace.
bool has_partner(const kinds::Component& worker, std::span<const kinds::Component> components) {
  const auto address_of = [](const kinds::Component& one) {
    const auto name = engines::read_flag(kinds::main_container(one.pod_template),
                                         {"--served-model-name", "--model", "--model-path"});
    return std::pair(name.value_or(engines::Word()).text, one.global_dynamo_namespace);
  };
  return kinds::is_worker_type(worker.type) &&
         std::ranges::any_of(components, [&](const kinds::Component& other) {
           return kinds::is_worker_type(other.type) &&
                  has_prefill_role(other) != has_prefill_role(worker) &&
                  address_of(other) == address_of(worker);
         });
}

// Returns nothing unless the worker differs from every worker of the other role.
std::optional<Incompatibility> difference_to_partners(
    const kinds::Component& worker, std::span<const kinds::Component> components) {
  std::optional<Incompatibility> difference;
  for (const kinds::Component& other : components) {
    if (!kinds::is_worker_type(other.type) || has_prefill_role(other) == has_prefill_role(worker))
      continue;
    difference = find_incompatibility(other, worker, true);
    if (!difference || difference->effect == Incompatibility::Effect::kIgnoresNewWorkers)
      return std::nullopt;
  }
  return difference;
}

class EditReview {
 public:
  EditReview(const kinds::DynamoGraphDeployment& stored, const kinds::DynamoGraphDeployment& graph)
      : graph_(graph),
        before_(inherited_components(stored)),
        after_(inherited_components(graph)),
        history_(history_of(stored)),
        has_prefill_(std::ranges::any_of(after_, has_prefill_role)) {
    for (std::size_t i = 0; i < after_.size(); ++i) {
      const auto old = std::ranges::find(before_, after_[i].name, &kinds::Component::name);
      if (old == before_.end() || old->replicas == 0) continue;
      review_component(*old, i);
      if (kinds::is_worker_type(after_[i].type) && (has_prefill_ || is_dynamo_worker(after_[i])) &&
          generation_source(stored, *old) != generation_source(graph, after_[i]))
        edits_.push_back({i, incompatibility_of_edit(*old, after_[i], after_)});
    }
  }

  [[nodiscard]] std::vector<EditFinding> findings() && {
    using enum SuffixRule::Kind;
    if (edits_.empty()) return std::move(findings_);
    const SuffixRule rule = suffix_rule(graph_, after_, history_);
    const auto conflict =
        std::ranges::find_if(edits_, [](const Edit& edit) { return edit.conflict.has_value(); });
    const bool must_part = rule.kind == kIncompatibleEdit && conflict != edits_.end();
    if (must_part) warn_of_first_generation(*conflict);
    const bool is_parted = must_part || rule.kind == kEveryEdit ||
                           (rule.kind == kUnusable && engines::is_minted_suffix(history_.suffix));
    for (const Edit& edit : edits_) {
      if (is_parted) {
        review_partners(edit);
      } else {
        review_shared_namespace(edit, rule);
      }
    }
    for (std::size_t i = 0; i < after_.size(); ++i) {
      const bool is_replaced = is_parted || std::ranges::count(edits_, i, &Edit::component) > 0;
      if (!is_replaced || !kinds::is_worker_type(after_[i].type) || after_[i].replicas == 0)
        continue;
      warn_of_outage(i);
      const bool gets_suffix = must_part || rule.kind == kEveryEdit;
      if (!gets_suffix || !needs_adapter_gate(graph_, after_[i])) warn_of_early_requests(i);
      if (is_parted) warn_of_missing_room(i);
    }
    return std::move(findings_);
  }

 private:
  struct Edit {
    std::size_t component;
    std::optional<Incompatibility> conflict;
  };

  [[nodiscard]] bool is_dynamo_worker(kinds::Component worker) const {
    (void)complete_worker(worker, graph_.spec.backend_framework);
    return runs_dynamo(kinds::main_container(worker.pod_template));
  }

  void review_component(const kinds::Component& old, std::size_t index) {
    const kinds::Component& now = after_[index];
    if (!history_.suffix.empty() && is_stock_frontend(old) && !is_stock_frontend(now)) {
      findings_.push_back(
          {index, fmt::format("its workers are in the Dynamo namespace {}-{}: let it use "
                              "DYN_NAMESPACE_PREFIX as it is, or it may find none",
                              dynamo_namespace(graph_.metadata.ns, graph_.metadata.name, {}),
                              history_.suffix)});
    }
    if (has_prefill_role(now) && has_partner(old, before_) && !has_partner(now, after_)) {
      findings_.push_back({index,
                           "no decode worker would share its served name and its Dynamo namespace, "
                           "so every request would fail: change both roles in one edit"});
    }
    if (agent_role(old) == AgentRole::kNone && is_beside_dynamo(agent_role(now)) &&
        takes_adapters(now) && is_dynamo_worker(now))
      findings_.push_back({index, unshared_files_text(now.pod_template)});
  }

  void warn_of_first_generation(const Edit& edit) {
    findings_.push_back(
        {edit.component,
         fmt::format(
             "{}. The new workers therefore get a Dynamo namespace of their own. This "
             "restarts all workers{}. A frontend outside the graph would lose its workers: "
             R"(to keep the namespace, give the graph the annotation {}: "false" before this edit)",
             edit.conflict->text(),
             history_.suffix.empty() ? ", the frontends and any gateway" : "",
             kWorkerGenerations)});
  }

  // Generations do not help if the roles of one generation differ.
  void review_partners(const Edit& edit) {
    const kinds::Component& worker = after_[edit.component];
    const std::optional<Incompatibility> difference = difference_to_partners(worker, after_);
    if (!difference || !edit.conflict || difference->setting != edit.conflict->setting) return;
    findings_.push_back(
        {edit.component,
         fmt::format("its {} would differ from that of the workers that it is paired "
                     "with: change both roles in one edit",
                     difference->setting),
         difference->effect == Incompatibility::Effect::kAnswersWrongly && !is_recreated(worker)});
  }

  void warn_of_missing_room(std::size_t index) {
    const auto stops_first = [](const kinds::Component& other) {
      const kube::Labels annotations = kinds::template_annotations(other.pod_template);
      return kinds::is_worker_type(other.type) && role_at_start(other).unavailable_max > 0 &&
             (annotations.contains(kMaxUnavailable) || annotations.contains(kMaxSurge));
    };
    if (role_at_start(after_[index]).unavailable_max > 0 ||
        std::ranges::none_of(after_, stops_first))
      return;
    findings_.push_back(
        {index, fmt::format("it is replaced together with the other roles, and needs a spare GPU "
                            R"(for that: if there is none, give it {}: "1" too)",
                            kMaxUnavailable)});
  }

  void warn_of_early_requests(std::size_t index) {
    const kinds::Component& worker = after_[index];
    const auto prefills_anywhere = [](const kinds::Component& one) {
      return one.type == kinds::kFrontend &&
             !engines::read_router_settings(kinds::main_container(one.pod_template)).mode.is("kv");
    };
    if (!has_prefill_role(worker) || !takes_adapters(worker) || wants_gateway(graph_) ||
        kinds::template_annotations(worker.pod_template).contains(kinds::kAdapterGateAnnotation) ||
        std::ranges::none_of(after_, prefills_anywhere))
      return;
    findings_.push_back(
        {index, fmt::format("its new pods get the requests of adapters that they are still "
                            R"(loading: give its podTemplate the annotation {}: "true")",
                            kinds::kAdapterGateAnnotation)});
  }

  void review_shared_namespace(const Edit& edit, const SuffixRule& rule) {
    if (is_recreated(after_[edit.component]) || (!edit.conflict && !has_prefill_)) return;
    findings_.push_back(
        {edit.component,
         fmt::format("{}. They share a Dynamo namespace, because {}. You can also give its "
                     "podTemplate the annotation {}: Recreate, or scale it to 0 first",
                     edit.conflict ? edit.conflict->text()
                                   : "old and new workers will prefill for each other",
                     rule.obstacle, kStrategy),
         edit.conflict && edit.conflict->effect == Incompatibility::Effect::kAnswersWrongly});
  }

  void warn_of_outage(std::size_t index) {
    const RoleProgress role = role_at_start(after_[index]);
    if (role.unavailable_max < role.replicas) return;
    findings_.push_back(
        {index, fmt::format("all its pods stop before a new one is ready, so its model is down for "
                            "one start of the engine: to avoid that, use a rolling update with a "
                            "second replica, or with a spare GPU and {}: \"0\"",
                            kMaxUnavailable)});
  }

  const kinds::DynamoGraphDeployment& graph_;
  std::vector<kinds::Component> before_;
  std::vector<kinds::Component> after_;
  SuffixHistory history_;
  bool has_prefill_;
  std::vector<Edit> edits_;
  std::vector<EditFinding> findings_;
};

}  // namespace

std::vector<EditFinding> review_edit(const kinds::DynamoGraphDeployment& stored,
                                     const kinds::DynamoGraphDeployment& graph) {
  return EditReview(stored, graph).findings();
}

std::vector<EditFinding> review_new_graph(const kinds::DynamoGraphDeployment& graph) {
  const std::vector<kinds::Component> components = inherited_components(graph);
  std::vector<EditFinding> findings;
  for (std::size_t i = 0; i < components.size(); ++i) {
    if (!has_prefill_role(components[i])) continue;
    if (const auto difference = difference_to_partners(components[i], components)) {
      findings.push_back(
          {i, fmt::format("its {} differs from that of the workers that it is paired "
                          "with: give both roles the same",
                          difference->setting)});
    }
  }
  return findings;
}

}  // namespace dynamod::controllers::graph
