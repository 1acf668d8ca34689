#include "ui/view/setting_items.h"

#include <fmt/format.h>

#include "kinds/settings/ignored_settings.h"
#include "ui/view/symptom_items.h"

namespace dynamod::view {

void add_ignored_settings(const View& view, const Observation& observation,
                          std::vector<Attention>& items) {
  using Subject = Attention::Subject;
  const CommandStyle& style = observation.commands;
  const auto add = [&](Subject subject, const char* verb, const kube::ObjectMeta& object,
                       std::vector<std::string> problems) {
    for (std::string& problem : problems) {
      problem.front() = 'T';
      items.push_back({Attention::Severity::kWarning, subject, object.ns, object.name,
                       std::move(problem), "",
                       style.logs_command.empty()
                           ? fmt::format("kubectl {} {} -n {}{}", verb, object.name, object.ns,
                                         style.cluster_flags)
                           : style.plugin_name + " apply -f CORRECTED_FILE" + style.plugin_flags});
    }
  };
  for (const auto& graph : observation.graphs.value_or(Graphs()))
    add(Subject::kGraph, "edit dgd", graph->metadata, kinds::ignored_settings(*graph));
  for (const auto& pod : observation.workers.value_or(Pods())) {
    if (pod->metadata.label(kinds::kGraphDeploymentLabel).empty())
      add(Subject::kWorker, "describe pod", pod->metadata,
          kinds::ignored_worker_settings(pod->metadata));
  }
  for (const auto& model : observation.models) {
    const kube::ObjectMeta& object = model->metadata;
    add(Subject::kModel, "edit dynamomodel", object, kinds::ignored_model_settings(object));
    if (!kinds::may_lack_lora_type(*model)) continue;
    items.push_back({Attention::Severity::kWarning, Subject::kModel, object.ns, object.name,
                     "Its modelType is base, so nothing loads its source.",
                     std::string(kinds::kLoraTypeAdvice),
                     why_command(*view.find_model(object.ns, object.name), style)});
  }
}

}  // namespace dynamod::view
