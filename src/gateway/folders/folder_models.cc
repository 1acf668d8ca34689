#include "gateway/folders/folder_models.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/timestamp.h"
#include "base/with_timeout.h"
#include "gateway/folders/lookup_errors.h"
#include "gateway/folders/source_lookups.h"
#include "gateway/publishing/failures.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/reasons.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kFolderWriteLimit = std::chrono::seconds(10);
constexpr Duration kFolderReviewPeriod = std::chrono::seconds(2);
// These two leave most of the API client's rate to first requests.
constexpr Duration kDeletionPause = std::chrono::milliseconds(40);
constexpr Duration kUseWritePause = std::chrono::milliseconds(100);

kinds::DynamoModel model_of_adapter(const FolderAdapter& adapter, const std::string& name_space,
                                    WallTime now) {
  kinds::DynamoModel model;
  model.metadata.ns = name_space;
  model.metadata.name = adapter.object();
  model.metadata.labels.emplace(kinds::kFromFolderLabel, "true");
  model.metadata.annotations.emplace(kinds::kUsedAtAnnotation, format_time(now));
  model.spec = {
      .model_name = adapter.name,
      .base_model_name = adapter.base->name(),
      .model_type = kinds::ModelType::kLora,
      .source = kinds::ModelSource{.uri = adapter.uri,
                                   .interval = fmt::format("{}s", kFolderInterval.count()),
                                   .within = {adapter.within}},
      .placement = kinds::Placement{.policy = kinds::PlacementPolicy::kOnDemand}};
  return model;
}

json::value annotation_patch(std::string_view key, json::value value) {
  json::object annotations;
  annotations[key] = std::move(value);
  return json::object{{"metadata", json::object{{"annotations", std::move(annotations)}}}};
}

// Returns true if only models still name the base model, while another one has workers.
bool is_replaced(const SharedState& shared, std::string_view name) {
  const BasePtr base = shared.router.find_base(name);
  return shared.options.base_models.empty() && base && base->size() == 0 &&
         base->demand().idle_state == kinds::IdleState::kAwake &&
         shared.router.counts().usable_workers > 0;
}

bool is_loaded_anywhere(const Router& router, const Model& model) {
  bool is_loaded = false;
  if (const BasePtr base = router.find_base(model.base.view())) {
    base->for_each_worker(&model, [&](const WorkerPtr&, BaseWorkers::WorkerState state) {
      is_loaded = is_loaded || state.is_holder;
    });
  }
  return is_loaded;
}

// Returns the model that has been unused for longest, or null if all have requests here. Those that
// serve nothing come first. Other gateways store their uses late. So among models whose order that
// could change, it spares those that a worker has loaded or may be about to load.
ModelPtr longest_unused(const SharedState& shared, const std::vector<ModelPtr>& models,
                        WallTime now) {
  constexpr Duration kFirstLoadTime = std::chrono::seconds(10);
  std::vector<std::pair<WallTime, ModelPtr>> by_use;
  for (const ModelPtr& model : models) {
    const WallTime used = shared.activity.last_use(model->name, WallTime::max());
    if (used == WallTime::max()) continue;
    if (!model->is_accepted && !model->failure.empty()) return model;
    by_use.emplace_back(std::max(used, model->used_at), model);
  }
  if (by_use.empty()) return nullptr;
  const auto use_of = [](const std::pair<WallTime, ModelPtr>& entry) { return entry.first; };
  const auto oldest = std::ranges::min(by_use, {}, use_of);
  std::pair<WallTime, ModelPtr> best(oldest.first + kStoredUseLag, oldest.second);
  for (const auto& [used, model] : by_use) {
    if (used < best.first && now - model->created > kFirstLoadTime &&
        !is_loaded_anywhere(shared.router, *model))
      best = {used, model};
  }
  return best.second;
}

}  // namespace

