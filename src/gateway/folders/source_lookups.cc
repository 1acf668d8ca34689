#include "gateway/folders/source_lookups.h"

#include <span>
#include <utility>
#include <vector>

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "base/text/url.h"
#include "base/with_timeout.h"
#include "gateway/folders/folder_reach.h"
#include "gateway/folders/lookup_errors.h"
#include "gateway/publishing/keepers.h"
#include "gateway/requests/targets.h"
#include "kinds/model/following.h"
#include "kinds/model/reasons.h"
#include "kinds/names.h"
#include "protocol/lora/source_terms.h"
#include "protocol/lora/worker_text.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::gateway {

struct SourceLookups::Listable {
  std::string name;
  std::string uri;
  json::value terms;
  BasePtr base;
  bool is_known = false;  // It has served, so one worker's word that it is missing is checked.
};

struct SourceLookups::ListingFailure {
  std::string reason = {};  // It is "" if no worker has answered.
  std::string message = {};
};

namespace {

// A store that has not answered by then counts as down.
constexpr Duration kListingLimit = std::chrono::seconds(8);
constexpr Duration kListingCallLimit = kListingLimit + std::chrono::seconds(2);

std::vector<Keeper> listing_workers(const BaseWorkers& base) {
  std::vector<Keeper> workers;
  base.for_each_worker(nullptr, [&](const WorkerPtr& worker, BaseWorkers::WorkerState state) {
    if (state.is_usable) workers.push_back({worker, true, false});
  });
  return workers;
}

http::Request listing_request(const std::string& uri, const json::value& terms) {
  const json::object body{{"source", json::object{{"uri", uri}}},
                          {"terms", terms},
                          {"listOnly", true},
                          {"listingLimitMs", kListingLimit / std::chrono::milliseconds(1)}};
  return {.method = "POST",
          .target = std::string(placement::kDigestPath),
          .headers = {{"Content-Type", "application/json"}},
          .body = http::text_body(encode_json(body))};
}

json::value folder_terms(const FolderAdapter& adapter) {
  return lora::encode_source_terms({.within = {adapter.within}});
}

// A model that serves nothing may also get a wider reach.
bool needs_other_reach(const GatewayOptions& options, const Tenant* tenant, const Target& known,
                       const FolderAdapter& listed) {
  return reaches_too_far(tenant, known) ||
         (needs_lookup(options, known) &&
          known.model->reach > reach_of(listed.name, listed.uri, std::span(&listed.within, 1)));
}

// The listing is of the present files, so the accepted digest must not bind it.
json::value accepted_terms(const Model& model) {
  json::value terms =
      decode_json(percent_decode(model.terms.view()).value_or("")).value_or(json::object());
  if (terms.is_object()) terms.get_object().erase("digest");
  return terms;
}

}  // namespace

SourceLookups::SourceLookups(const Context& context, SharedState& shared,
                             client::KubeClient& client, http::Transport& agents)
    : context_(context),
      shared_(shared),
      upstream_(context.clock, agents, shared),
      models_(context, shared, client),
      tasks_(context.executor) {}

void SourceLookups::start() {
  tasks_.spawn("start lookups", start_lookups());
  if (shared_.options.folders.empty()) return;
  tasks_.spawn("store the uses of the models of folders", models_.store_uses());
  tasks_.spawn("review the models of folders", models_.review());
}

Task<> SourceLookups::stop() {
  return tasks_.stop();
}

std::optional<LookupResult> SourceLookups::look_up(Lookup::Purpose purpose, const Target& target,
                                                   const Tenant* tenant,
                                                   const std::string& connection, SteadyTime now) {
  const Model& model = *target.model;
  const kinds::Folder* folder = kinds::find_folder(shared_.options.folders, model.name);
  Lookup lookup{tenant != nullptr ? tenant->name : "", model.name, connection,
                folder != nullptr ? folder->name_prefix : "", purpose};
  if (purpose == Lookup::Purpose::kOverdue) {
    const SteadyTime woke_at = target.base->demand().idle_changed_at;
    lookup.occasion = fmt::format("{} {}", woke_at.time_since_epoch().count(),
                                  model.used_at.time_since_epoch().count());
  }
  std::optional<LookupResult> result;
  {
    const MutexLock lock(mutex_);
    result = lookups_.ask(lookup, now);
  }
  if (!result) net::post(context_.executor, [wake = lookups_changed_] { wake->notify_all(); });
  if (result && model.is_placeholder() && result->error && result->error->status == 404) {
    // This error suggests a similar name.
    const auto known = find_allowed(shared_.router, tenant, model.name);
    return known ? LookupResult() : LookupResult{known.error()};
  }
  return result;
}

