#include "gateway/folders/folder_models.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "base/with_timeout.h"
#include "gateway/folders/lookup_errors.h"
#include "gateway/publishing/call.h"
#include "gateway/publishing/failures.h"
#include "gateway/publishing/keepers.h"
#include "gateway/requests/targets.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/reasons.h"
#include "kinds/worker/idle_state.h"
#include "protocol/lora/source_terms.h"
#include "protocol/lora/worker_text.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::gateway {

namespace {

// A store that has not answered by then counts as down.
constexpr Duration kListingLimit = std::chrono::seconds(8);
constexpr Duration kListingCallLimit = kListingLimit + std::chrono::seconds(2);
constexpr Duration kFolderWriteLimit = std::chrono::seconds(10);
constexpr Duration kFolderReviewPeriod = std::chrono::seconds(2);
// It leaves half of the API client's rate to first requests.
constexpr Duration kDeletionPause = std::chrono::milliseconds(40);
// The operator has then looked again, so a directory that was only being replaced is not given up.
constexpr Duration kMissingLimit = kFolderInterval + std::chrono::seconds(10);

std::vector<Keeper> listing_workers(const BaseWorkers& base) {
  std::vector<Keeper> workers;
  base.for_each_worker(nullptr, [&](const WorkerPtr& worker, BaseWorkers::WorkerState state) {
    if (state.is_usable) workers.push_back({worker, true, false});
  });
  return workers;
}

http::Request listing_request(const FolderAdapter& adapter) {
  const json::object body{{"source", json::object{{"uri", adapter.uri}}},
                          {"terms", lora::encode_source_terms({.within = {adapter.within}})},
                          {"listOnly", true},
                          {"listingLimitMs", kListingLimit / std::chrono::milliseconds(1)}};
  return {.method = "POST",
          .target = std::string(placement::kDigestPath),
          .headers = {{"Content-Type", "application/json"}},
          .body = http::text_body(encode_json(body))};
}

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

bool may_be_gone(const Model& model) {
  const std::string_view reason = model.source_failure;
  return reason == kinds::Reason::kSourceNotFound ||
         (model.is_accepted && reason == kinds::Reason::kInvalidAdapter);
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

// Returns the model that has been unused for longest, or null if all have requests here. Other
// gateways store their uses late. So among models whose order that could change, it spares those
// that a worker has loaded or may be about to load.
ModelPtr longest_unused(const SharedState& shared, const std::vector<ModelPtr>& models,
                        WallTime now) {
  constexpr Duration kStoredUseLag = kFolderExpiry / 4;
  constexpr Duration kFirstLoadTime = std::chrono::seconds(10);
  std::multimap<WallTime, ModelPtr> by_use;
  for (const ModelPtr& model : models) {
    const WallTime used = shared.activity.last_use(model->name, WallTime::max());
    if (used != WallTime::max()) by_use.emplace(std::max(used, model->used_at), model);
  }
  for (const auto& [used, model] : by_use) {
    if (used > by_use.begin()->first + kStoredUseLag) break;
    if (now - model->created > kFirstLoadTime && !is_loaded_anywhere(shared.router, *model))
      return model;
  }
  return by_use.empty() ? nullptr : by_use.begin()->second;
}

}  // namespace

FolderModels::FolderModels(const Context& context, SharedState& shared, client::KubeClient& client,
                           http::Transport& agents)
    : context_(context),
      shared_(shared),
      client_(client),
      upstream_(context.clock, agents, shared),
      expiry_(context_, shared, client, Expiry::Models::kFromFolders, kFolderExpiry),
      tasks_(context.executor) {}

void FolderModels::start() {
  tasks_.spawn("start lookups", start_lookups());
  tasks_.spawn("expire the models of folders", expiry_.run());
  tasks_.spawn("review the models of folders", review());
}

LookupResult FolderModels::look_up(const Target& target, const Tenant* tenant,
                                   const std::string& connection, SteadyTime now) {
  if (target.base->usable() == 0) return {.cause = "no worker is ready to look for it"};
  const Model& model = *target.model;
  const kinds::Folder* folder = kinds::find_folder(shared_.options.folders, model.name);
  const Lookup lookup{tenant != nullptr ? tenant->name : "", model.name, connection,
                      folder != nullptr ? folder->name_prefix : ""};
  std::optional<LookupResult> result;
  {
    const MutexLock lock(mutex_);
    result = lookups_.ask(lookup, now);
  }
  if (!result) net::post(context_.executor, [wake = lookups_changed_] { wake->notify_all(); });
  if (!result) return {.cause = "its folder has not been read yet"};
  if (model.is_placeholder() && result->error && result->error->status == 404) {
    // This error suggests a similar name.
    const auto known = find_allowed(shared_.router, tenant, model.name);
    return known ? LookupResult() : LookupResult{known.error()};
  }
  return *std::move(result);
}

Async<> FolderModels::start_lookups() {
  const auto next = [this] {
    const MutexLock lock(mutex_);
    return lookups_.start_next(context_.clock.now());
  };
  for (;;) {
    while (std::optional<Lookup> lookup = next())
      tasks_.spawn("look up a name", run_lookup(*std::move(lookup)));
    co_await lookups_changed_->wait();
  }
}

Async<> FolderModels::run_lookup(Lookup lookup) {
  const std::optional<FolderAdapter> adapter = find_adapter(shared_, lookup.name);
  std::expected<std::string, LookupResult> revision = std::unexpected(LookupResult());
  if (adapter && adapter->base) revision = co_await list_directory(*adapter);
  LookupResult result = revision ? LookupResult() : revision.error();
  const char* outcome = revision ? "found" : "failed";
  if (result.error && result.error->status == 404) outcome = "missing";
  context_.metrics
      .counter("dynamod_gateway_folder_lookups_total",
               "Names that were looked up under --adapters-from.", {{"result", outcome}})
      .add();
  const std::optional<Target> known = shared_.router.find(lookup.name);
  if (revision && !known) result = co_await create(*adapter);
  if (revision && known && known->model) result = co_await request_update(known->model, *revision);
  // No interval has run while the workers were idle, so the directory may be long gone.
  if (!revision && result.error && result.error->status == 404 && known && known->model &&
      known->model->is_from_folder && known->base->demand().awaits_waking())
    (void)co_await remove(known->model, "its directory is gone");
  const bool has_news =
      result.error || (result.is_settled && known->base->demand().awaits_waking());
  {
    const MutexLock lock(mutex_);
    lookups_.finish(lookup, std::move(result), context_.clock.now());
  }
  if (has_news) shared_.router.held().wake(lookup.name);
  lookups_changed_->notify_all();
  co_return Result<>();
}

Task<std::expected<std::string, LookupResult>> FolderModels::list_directory(FolderAdapter adapter) {
  const std::vector<Keeper> workers = listing_workers(*adapter.base);
  LookupResult failure{.cause = "no worker has answered whether its folder has it"};
  for (const WorkerPtr& worker : likely_keepers(workers, adapter.name)) {
    auto calling = upstream_.call_worker(worker, listing_request(adapter));
    const Result<Answer> answer =
        co_await with_timeout(context_.clock, kListingCallLimit, "", std::move(calling));
    const json::value body = decode_json(answer ? answer->start : "").value_or(nullptr);
    if (answer && answer->response.status == 200) co_return string_at(body, "revision");
    const kinds::ReasonTraits& reason = kinds::find_reason(string_at(body, "reason"));
    if (!reason.is_failure()) continue;
    const std::string message = lora::worker_text(string_at(body, "message"));
    if (reason.word != kinds::Reason::kSourceNotFound) {
      context_.log.warning(
          "Failed to read an adapter of a folder",
          {{"model", adapter.name}, {"reason", std::string(reason.word)}, {"error", message}});
    }
    failure.error = unusable_folder(adapter.name, reason.word,
                                    without_location(message, adapter.uri, adapter.name));
    // Another worker may have the volume that this one lacks.
    if (reason.word != kinds::Reason::kSourceUnavailable || !adapter.uri.starts_with("file:"))
      break;
  }
  co_return std::unexpected(std::move(failure));
}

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
  // Another gateway was faster, or the name's last model is still being deleted.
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

// All gateways write the same value for one change of the files, so it counts as one request. If
// the write fails, the interval finds the files.
Task<LookupResult> FolderModels::request_update(ModelPtr model, std::string revision) {
  LookupResult pending{.cause = "the operator has not accepted its present files yet"};
  const bool is_current =
      model->is_accepted ? revision == model->version.revision : model->source_failure.empty();
  const std::string request = model->version.revision + ".." + revision;
  pending.is_settled = is_current || revision.empty() || model->handled_request == request;
  if (!model->is_from_folder || is_current) co_return pending;
  if (model->handled_request == request) {
    // The store has just answered, so the operator's next attempt may succeed.
    const std::string_view reason = model->source_failure;
    if (reason.empty() || reason == kinds::Reason::kSourceUnavailable) co_return pending;
    co_return LookupResult{unusable_folder(model->name, reason, model->failure_message)};
  }
  const kube::ObjectKey key{shared_.options.name_space, model->object.str()};
  const json::object annotations{{kinds::kReconcileAnnotation, request}};
  json::value change{{"metadata", json::object{{"annotations", annotations}}}};
  const client::PatchOptions options{.uid = model->version.uid};
  auto writing = client_.merge_patch<kinds::DynamoModel>(key, std::move(change), options);
  (void)co_await with_timeout(context_.clock, kFolderWriteLimit, "the API", std::move(writing));
  co_return pending;
}

Async<> FolderModels::make_room() {
  const SteadyTime now = context_.clock.now();
  std::erase_if(created_at_, [&](const auto& entry) {
    return now - entry.second > 2 * kFolderWriteLimit || shared_.router.find(entry.first);
  });
  std::vector<ModelPtr> models = shared_.router.from_folders();
  std::erase_if(models,
                [this](const ModelPtr& one) { return deleted_.contains(one->version.uid); });
  if (models.size() + created_at_.size() <= kFolderModelsMax) co_return Result<>();
  const ModelPtr unused = longest_unused(shared_, models, context_.clock.wall());
  if (unused) co_return co_await remove(unused, "another model needs its room");
  co_return fail(Error::Kind::kTooLarge,
                 fmt::format("all {} models from folders are in use", kFolderModelsMax));
}

Async<> FolderModels::review() {
  for (;;) {
    co_await context_.clock.sleep_for(kFolderReviewPeriod);
    const SteadyTime now = context_.clock.now();
    const std::vector<ModelPtr> models = shared_.router.from_folders();
    std::set<std::string> uids;
    std::map<std::string, SteadyTime> check_at;
    for (const ModelPtr& model : models) {
      const std::string& uid = *uids.insert(model->version.uid).first;
      if (!may_be_gone(*model)) continue;
      const SteadyTime first = model->is_accepted ? now + kMissingLimit : now;
      check_at[uid] = check_at_.try_emplace(uid, first).first->second;
    }
    check_at_ = std::move(check_at);
    std::erase_if(deleted_, [&](const std::string& uid) { return !uids.contains(uid); });
    for (const ModelPtr& model : models) {
      const std::string& uid = model->version.uid;
      const std::string why(obsolescence(*model));
      const bool is_due = check_at_.contains(uid) && check_at_.at(uid) <= now;
      if ((why.empty() && !is_due) || deleted_.contains(uid)) continue;
      auto removing = why.empty() ? remove_if_gone(model) : remove(model, why);
      const Result<> removed = co_await std::move(removing);
      if (!removed) break;
      co_await context_.clock.sleep_for(kDeletionPause);
    }
    // Gateways that create models at the same moment can exceed the limit together.
    (void)co_await make_room();
  }
}

// The status cannot tell a deleted adapter from a lost volume, or a directory with leftovers from
// bad files.
Async<> FolderModels::remove_if_gone(ModelPtr model) {
  check_at_[model->version.uid] = context_.clock.now() + kMissingLimit;
  const std::optional<FolderAdapter> adapter = find_adapter(shared_, model->name);
  if (!adapter || !adapter->base || model->object != adapter->object()) co_return Result<>();
  const auto listed = co_await list_directory(*adapter);
  if (listed) co_return Result<>();
  const std::optional<ApiError>& error = listed.error().error;
  if (!error || error->status == 503) co_return fail(Error::Kind::kUnavailable, "no listing");
  if (error->status != 404) co_return Result<>();
  co_return co_await remove(std::move(model), "its adapter is gone");
}

std::string_view FolderModels::obsolescence(const Model& model) const {
  const ModelPtr served = shared_.router.find(model.name).value_or(Target()).model;
  if (served && !served->is_from_folder && served->base == model.base)
    return "a declared model has its name";
  // While the flag is being changed, old and new gateways take turns no faster than this.
  if (context_.clock.wall() - model.created < kFolderInterval) return "";
  const std::optional<FolderAdapter> adapter = find_adapter(shared_, model.name);
  if (!adapter) return "";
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