Task<LookupResult> FolderModels::create(FolderAdapter adapter) {
  // The model counts from now on, so that simultaneous lookups each make room of their own.
  created_at_[adapter.name] = context_.clock.now();
  Result<> done = co_await make_room();
  if (done) {
    auto creating = client_.create(
        model_of_adapter(adapter, shared_.options.name_space, context_.clock.wall()));
    const Result<kinds::DynamoModel> stored =
        co_await with_timeout(context_.clock, kFolderWriteLimit, "the API", std::move(creating));
    if (!stored) done = std::unexpected(stored.error());
  }
  // Another gateway was faster, or the name's last model is being deleted, or it is parked.
  if (!done && done.error().kind == Error::Kind::kAlreadyExists) {
    const kube::ObjectKey key{shared_.options.name_space, adapter.object()};
    json::value change = annotation_patch(kinds::kParkedAnnotation, nullptr);
    auto writing = client_.merge_patch<kinds::DynamoModel>(key, std::move(change), {});
    (void)co_await with_timeout(context_.clock, kFolderWriteLimit, "the API", std::move(writing));
  }
  if (done || done.error().kind == Error::Kind::kAlreadyExists)
    co_return LookupResult{.cause = "its DynamoModel has not appeared yet"};
  created_at_.erase(adapter.name);
  const Error& error = done.error();
  context_.log.warning("Failed to create the model of a folder",
                       {{"model", adapter.name}, {"error", error.message}});
  if (error.kind == Error::Kind::kTooLarge) co_return LookupResult{.cause = error.message};
  if (is_worth_repeating(error)) co_return LookupResult{.cause = "Kubernetes' API has failed"};
  co_return LookupResult{folder_misconfigured(
      adapter.name, "the cluster has refused its DynamoModel. The gateway's log has the cause")};
}

Task<> FolderModels::confine(ModelPtr model, const std::string& within) {
  json::object change;
  make_object(make_object(change, "spec"), "source")["within"] = json::array{json::string(within)};
  return patch(std::move(model), std::move(change));
}

Task<> FolderModels::annotate(ModelPtr model, std::string_view key, const std::string& value) {
  return patch(std::move(model), annotation_patch(key, json::string(value)));
}

Task<> FolderModels::patch(ModelPtr model, json::value change) {
  const kube::ObjectKey object{shared_.options.name_space, model->object.str()};
  const client::PatchOptions options{.uid = model->version.uid};
  auto writing = client_.merge_patch<kinds::DynamoModel>(object, std::move(change), options);
  const auto written =
      co_await with_timeout(context_.clock, kFolderWriteLimit, "the API", std::move(writing));
  if (written || written.error().kind == Error::Kind::kNotFound) co_return;
  context_.log.warning("Failed to edit the model of a folder",
                       {{"model", model->name}, {"error", written.error().message}});
}

// A use is stored one round after it is noticed. Until then, all gateways still take a quiet
// model's look for overdue, so no request overtakes those that wait for the update.
Async<> FolderModels::store_uses() {
  const auto unstored_use = [this](const Model& model) {
    const WallTime used = shared_.activity.last_use(model.name, context_.clock.wall());
    const bool is_due = model.is_accepted && used - model.used_at > kStoredUseLag;
    return is_due ? std::optional(used) : std::nullopt;
  };
  for (;;) {
    std::vector<std::string> names;
    for (const ModelPtr& model : shared_.router.from_folders()) {
      if (unstored_use(*model)) names.push_back(model->name);
    }
    co_await context_.clock.sleep_for(kOverdueWait);
    for (const std::string& name : names) {
      const ModelPtr model = shared_.router.find(name).value_or(Target()).model;
      const std::optional<WallTime> used =
          model && model->is_from_folder ? unstored_use(*model) : std::nullopt;
      if (!used) continue;
      co_await annotate(model, kinds::kUsedAtAnnotation, format_time(*used));
      co_await context_.clock.sleep_for(kUseWritePause);
    }
  }
}

Async<> FolderModels::make_room() {
  const SteadyTime now = context_.clock.now();
  std::erase_if(created_at_, [&](const auto& entry) {
    return now - entry.second > 2 * kFolderWriteLimit || shared_.router.find(entry.first);
  });
  const auto has_room = [this](std::size_t count) {
    return count + created_at_.size() <= shared_.options.folder_models_max;
  };
  // Copying the list for each new model would make a folder's first requests quadratic.
  if (has_room(shared_.router.counts().from_folders)) co_return Result<>();
  std::vector<ModelPtr> models = shared_.router.from_folders();
  std::erase_if(models,
                [this](const ModelPtr& one) { return deleted_.contains(one->version.uid); });
  if (has_room(models.size())) co_return Result<>();
  const ModelPtr unused = longest_unused(shared_, models, context_.clock.wall());
  if (unused) co_return co_await remove(unused, "another model needs its room");
  co_return fail(Error::Kind::kTooLarge, fmt::format("all {} models from folders are in use",
                                                     shared_.options.folder_models_max));
}

