#include "ui/overview/model_list.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/document/json.h"
#include "kinds/model/reasons.h"
#include "kube/resource.h"
#include "ui/model_routes.h"
#include "ui/overview/status_text.h"
#include "ui/plugin/output_text.h"
#include "ui/terminal_text.h"
#include "ui/view/view.h"

namespace dynamod::overview {

namespace {

// Adapters from one training script share their warnings, and the table marks them all.
constexpr std::size_t kWarnedShownMax = 5;

std::string listed_base_status(const ListedBase& listed) {
  if (listed.base->idle_state != kinds::IdleState::kAwake)
    return std::string(to_string(listed.base->idle_state));
  if (listed.base->ready_workers == 0) return "No worker is ready";
  if (listed.url.empty()) return "Unreachable";
  return listed.base->symptom ? "Degraded" : "Ready";
}

std::string listed_adapter_status(const ListedAdapter& adapter) {
  const auto& canary = adapter.model->canary;
  return state_with_warnings(*adapter.model) +
         (canary && canary->is_ready ? fmt::format(", canary at {} %", canary->weight) : "") +
         (adapter.model->is_from_folder ? ", from a folder" : "") +
         (adapter.has_newer_files ? ", newer files on disk" : "");
}

std::string listed_base_text(const ListedBase& listed, const TextOptions& options) {
  std::vector<ui::TableRow> rows{{"NAME", "TYPE", "STATUS"},
                                 {listed.name, "base", listed_base_status(listed)}};
  for (const ListedAdapter& adapter : listed.adapters)
    rows.push_back({adapter.name, "adapter", listed_adapter_status(adapter)});
  return fmt::format("{}URL{}: {}\n{}",
                     ui::fitted_table(std::move(rows), options.columns, {"TYPE"}),
                     options.ns.empty() ? " in " + listed.base->ns : "",
                     listed.url.empty() ? "none was found" : listed.url,
                     listed.base->is_idle_or_waking() ? listed.base->idle_text + "\n" : "");
}

std::string listed_warnings_text(const std::vector<ListedBase>& bases, const TextOptions& options) {
  const std::size_t columns = options.columns == 0 ? ui::kUsualColumns : options.columns;
  std::string text;
  std::size_t warned = 0;
  for (const ListedBase& listed : bases) {
    for (const ListedAdapter& adapter : listed.adapters) {
      if (adapter.model->warnings.empty() || ++warned > kWarnedShownMax) continue;
      for (const std::string& warning : adapter.model->warnings)
        text += ui::wrapped("Warning: ", ui::terminal_line(adapter.name + ": " + warning), columns);
    }
  }
  if (warned > kWarnedShownMax)
    text += fmt::format("{} more have warnings; -o json shows all.\n", warned - kWarnedShownMax);
  return text.empty() ? "" : "\n" + text;
}

std::string newer_files_text(const std::vector<ListedBase>& bases, const TextOptions& options) {
  std::vector<const view::Model*> newer;
  for (const ListedBase& listed : bases) {
    for (const ListedAdapter& adapter : listed.adapters) {
      if (adapter.has_newer_files && adapter.model->reason != kinds::Reason::kCheckpointRefused)
        newer.push_back(adapter.model);
    }
  }
  if (newer.empty()) return "";
  const view::Model& model = *newer.front();
  const std::string path = model.source.substr(model.source.find("://") + 3);
  return fmt::format("\nTo serve the newer files{}:\n  {}\n",
                     newer.size() == 1 ? "" : fmt::format(" of one of these {}", newer.size()),
                     options.commands.plugin({"set", model.name, path}));
}

std::string kept_adapters_text(const std::vector<ListedBase>& bases, const TextOptions& options) {
  for (const ListedBase& listed : bases) {
    for (const ListedAdapter& adapter : listed.adapters) {
      if (!adapter.model->is_kept) continue;
      return fmt::format(
          "\nA kept adapter serves again when `dynamod serve` or `add` names it. To erase one:\n"
          "  {}\n",
          options.commands.plugin({"delete", adapter.model->name}));
    }
  }
  return "";
}

// A folder's model lingers for a moment after a declared one has taken its name.
void drop_replaced(std::vector<const view::Model*>& models) {
  std::set<std::string_view> declared;
  for (const view::Model* model : models) {
    if (!model->is_from_folder && !model->is_kept) declared.insert(model->model_name);
  }
  std::erase_if(models, [&declared](const view::Model* model) {
    return model->is_from_folder && !model->is_kept && declared.contains(model->model_name);
  });
}

// The warnings about answers are left out, because they have just been printed in full.
std::string other_attention_text(const view::View& view, const TextOptions& options) {
  if (view.attention.empty()) return "";
  view::View rest = view;
  std::erase_if(rest.attention,
                [](const view::Attention& item) { return item.reason == view::kAnswerWarning; });
  rest.attention_total -= view.attention.size() - rest.attention.size();
  return rest.attention.empty() ? "" : "\n" + attention_text(rest, options);
}

json::object listed_base_document(const ListedBase& listed) {
  const bool is_idle = listed.base->is_idle_or_waking();
  const bool serves = (listed.base->ready_workers > 0 || is_idle) && !listed.url.empty();
  std::string health = listed.base->symptom ? "Degraded" : "Ready";
  std::string reason = health;
  if (!serves) {
    health = "Failed";
    reason = listed.base->ready_workers == 0 ? "NoReadyEndpoints" : "Unreachable";
  } else if (is_idle) {
    health = to_string(view::Health::kIdle);
    reason = to_string(listed.base->idle_state);
  }
  json::object document{
      {"name", listed.name}, {"url", listed.url.empty() ? json::value() : json::value(listed.url)},
      {"type", "base"},      {"namespace", listed.base->ns},
      {"object", nullptr},   {"baseModel", listed.base->name},
      {"health", health},    {"reason", reason},
      {"serves", serves},    {"digest", nullptr}};
  document["newerFiles"] = false;
  document["fromFolder"] = false;
  document["warnings"] = json::array();
  return document;
}

json::object listed_adapter_document(const ListedBase& listed, const ListedAdapter& adapter) {
  const view::Model& model = *adapter.model;
  json::object document = listed_base_document(listed);
  document["name"] = adapter.name;
  document["type"] = "adapter";
  document["object"] = model.name;
  document["health"] = to_string(model.health);
  document["reason"] = model.reason;
  document["serves"] = model.serves;
  if (!model.digest.empty()) document["digest"] = model.digest;
  document["newerFiles"] = adapter.has_newer_files;
  document["fromFolder"] = model.is_from_folder;
  document["warnings"] = json::value_from(model.warnings);
  return document;
}

}  // namespace

std::vector<ListedBase> list_models(const view::View& view,
                                    const std::vector<ui::ClientAddress>& addresses,
                                    const std::set<std::string>& newer) {
  std::map<kube::ObjectKey, std::vector<const view::Model*>> adapters;
  for (const view::Model& model : view.models) {
    if (model.is_lora) adapters[{model.ns, model.base}].push_back(&model);
  }
  for (auto& [base, models] : adapters) drop_replaced(models);
  std::vector<ListedBase> bases;
  for (std::size_t i = 0; i < view.bases.size(); ++i) {
    const view::Base& base = view.bases[i];
    const ui::ClientAddress& address = addresses.at(i);
    ListedBase listed{&base, address.url.empty() ? base.name : address.base_name, address.url};
    for (const view::Model* model : adapters[{base.ns, base.name}])
      listed.adapters.push_back(
          {model, address.name_of_adapter(model->model_name), newer.contains(model->uid)});
    bases.push_back(std::move(listed));
  }
  return bases;
}

std::string list_text(const view::View& view, const std::vector<ListedBase>& bases,
                      const TextOptions& options) {
  if (bases.empty()) return status_text(view, options);
  std::string text;
  for (const ListedBase& listed : bases)
    text += (text.empty() ? "" : "\n") + listed_base_text(listed, options);
  return text + newer_files_text(bases, options) + kept_adapters_text(bases, options) +
         listed_warnings_text(bases, options) + other_attention_text(view, options);
}

json::object list_document(const std::vector<ListedBase>& bases) {
  json::array models;
  for (const ListedBase& listed : bases) {
    models.emplace_back(listed_base_document(listed));
    for (const ListedAdapter& adapter : listed.adapters)
      models.emplace_back(listed_adapter_document(listed, adapter));
  }
  json::object document;
  document["models"] = std::move(models);
  return document;
}

}  // namespace dynamod::overview