Async<> SourceLookups::start_lookups() {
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

Async<> SourceLookups::run_lookup(Lookup lookup) {
  const bool is_overdue = lookup.purpose == Lookup::Purpose::kOverdue;
  auto looking = is_overdue ? compare_files(lookup.name) : find_files(lookup.name, lookup.tenant);
  LookupResult result = co_await std::move(looking);
  const bool has_news = is_overdue || result.error;
  {
    const MutexLock lock(mutex_);
    lookups_.finish(lookup, std::move(result), context_.clock.now());
  }
  if (has_news) shared_.router.held().wake(lookup.name);
  lookups_changed_->notify_all();
  co_return Result<>();
}

Task<SourceLookups::Listed> SourceLookups::list(Listable source) {
  ListingFailure failure;
  for (const WorkerPtr& worker : likely_keepers(listing_workers(*source.base), source.name)) {
    auto calling = upstream_.call_worker(worker, listing_request(source.uri, source.terms));
    const Result<Answer> answer =
        co_await with_timeout(context_.clock, kListingCallLimit, "", std::move(calling));
    const json::value body = decode_json(answer ? answer->start : "").value_or(nullptr);
    if (answer && answer->response.status == 200) co_return string_at(body, "revision");
    const kinds::ReasonTraits& reason = kinds::find_reason(string_at(body, "reason"));
    if (!reason.is_failure()) continue;
    const std::string message = lora::worker_text(string_at(body, "message"));
    if (reason.word != kinds::Reason::kSourceNotFound) {
      context_.log.warning(
          "Failed to list the source of an adapter",
          {{"model", source.name}, {"reason", std::string(reason.word)}, {"error", message}});
    }
    failure = {std::string(reason.word), without_location(message, source.uri, source.name)};
    // Another worker may have the volume or the credentials that this one lacks.
    const bool may_be_workers =
        reason.word == kinds::Reason::kSourceDenied ||
        (reason.word == kinds::Reason::kSourceNotFound && source.is_known) ||
        (reason.word == kinds::Reason::kSourceUnavailable && source.uri.starts_with("file:"));
    if (!may_be_workers) break;
  }
  co_return std::unexpected(std::move(failure));
}

Task<SourceLookups::Listed> SourceLookups::list_confined(FolderAdapter* adapter, TenantPtr tenant) {
  const kinds::Folder folder = *kinds::find_folder(shared_.options.folders, adapter->name);
  const std::vector<std::size_t> reaches =
      reaches_to_try(folder, adapter->name, tenant.get(), shared_.keys.named());
  Listed listed;
  for (const std::size_t reach : reaches) {
    adapter->within = prefix_with_reach(folder, adapter->name, reach);
    Listable source{adapter->name, adapter->uri, folder_terms(*adapter), adapter->base};
    listed = co_await list(std::move(source));
    if (listed || listed.error().reason != kinds::Reason::kSourceDenied) break;
  }
  co_return listed;
}

Task<LookupResult> SourceLookups::find_files(std::string name, std::string tenant_name) {
  std::optional<FolderAdapter> adapter = find_adapter(shared_, name);
  if (!adapter || !adapter->base) co_return LookupResult();
  const TenantPtr tenant = shared_.keys.find(tenant_name).value_or(nullptr);
  const Listed listed = co_await list_confined(&*adapter, tenant);
  const bool is_missing = !listed && listed.error().reason == kinds::Reason::kSourceNotFound;
  const char* outcome = listed ? "found" : "failed";
  context_.metrics
      .counter("dynamod_gateway_folder_lookups_total",
               "Names that were looked up under --adapters-from.",
               {{"result", is_missing ? "missing" : outcome}})
      .add();
  const std::optional<Target> known = shared_.router.find(name);
  if (listed && !known) co_return co_await models_.create(*adapter);
  if (listed && !known->model) co_return LookupResult();
  if (listed && needs_other_reach(shared_.options, tenant.get(), *known, *adapter))
    co_return co_await change_reach(known->model, adapter->within, *listed);
  if (listed) co_return co_await request_update(known->model, *listed);
  const ListingFailure& failure = listed.error();
  // Some stores refuse to list what does not exist.
  if (known && known->model && known->model->gone_at &&
      failure.reason == kinds::Reason::kSourceDenied)
    co_return LookupResult{unusable_model(*known->model)};
  if (failure.reason.empty())
    co_return LookupResult{.cause = "no worker has answered whether its folder has it"};
  co_return LookupResult{unusable_folder(name, failure.reason, failure.message)};
}

// The accepted version may have come through a link that `within` forbids, unless it is the one
// that was just listed under that prefix. The model keeps its versions either way.
Task<LookupResult> SourceLookups::change_reach(ModelPtr model, std::string within,
                                               std::string revision) {
  const bool is_proven = !model->is_accepted || revision == model->version.revision;
  if (is_proven) {
    co_await models_.confine(model, within);
    co_return LookupResult{.cause = "its DynamoModel has not been edited yet"};
  }
  if (!model->has_judged(revision)) co_return co_await request_update(model, revision);
  co_return LookupResult{folder_misconfigured(
      model->name,
      "its serving version is not the one in its directory, and was read before this key's limit "
      "on links applied. Write new files there, or ask an administrator to delete its model")};
}

// The operator looks at a declared model's source by itself when the workers wake.
Task<LookupResult> SourceLookups::compare_files(std::string name) {
  const SteadyTime limit = context_.clock.now() + kOverdueWait;
  const Target target = shared_.router.find(name).value_or(Target());
  const ModelPtr model = target.model;
  if (!model || !target.base || model->followed_uri.empty()) co_return LookupResult();
  Listable source{name, model->followed_uri.str(), accepted_terms(*model), target.base, true};
  const Listed listed = co_await list(std::move(source));
  const std::string revision = listed.value_or("");
  const std::string reason = listed ? "" : listed.error().reason;
  const bool is_missing = reason == kinds::Reason::kSourceNotFound;
  const bool may_be_gone =
      is_missing || (model->is_from_folder && reason == kinds::Reason::kSourceDenied);
  // Half an upload and a store that is down leave the accepted version serving.
  if (!may_be_gone && (revision.empty() || model->has_judged(revision))) co_return LookupResult();
  if (model->is_from_folder && !shared_.options.folders.empty())
    co_await request_look(model, revision);
  if (is_missing && model->is_from_folder)
    co_return LookupResult{unusable_folder(name, reason, "")};
  co_return LookupResult{.awaited = LookupResult::Awaited{revision, limit}};
}

Task<LookupResult> SourceLookups::request_update(ModelPtr model, std::string revision) {
  const LookupResult pending{.cause = "the operator has not accepted its present files yet"};
  const bool is_first = !model->is_accepted && !model->gone_at;
  const bool is_current = is_first ? model->source_failure.empty()
                                   : model->is_accepted && revision == model->version.revision;
  if (!model->is_from_folder || is_current) co_return pending;
  // All gateways write the same value for one set of files, so it counts as one request.
  const std::string request = ".." + revision;
  const bool is_refused = is_first ? model->handled_request == request
                                   : !revision.empty() && model->declined_revision == revision;
  const std::string_view reason = model->source_failure;
  if (is_refused) {
    // The store has just answered, so the operator's next attempt may succeed.
    const bool may_pass = reason.empty() || reason == kinds::Reason::kSourceUnavailable ||
                          reason == kinds::Reason::kSourceNotFound;
    if (!may_pass)
      co_return LookupResult{unusable_folder(model->name, reason, model->failure_message)};
    // The operator has found that the accepted files are lost, and will not take the present ones.
    if (!is_first && !model->gone_at && reason.empty() && model->is_down)
      co_return LookupResult{
          unusable_folder(model->name, to_string(kinds::Reason::kSourceChanged), "")};
    if (!model->gone_at) co_return pending;
  }
  auto writing = is_first ? models_.annotate(model, kinds::kReconcileAnnotation, request)
                          : request_look(model, revision);
  co_await std::move(writing);
  co_return pending;
}

// If the write fails, the operator's next regular look finds the files.
Task<> SourceLookups::request_look(ModelPtr model, std::string revision) {
  const std::string request = fmt::format("{} {}", format_time(context_.clock.wall()), revision);
  co_await models_.annotate(std::move(model), kinds::kLookAnnotation, request);
}

}  // namespace dynamod::gateway
