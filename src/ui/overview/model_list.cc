#include "ui/overview/model_list.h"

#include <map>
#include <utility>

#include <fmt/format.h>

#include "ui/plugin/output_text.h"

namespace dynamod::overview {

std::string list_text(const view::View& view, const std::vector<std::string>& urls,
                      const TextOptions& options) {
  if (view.bases.empty()) return status_text(view, options);
  std::map<kube::ObjectKey, std::vector<const view::Model*>> adapters;
  for (const view::Model& model : view.models) {
    if (model.is_lora) adapters[{model.ns, model.base}].push_back(&model);
  }
  std::string text;
  for (std::size_t i = 0; i < view.bases.size(); ++i) {
    const view::Base& base = view.bases[i];
    std::string state = base.symptom ? "Degraded" : "Ready";
    if (urls[i].empty()) state = "Unreachable";
    if (base.ready_workers == 0) state = "No worker is ready";
    std::vector<ui::TableRow> rows{{"NAME", "TYPE", "STATUS"}, {base.name, "base", state}};
    for (const view::Model* model : adapters[{base.ns, base.name}])
      rows.push_back({model->model_name, "adapter", state_cell(*model)});
    text += fmt::format("{}{}URL{}: {}\n", i == 0 ? "" : "\n",
                        ui::fitted_table(std::move(rows), options.columns, {"TYPE"}),
                        options.ns.empty() ? " in " + base.ns : "",
                        urls[i].empty() ? "none was found" : urls[i]);
  }
  return view.attention.empty() ? text : text + "\n" + attention_text(view, options);
}

}  // namespace dynamod::overview
