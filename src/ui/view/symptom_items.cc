// The symptom comes first, and a known cause follows as advice.
#include "ui/view/symptom_items.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "ui/view/model_health.h"

namespace dynamod::view {

namespace {

constexpr std::size_t kOwnItemsMax = 3;
constexpr std::size_t kNamedModelsMax = 10;

Attention symptom_item(const Symptom& symptom, Attention::Subject subject, const auto& row) {
  return {
      .severity = symptom.is_severe ? Attention::Severity::kError : Attention::Severity::kWarning,
      .subject = subject,
      .ns = row.ns,
      .name = row.name,
      .summary = symptom.summary,
      .message = std::string(symptom.advice),
      .reason = kRequestTrouble};
}

std::string top_command(const std::string& ns, const CommandStyle& style) {
  return fmt::format("{} top -n {}{}", style.plugin_name, ns, style.plugin_flags);
}

// `model` is null for the base model's own requests.
void add_next_step(const Base& base, const Model* model, const CommandStyle& style,
                   Attention& item) {
  const Load load = base.load.value_or(Load());
  const bool is_short = load.shortage != Shortage::kNone && load.shortage != Shortage::kReadyWorker;
  if (is_short) item.message = fmt::format("{} {}", item.message, shortage_text(load));
  item.command =
      is_short || model == nullptr ? top_command(base.ns, style) : why_command(*model, style);
}

void add_base_items(const Base& base, std::vector<const Model*> models, const CommandStyle& style,
                    std::vector<Attention>& items) {
  if (base.symptom) {
    items.push_back(symptom_item(*base.symptom, Attention::Subject::kBase, base));
    add_next_step(base, nullptr, style, items.back());
  }
  const bool shares_item = models.size() > kOwnItemsMax;
  std::ranges::sort(models, {}, [](const Model* model) {
    return std::pair(!model->symptom || !model->symptom->is_severe, std::string_view(model->name));
  });
  for (const Model* model : models) {
    DYN_ASSERT(model->symptom);
    Attention& item =
        items.emplace_back(symptom_item(*model->symptom, Attention::Subject::kModel, *model));
    if (!model->serves) item.message = model->summary;
    add_next_step(base, model, style, item);
    if (!shares_item) continue;
    item.subject = Attention::Subject::kBase;
    item.name = base.name;
    const bool has_ended =
        std::ranges::all_of(models, [](const Model* one) { return one->symptom->has_ended; });
    item.summary = fmt::format("{} {} of its adapters: {}.",
                               has_ended ? "Until they were ready, requests were refused for"
                                         : "Clients fail, give up or wait for",
                               models.size(), names_text(models));
    item.message = fmt::format("{}: {} {}", message_text(model->shown_name()),
                               model->symptom->summary, item.message);
    return;
  }
}

}  // namespace

std::string why_command(const Model& model, const CommandStyle& style) {
  return fmt::format("{} why {} -n {}{}", style.plugin_name, model.name, model.ns,
                     style.plugin_flags);
}

std::string names_text(const std::vector<const Model*>& models) {
  const std::size_t named = std::min(models.size(), kNamedModelsMax);
  std::string text;
  for (std::size_t index = 0; index < named; ++index) {
    if (index > 0) text += index + 1 == models.size() ? " and " : ", ";
    text += message_text(models[index]->shown_name());
  }
  return named == models.size() ? text : fmt::format("{} and {} more", text, models.size() - named);
}

void add_symptom_items(const View& view, const CommandStyle& style, std::vector<Attention>& items) {
  using Key = std::pair<std::string_view, std::string_view>;
  std::map<Key, Attention*> explained;
  for (Attention& item : items) {
    if (item.subject == Attention::Subject::kModel) explained[{item.ns, item.name}] = &item;
  }
  std::map<Key, std::vector<const Model*>> by_base;
  for (const Model& model : view.models) {
    if (!model.symptom) continue;
    const auto known = explained.find({model.ns, model.name});
    if (known == explained.end()) {
      by_base[{model.ns, model.base}].push_back(&model);
      continue;
    }
    Attention& item = *known->second;
    item.summary = fmt::format("{} {}", model.symptom->summary, item.summary);
    item.reason = kRequestTrouble;
    if (model.symptom->is_severe) item.severity = Attention::Severity::kError;
  }
  for (const Base& base : view.bases)
    add_base_items(base, std::move(by_base[{base.ns, base.name}]), style, items);
  for (const RefusedTenant& tenant : view.tenants) {
    Attention& item =
        items.emplace_back(symptom_item(tenant.symptom, Attention::Subject::kTenant, tenant));
    if (!tenant.last_model.empty())
      item.summary += fmt::format(" It last used {}.", tenant.last_model);
    item.command = top_command(tenant.ns, style);
  }
  for (const Gateway& gateway : view.gateways) {
    if (!gateway.symptom) continue;
    items.push_back(symptom_item(*gateway.symptom, Attention::Subject::kGateway, gateway));
    items.back().command = top_command(gateway.ns, style);
  }
}

}  // namespace dynamod::view
