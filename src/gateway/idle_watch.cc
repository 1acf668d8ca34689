#include "gateway/idle_watch.h"

#include <utility>
#include <vector>

#include "kinds/graph/pod_template.h"
#include "kinds/worker/container_reading.h"

namespace dynamod::gateway {

namespace {

constexpr const char* kByBase = "base";

// An engine without --served-model-name goes by the name of its weights.
void add_stated_names(const kinds::Component& worker, std::vector<std::string>& names) {
  const json::object& main = kinds::main_container(worker.pod_template);
  const engines::Options options = kinds::read_engine_line(main).options;
  const engines::OptionValue* value = options.find(engines::Option::kServedName);
  if (value == nullptr && kinds::engine_of(main, "")) value = options.find(engines::Option::kModel);
  if (value == nullptr) return;
  if (value->word.is_known) names.push_back(value->word.text);
  for (const engines::Word& word : value->words) {
    if (word.is_known) names.push_back(word.text);
  }
}

}  // namespace

IdleWatch::IdleWatch(const runtime::InformerServices& services, Router& router,
                     const std::string& name_space)
    : clock_(services.clock), router_(router), components_(services, {.ns = name_space}) {
  components_.add_index(kByBase, [](const kinds::DynamoComponentDeployment& component) {
    const auto& base = component.spec.model_ref;
    return base ? std::vector{base->name} : std::vector<std::string>();
  });
  components_.on_change([this](const auto& before, const auto& now) {
    for (const auto& component : {before, now}) {
      if (component && component->spec.model_ref) review(component->spec.model_ref->name);
    }
  });
}

bool IdleWatch::has_answer() const {
  using enum runtime::Contact::State;
  const runtime::Contact& contact = components_.contact();
  return contact.synced || contact.state == kAbsent || contact.state == kRefused;
}

void IdleWatch::review(const std::string& base_name) {
  const BasePtr base = router_.find_base(base_name);
  if (!base) return;
  kinds::GraphStates graphs;
  std::vector<std::string> names;
  for (const auto& component : components_.by_index(kByBase, base_name)) {
    graphs.add(component->metadata);
    if (kinds::idle_state_of(component->metadata) != kinds::IdleState::kAwake)
      add_stated_names(component->spec, names);
  }
  BaseDemand& demand = base->demand();
  if (demand.idle_state != graphs.combined()) demand.idle_changed_at = clock_.now();
  demand.idle_state = graphs.combined();
  // A gateway that starts while the workers are stopped has heard no name from their engines.
  router_.presume_aliases(*base, std::move(names));
}

}  // namespace dynamod::gateway
