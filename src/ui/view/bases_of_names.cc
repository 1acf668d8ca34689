#include "ui/view/bases_of_names.h"

namespace dynamod::view {

BasesOfNames::BasesOfNames(const std::vector<SampledGateway>& gateways) {
  for (const SampledGateway& gateway : gateways) {
    BasesByName& bases = reported_[&gateway];
    if (gateway.activity == nullptr) continue;
    for (const telemetry::BaseActivity& base : gateway.activity->bases) {
      for (const telemetry::ModelActivity& model : base.models) bases[model.name] = base.name;
    }
  }
}

std::string_view BasesOfNames::find(const SampledGateway& gateway, std::string_view name) const {
  const BasesByName& own = reported_.at(&gateway);
  if (const auto found = own.find(name); found != own.end()) return found->second;
  // The metrics of a deleted model outlast its entry in the report.
  if (gateway.activity != nullptr && gateway.activity->bases.size() == 1)
    return gateway.activity->bases.front().name;
  std::string_view agreed;
  for (const auto& [other, bases] : reported_) {
    const auto found = bases.find(name);
    if (other->ns != gateway.ns || found == bases.end()) continue;
    if (!agreed.empty() && agreed != found->second) return "";
    agreed = found->second;
  }
  return agreed;
}

}  // namespace dynamod::view
