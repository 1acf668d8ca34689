// Commands contain only names of Kubernetes objects, which a shell takes literally.
#include "ui/view/attention.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

namespace dynamod::view {

namespace {

using Severity = Attention::Severity;
using Subject = Attention::Subject;
using NameInNamespace = std::pair<std::string_view, std::string_view>;

constexpr double kErrorShareMax = 0.05;  // of a model's requests

struct Ranked {
  Attention item;
  double requests_per_second = 0;
};

std::string why_command(const Model& model, const CommandStyle& style) {
  return fmt::format("{} why {} -n {}{}", style.plugin_name, model.name, model.ns,
                     style.cluster_flags);
}

bool lacks_only_workers(const Model& model) {
  const kinds::Reason& reason = kinds::find_reason(model.reason);
  return model.health == Health::kFailed && reason.outlook == kinds::Outlook::kAwaitsPods &&
         reason.link != kinds::Link::kPlacement;
}

Attention base_item(const Base& base, const std::vector<const Model*>& waiting,
                    const CommandStyle& style) {
  const std::string cause =
      base.workers == 0 ? "No worker serves this base model" : "None of its workers is ready";
  const std::string effect = waiting.size() == 1 ? waiting.front()->name + " is"
                                                 : fmt::format("{} models are", waiting.size());
  return {.subject = Subject::kBase,
          .ns = base.ns,
          .name = base.name,
          .summary = fmt::format("{}, so {} not served.", cause, effect),
          .message = waiting.front()->message,
          .command = why_command(*waiting.front(), style)};
}

// "" unless too many of them fail.
std::string error_text(const Rates& rates, std::string_view whose) {
  if (rates.requests_per_second <= 0) return "";
  const double share = std::min(1.0, rates.errors_per_second / rates.requests_per_second);
  if (share <= kErrorShareMax) return "";
  return fmt::format("{:.0f}% of {} requests fail.", share * 100, whose);
}

std::optional<Ranked> model_item(const Model& model, const ModelTraffic* traffic,
                                 const CommandStyle& style) {
  // A user who scales a model to zero expects no answers; one who suspends it does.
  const bool is_lost = model.health == Health::kSuspended && !model.serves &&
                       model.reason != kinds::reason::kScaledToZero;
  std::string summary = model.health <= Health::kDegraded || is_lost ? model.summary : "";
  if (summary.empty() && traffic != nullptr && traffic->canary)
    summary = error_text(*traffic->canary, "the canary's");
  if (summary.empty() && traffic != nullptr) summary = error_text(traffic->all, "its");
  if (summary.empty()) return std::nullopt;
  return Ranked{
      {.severity = model.health == Health::kFailed ? Severity::kError : Severity::kWarning,
       .ns = model.ns,
       .name = model.name,
       .summary = std::move(summary),
       .message = model.message,
       .command = why_command(model, style)},
      traffic == nullptr ? 0 : traffic->all.requests_per_second};
}

void add_models(const View& view, const CommandStyle& style, std::vector<Ranked>& items) {
  std::map<NameInNamespace, const ModelTraffic*> traffic;
  if (view.traffic) {
    for (const ModelTraffic& model : view.traffic->models)
      traffic[{model.ns, model.model_name}] = &model;
  }
  std::map<NameInNamespace, std::vector<const Model*>> waiting;
  for (const Base& base : view.bases) {
    if (base.ready_workers == 0) waiting[{base.ns, base.name}];
  }
  for (const Model& model : view.models) {
    const auto base = waiting.find({model.ns, model.base});
    if (base != waiting.end() && lacks_only_workers(model)) {
      base->second.push_back(&model);
      continue;
    }
    const auto used = traffic.find({model.ns, model.model_name});
    if (auto item = model_item(model, used == traffic.end() ? nullptr : used->second, style))
      items.push_back(*std::move(item));
  }
  for (const Base& base : view.bases) {
    const auto models = waiting.find({base.ns, base.name});
    if (models != waiting.end() && !models->second.empty())
      items.push_back({base_item(base, models->second, style)});
  }
}

// `pod` is a Worker or a Gateway.
std::optional<Attention> pod_item(const auto& pod, Subject subject, const Readings& readings,
                                  const CommandStyle& style) {
  const auto reading = readings.find({pod.ns, pod.name});
  const bool is_silent =
      reading != readings.end() && reading->second.state == Reading::State::kUnreachable;
  if (pod.is_ready && !is_silent) return std::nullopt;
  return Attention{
      .severity = Severity::kWarning,
      .subject = subject,
      .ns = pod.ns,
      .name = pod.name,
      .summary = pod.is_ready ? "The pod is ready, but does not answer." : "The pod is not ready.",
      .message = pod.problem,
      .command =
          fmt::format("kubectl describe pod {} -n {}{}", pod.name, pod.ns, style.cluster_flags)};
}

void add_pods(const View& view, const Readings& readings, const CommandStyle& style,
              std::vector<Ranked>& items) {
  std::set<std::string_view> served_namespaces;
  for (const Gateway& gateway : view.gateways) {
    if (gateway.is_ready) served_namespaces.insert(gateway.ns);
  }
  for (const Gateway& gateway : view.gateways) {
    auto item = pod_item(gateway, Subject::kGateway, readings, style);
    if (!item) continue;
    if (!served_namespaces.contains(gateway.ns)) item->severity = Severity::kError;
    items.push_back({*std::move(item)});
  }
  for (const Worker& worker : view.workers) {
    if (worker.is_terminating) continue;
    if (auto item = pod_item(worker, Subject::kWorker, readings, style))
      items.push_back({*std::move(item)});
  }
}

}  // namespace

std::vector<Attention> attention_of(const View& view, const Readings& readings,
                                    const CommandStyle& style) {
  std::vector<Ranked> ranked;
  add_models(view, style, ranked);
  add_pods(view, readings, style, ranked);
  std::ranges::sort(ranked, {}, [](const Ranked& entry) {
    const Attention& item = entry.item;
    return std::tuple(item.severity, item.subject, -entry.requests_per_second,
                      NameInNamespace(item.ns, item.name));
  });
  std::vector<Attention> items;
  items.reserve(ranked.size());
  for (Ranked& entry : ranked) items.push_back(std::move(entry.item));
  return items;
}

}  // namespace dynamod::view
