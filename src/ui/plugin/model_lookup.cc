#include "ui/plugin/model_lookup.h"

#include <algorithm>
#include <map>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/edit_distance.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/proposal.h"
#include "kube/selector.h"
#include "kube/validation.h"

namespace dynamod::ui {

namespace {

constexpr std::size_t kNameTyposMax = 2;
constexpr std::size_t kComparedBytesMax = 128;  // a comparison costs the square of the length
constexpr std::size_t kNamesakesShownMax = 5;

// A model gives up its name to one of a lower rank.
int claim_rank(const kinds::DynamoModel& model) {
  if (kinds::is_parked(model.metadata)) return 2;
  return kinds::is_folder_model(model.metadata) ? 1 : 0;
}

std::string missing_model_hint(std::string_view name, const std::vector<kinds::DynamoModel>& models,
                               const ShellCommands& commands) {
  if (const std::string near = nearest_model_name(name, models); !near.empty())
    return fmt::format("Did you mean {}?", kube::quote(near));
  if (models.empty()) {
    return fmt::format("It has no models; `{}` lists those of all namespaces.",
                       commands.in("").kubectl({"get", "dynamomodels", "-A"}));
  }
  return fmt::format("`{}` lists the models.", commands.plugin({"list"}));
}

}  // namespace

std::string_view without_model_resource(std::string_view word) {
  for (const std::string_view prefix : {"dynamomodel/", "dynamomodels/", "DynamoModel/", "dm/",
                                        "dynamomodel.nvidia.com/", "dynamomodels.nvidia.com/"}) {
    if (word.starts_with(prefix)) return word.substr(prefix.size());
  }
  return word;
}

std::string nearest_name(std::string_view word, const std::vector<std::string_view>& names) {
  if (word.size() > kComparedBytesMax) return "";
  std::string_view best;
  std::size_t best_distance = std::min(kNameTyposMax + 1, word.size());
  for (const std::string_view name : names) {
    const std::size_t gap = std::max(name.size(), word.size()) - std::min(name.size(), word.size());
    if (gap >= best_distance) continue;
    const std::size_t distance = edit_distance(word, name);
    if (distance >= best_distance) continue;
    best = name;
    best_distance = distance;
  }
  return std::string(best);
}

std::string nearest_model_name(std::string_view word,
                               const std::vector<kinds::DynamoModel>& models) {
  std::vector<std::string_view> names;
  for (const kinds::DynamoModel& model : models)
    names.insert(names.end(), {model.metadata.name, model.spec.model_name});
  return nearest_name(word, names);
}

Result<const kinds::DynamoModel*> pick_model(const std::string& word,
                                             const std::vector<kinds::DynamoModel>& models,
                                             const std::string& ns, const ShellCommands& commands) {
  const std::string_view name = without_model_resource(word);
  std::map<std::string_view, int> best_ranks;  // The key is a base model.
  for (const kinds::DynamoModel& model : models) {
    if (model.metadata.name == name) return &model;
    if (model.spec.model_name != word) continue;
    int& best = best_ranks.try_emplace(model.spec.base_model_name, claim_rank(model)).first->second;
    best = std::min(best, claim_rank(model));
  }
  const kinds::DynamoModel* found = nullptr;
  std::vector<std::string_view> namesakes;
  for (const kinds::DynamoModel& model : models) {
    if (model.spec.model_name != word ||
        claim_rank(model) > best_ranks.at(model.spec.base_model_name))
      continue;
    found = &model;
    namesakes.emplace_back(model.metadata.name);
  }
  if (namesakes.size() == 1) return found;
  if (namesakes.empty()) {
    return fail(Error::Kind::kNotFound,
                fmt::format("namespace {} has no model {}. {}", ns, kube::quote(word),
                            missing_model_hint(name, models, commands)));
  }
  const auto shown = std::span(namesakes).first(std::min(namesakes.size(), kNamesakesShownMax));
  return fail(Error::Kind::kInvalid,
              fmt::format("{} models have the modelName {}. Name one of the objects: {}",
                          namesakes.size(), kube::quote(word), fmt::join(shown, ", ")));
}

Async<kinds::DynamoModel> find_model(client::KubeClient& client, std::string ns, std::string word,
                                     ShellCommands commands) {
  const kube::ObjectKey key{ns, std::string(without_model_resource(word))};
  if (kube::is_dns_subdomain(key.name)) {
    auto model = co_await client.get<kinds::DynamoModel>(key);
    if (model || model.error().kind != Error::Kind::kNotFound) co_return model;
  }
  const client::ListQuery query{.ns = ns};
  const auto models = co_await client.list<kinds::DynamoModel>(query);
  if (!models && models.error().kind == Error::Kind::kNotFound)
    co_return std::unexpected(missing_crd_error(commands));
  if (!models) co_return std::unexpected(models.error());
  CO_TRY(const kinds::DynamoModel* model, pick_model(word, *models, ns, commands));
  co_return *model;
}

Error missing_crd_error(const ShellCommands& commands) {
  return {Error::Kind::kNotFound,
          fmt::format("this cluster has no DynamoModel CRD. `{}` checks the installation.",
                      commands.plugin({"doctor"}))};
}

}  // namespace dynamod::ui