Async<> FolderModels::review() {
  SteadyTime compared_at = SteadyTime::min();
  for (;;) {
    co_await context_.clock.sleep_for(kFolderReviewPeriod);
    // Comparing every model with the flags is too costly for each round.
    const bool compares_flags = context_.clock.now() >= compared_at + kFolderInterval;
    if (compares_flags) compared_at = context_.clock.now();
    const std::vector<ModelPtr> models = shared_.router.from_folders();
    std::set<std::string> still_listed;
    for (const ModelPtr& model : models) {
      if (deleted_.contains(model->version.uid)) still_listed.insert(model->version.uid);
    }
    deleted_ = std::move(still_listed);
    for (const ModelPtr& model : models) {
      std::string why(obsolescence(*model));
      if (const auto change = why.empty() && compares_flags ? flag_change(*model) : "";
          !change.empty()) {
        context_.log.info("The model of a folder is kept, but no longer served",
                          {{"model", model->name}, {"cause", std::string(change)}});
        const std::string since = format_time(context_.clock.wall());
        co_await annotate(model, kinds::kParkedAnnotation, since);
        co_await context_.clock.sleep_for(kDeletionPause);
      }
      if (why.empty() || deleted_.contains(model->version.uid)) continue;
      const Result<> removed = co_await remove(model, std::move(why));
      const Duration pause = removed ? kDeletionPause : kFolderReviewPeriod;
      co_await context_.clock.sleep_for(pause);
    }
    // Gateways that create models at the same moment can exceed the limit together.
    if (models.size() <= shared_.options.folder_models_max) continue;
    (void)co_await make_room();
  }
}

std::string_view FolderModels::obsolescence(const Model& model) const {
  const std::optional<Target> served = shared_.router.find(model.name);
  if (served && served->model && !served->model->is_from_folder &&
      served->model->base == model.base)
    return "a declared model has its name";
  if (model.gone_at)
    return context_.clock.wall() - *model.gone_at >= kGoneModelLife ? "its source is gone" : "";
  const bool has_vanished =
      !model.is_accepted && model.source_failure.view() == kinds::Reason::kSourceNotFound;
  return has_vanished ? "its files have vanished before they were read" : "";
}

std::string_view FolderModels::flag_change(const Model& model) const {
  const WallTime now = context_.clock.wall();
  // While the flag is being changed, old and new gateways take turns no faster than this.
  if (now - model.created < kFolderInterval) return "";
  const std::optional<FolderAdapter> adapter = find_adapter(shared_, model.name);
  if (!adapter) {
    // Another gateway may have its folder.
    const WallTime used = std::max(model.used_at, model.created);
    return now - used >= std::chrono::hours(1) ? "no folder has its name" : "";
  }
  if (!adapter->base)
    return is_replaced(shared_, model.base) ? "another base model has replaced its own" : "";
  const bool has_moved = model.base == adapter->base->name() && model.object != adapter->object();
  return has_moved ? "its folder has another URI now" : "";
}

Async<> FolderModels::remove(ModelPtr model, std::string why) {
  const kube::ObjectKey key{shared_.options.name_space, model->object.str()};
  const client::RemoveOptions options{.uid = model->version.uid};
  deleted_.insert(options.uid);
  auto removing = client_.remove<kinds::DynamoModel>(key, options);
  const auto removed =
      co_await with_timeout(context_.clock, kFolderWriteLimit, "the API", std::move(removing));
  if (removed) {
    context_.log.info("The model of a folder is deleted", {{"model", model->name}, {"cause", why}});
    co_return Result<>();
  }
  const Error::Kind kind = removed.error().kind;
  if (kind == Error::Kind::kNotFound || kind == Error::Kind::kConflict) co_return Result<>();
  deleted_.erase(options.uid);
  context_.log.warning("Failed to delete the model of a folder",
                       {{"model", model->name}, {"error", removed.error().message}});
  co_return std::unexpected(removed.error());
}

}  // namespace dynamod::gateway
