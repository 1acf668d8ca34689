// Every write names the version of the object that it has read, so that calls through several
// gateways cannot undo each other. Success is read from the agents' holdings, and failure from the
// model's status.
#include "gateway/publishing/publication.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "base/text/timestamp.h"
#include "base/with_timeout.h"
#include "gateway/publishing/keepers.h"
#include "gateway/requests/errors.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kinds/model/reasons.h"
#include "kinds/model/warnings.h"
#include "kube/wire/merge_difference.h"

namespace dynamod::gateway {

namespace {

using kinds::DynamoModel;

constexpr Duration kWritePause = std::chrono::milliseconds(50);
constexpr Duration kWriteLimit = std::chrono::seconds(10);
constexpr Duration kStatusPeriod = std::chrono::milliseconds(500);
constexpr Duration kCatalogueLimit = std::chrono::seconds(5);
// Once one worker keeps the version, a second that hangs may delay the call by this much.
constexpr Duration kSecondCopyLimit = std::chrono::seconds(6);
// This is long enough for another operator to take over the lease.
constexpr Duration kOperatorLimit = std::chrono::seconds(30);
// The version already serves, so a slow API server must not hold up the answer.
constexpr Duration kWarningsLimit = std::chrono::seconds(1);

// The status may already describe the version of a later call.
void add_answer_warnings(const DynamoModel& model, std::string_view digest, json::object& answer) {
  if (!model.status.accepted || model.status.accepted->digest != digest) return;
  const std::vector<std::string> warnings = kinds::warnings_of(model);
  if (!warnings.empty()) answer["warnings"] = json::value_from(warnings);
}

// Replaces only the fields that a call owns. Users may have edited others, such as the placement.
kinds::DynamoModelSpec with_content(kinds::DynamoModelSpec spec, const kinds::ModelSource& from) {
  if (!spec.source) spec.source.emplace();
  spec.source->uri = from.uri;
  spec.source->digest = from.digest;
  spec.source->within = from.within;
  return spec;
}

ApiError replaced_meanwhile(std::string_view name) {
  return {409, "publication_replaced",
          fmt::format("Another call has replaced or unloaded {} meanwhile.", in_quotes(name))};
}

ApiError has_canary(std::string_view name) {
  return {409, "model_has_canary",
          fmt::format("{} has a canary, which would answer some of its requests. Promote or abort "
                      "that first, or choose another name.",
                      in_quotes(name)),
          "lora_name"};
}

std::int32_t copies_to_await(const kinds::DynamoModelSpec& spec) {
  return spec.policy() == kinds::PlacementPolicy::kAll
             ? kPublishedCopies
             : std::min(kPublishedCopies, spec.placement->kept_copies());
}

ApiError keeps_no_copies(const DynamoModel& model) {
  return {
      409, "model_keeps_no_copies",
      fmt::format("{} keeps no copies, so a new version could be lost with the trainer's files. "
                  "Run `kubectl dynamo set {} --replicas {}`, or choose another name.",
                  in_quotes(model.spec.model_name), model.metadata.name, kPublishedCopies),
      "lora_name"};
}

}  // namespace

Publication::Publication(const Context& context, SharedState& shared, client::KubeClient& client,
                         const TrainerCall& call, SteadyTime end)
    : context_(context),
      shared_(shared),
      client_(client),
      call_(call),
      key_{shared.options.name_space, published_object(call.name)},
      end_(end),
      id_(format_micro_time(context.clock.wall())) {}

Task<> Publication::begin() {
  at_begin_ = (co_await read()).value_or(std::nullopt);
  if (at_begin_ && at_begin_->metadata.deleting()) at_begin_.reset();
}

Task<CallResult> Publication::load(BasePtr base, std::string digest) {
  kinds::DynamoModelSpec wanted{
      .model_name = call_.name,
      .base_model_name = base->name(),
      .model_type = kinds::ModelType::kLora,
      .source = kinds::ModelSource{.uri = call_.uri, .digest = digest, .within = call_.within},
      .placement = kinds::Placement{.policy = kinds::PlacementPolicy::kOnDemand,
                                    .replicas = kPublishedCopies}};
  if (const kube::Verdict verdict = kinds::validate_spec(wanted); !verdict.ok()) {
    co_return std::unexpected(not_published(
        call_, {word_of(kinds::Reason::kInvalidSpec), kube::problems_text(verdict.problems)}));
  }
  Step step = co_await write(std::move(wanted));
  if (step) step = co_await await_copies(std::move(base));
  if (step) {
    json::object answer{{"status", "success"}, {"lora_name", call_.name}, {"digest", digest}};
    const Result<Found> stored =
        co_await with_timeout(context_.clock, kWarningsLimit, "the API server", read());
    if (stored && *stored) add_answer_warnings(**stored, digest, answer);
    co_return answer;
  }
  const bool is_restored = co_await restore();
  if (!is_restored) {
    step.error().message +=
        " The previous state is not restored yet, so this version may be served.";
    context_.log.warning("Failed to restore a published model", {{"model", key_.text()}});
  }
  co_return std::unexpected(std::move(step).error());
}

Task<CallResult> Publication::unload() {
  const auto edit = [this, has_tried = false](const Found& model) mutable -> Decision {
    // Another graph's gateway may have a publisher of the same name.
    const bool is_there = model && is_own(*model) && !model->metadata.deleting() &&
                          (shared_.options.base_models.empty() ||
                           shared_.router.find_base(model->spec.base_model_name));
    has_tried |= is_there;
    if (has_tried) return Change{is_there ? Change::Kind::kDelete : Change::Kind::kNone};
    return std::unexpected(ApiError{
        404, "model_not_found",
        fmt::format("This publisher has no adapter {}.", in_quotes(call_.name)), "lora_name"});
  };
  CO_CHECK(co_await update_object(edit));
  const bool is_gone = co_await await_catalogue(INT64_MAX);
  if (!is_gone)
    co_return std::unexpected(
        call_unavailable("The model is deleted, but this gateway still serves it"));
  co_return json::object{{"status", "success"}, {"lora_name", call_.name}};
}

Async<std::optional<DynamoModel>> Publication::read() {
  Result<DynamoModel> model = co_await client_.get<DynamoModel>(key_);
  if (model) co_return std::optional(*std::move(model));
  if (model.error().kind == Error::Kind::kNotFound) co_return std::optional<DynamoModel>();
  co_return std::unexpected(std::move(model).error());
}

Task<std::expected<Publication::Found, ApiError>> Publication::update_object(
    std::function<Decision(const Found&)> edit) {
  Clock& clock = context_.clock;
  for (SteadyTime limit = clock.now() + kWriteLimit;;) {
    Result<Found> result = co_await read();
    if (result) {
      CO_TRY(Change change, edit(*result));
      if (change.kind == Change::Kind::kLater) {
        co_await clock.sleep_for(kWritePause * 2);
        limit = clock.now() + kWriteLimit;
        continue;
      }
      result = co_await apply(*std::move(result), std::move(change));
    }
    if (result) co_return *std::move(result);
    if (!is_worth_repeating(result.error()) || clock.now() >= limit)
      co_return std::unexpected(failed(result.error()));
    co_await clock.sleep_for(kWritePause);
  }
}

Async<Publication::Found> Publication::apply(Found found, Change change) {
  if (change.kind == Change::Kind::kDelete) {
    const client::RemoveOptions options{.resource_version = found->metadata.resource_version};
    CO_CHECK(co_await client_.remove<DynamoModel>(key_, options));
  }
  if (change.kind != Change::Kind::kStore) co_return Found();
  auto writing = found ? patch(*std::move(found), change.spec) : create(change.spec);
  Result<DynamoModel> stored = co_await std::move(writing);
  // A write without an answer may have arrived. But if another call has written first, perhaps the
  // same version, that one must not be undone.
  const bool has_lost = !stored && (stored.error().kind == Error::Kind::kConflict ||
                                    stored.error().kind == Error::Kind::kAlreadyExists);
  if (change.needs_undo) undo_ = has_lost ? Undo::kNothing : Undo::kUnlessRepeated;
  CO_TRY(found, std::move(stored));
  co_return found;
}

Publication::Decision Publication::plan_write(const Found& found,
                                              const kinds::DynamoModelSpec& wanted) {
  if (found && !is_own(*found)) return std::unexpected(name_taken(call_.name));
  if (is_overtaken(found)) return std::unexpected(replaced_meanwhile(call_.name));
  if (found && found->metadata.deleting()) {
    if (context_.clock.now() < end_ && !shared_.is_cutting) return Change{Change::Kind::kLater};
    return std::unexpected(call_unavailable("The name's last version is still being unloaded"));
  }
  if (found && found->spec.base_model_name != wanted.base_model_name)
    return std::unexpected(name_taken(call_.name));
  if (found && found->spec.canary) return std::unexpected(has_canary(call_.name));
  if (found && copies_to_await(found->spec) == 0) return std::unexpected(keeps_no_copies(*found));
  written_.spec = found ? with_content(found->spec, *wanted.source) : wanted;
  const bool changes = !found || found->spec.source != written_.spec.source;
  if (changes) previous_ = found ? serving_source(*found) : std::nullopt;
  return Change{Change::Kind::kStore, written_.spec, changes};
}

Task<Publication::Step> Publication::write(kinds::DynamoModelSpec wanted) {
  written_.spec = wanted;
  const auto edit = [&](const Found& found) { return plan_write(found, wanted); };
  CO_TRY(Found stored, co_await update_object(edit));
  written_ = *std::move(stored);
  written_at_ = context_.clock.now();
  co_return Step();
}

Async<DynamoModel> Publication::create(kinds::DynamoModelSpec spec) {
  DynamoModel model{.spec = std::move(spec)};
  model.metadata.ns = key_.ns;
  model.metadata.name = key_.name;
  model.metadata.labels.emplace(kinds::kPublishedLabel, "true");
  model.metadata.annotations = call_annotations();
  return client_.create(std::move(model));
}

Async<DynamoModel> Publication::patch(DynamoModel model, kinds::DynamoModelSpec spec) {
  const json::value annotations = json::value_from(call_annotations());
  json::value change{{"metadata", json::object{{"annotations", annotations}}},
                     {"spec", kube::merge_difference(kube::to_json(model.spec).get_object(),
                                                     kube::to_json(spec).get_object())}};
  return client_.merge_patch<DynamoModel>(key_, std::move(change),
                                          {.resource_version = model.metadata.resource_version});
}

kube::Labels Publication::call_annotations() const {
  return {{std::string(kinds::kPublisherAnnotation), call_.publisher()},
          {std::string(kinds::kUsedAtAnnotation), format_time(context_.clock.wall())},
          {std::string(kinds::kLastCallAnnotation), id_}};
}

Task<Publication::Step> Publication::await_copies(BasePtr base) {
  const Clock& clock = context_.clock;
  const kinds::DynamoModelSpec& spec = written_.spec;
  SteadyTime lacked_copy_at = clock.now();
  const std::string source = sha256_hex(call_.uri);
  for (SteadyTime next_check = clock.now() + kStatusPeriod;;) {
    const ModelPtr model = served();
    std::vector<Keeper> keepers;
    if (model && model->is_accepted && model->version.uid == written_.metadata.uid &&
        model->observed_generation >= written_.metadata.generation &&
        model->version.source == source && model->version.digest == spec.source->digest) {
      keepers = without_failed(base->keepers(&model->version), endpoints_);
    }
    if (!is_kept(keepers, 1)) lacked_copy_at = clock.now();
    if (is_kept(keepers, copies_to_await(spec)) || clock.now() - lacked_copy_at >= kSecondCopyLimit)
      co_return Step();
    if (shared_.is_cutting) co_return std::unexpected(not_ready("stopping"));
    if (clock.now() < next_check) {
      co_await shared_.router.held().wait(context_, call_.name,
                                          std::min(kWritePause, next_check - clock.now()));
      continue;
    }
    CO_CHECK(co_await check_progress(base.get(), is_kept(keepers, 1)));
    next_check = clock.now() + kStatusPeriod;
  }
}

Task<Publication::Step> Publication::check_progress(const BaseWorkers* base, bool has_copy) {
  const Result<std::optional<DynamoModel>> found = co_await read();
  const SteadyTime now = context_.clock.now();
  if (found && !is_written(*found)) co_return std::unexpected(replaced_meanwhile(call_.name));
  if (now >= end_) {
    co_return std::unexpected(call_unavailable(
        fmt::format("The workers have not loaded {} in time", in_quotes(call_.name))));
  }
  if (!found) co_return Step();  // the workers may get there without the API server
  const DynamoModel& model = **found;
  if (model.status.observed_generation < written_.metadata.generation &&
      now - written_at_ >= kOperatorLimit)
    co_return std::unexpected(
        call_unavailable("dynamod's operator does not respond; check that it runs"));
  const std::optional<Target> owner = shared_.router.find(call_.name);
  const bool is_free = !owner || (owner->model && owner->model->is_from_folder);
  if (!is_free && owner->is_accepted() && !served())
    co_return std::unexpected(name_taken(call_.name));

  if (copies_to_await(model.spec) == 0) co_return std::unexpected(keeps_no_copies(model));
  if (model.status.observed_generation >= written_.metadata.generation)
    endpoints_.assign(model.status.endpoints.begin(), model.status.endpoints.end());
  const std::optional<LoadFailure> failure = failure_of(model);
  if (!failure || has_copy) co_return Step();
  // The operator replaces workers that are lost or fail, so one worker's failure is not final.
  const bool is_of_workers =
      !failure->pod.empty() ||
      (failure->reason == kinds::Reason::kUpdateFailed && !endpoints_.empty());
  if (is_of_workers && !is_hopeless(base->keepers(nullptr), endpoints_)) co_return Step();
  if (wait_.gives_up(failure->reason, kPublishingPatience, now)) {
    if (undo_ != Undo::kNothing) undo_ = Undo::kAlways;
    co_return std::unexpected(not_published(call_, *failure));
  }
  // Late files usually appear before the operator's next retry, so ask it to retry now. Other
  // failures are not retried early, because the load may have crashed an engine.
  if (kinds::find_reason(failure->reason).link != kinds::Link::kSource) co_return Step();
  const json::object request{
      {kinds::kReconcileAnnotation, format_milli_time(context_.clock.wall())}};
  json::value change{{"metadata", json::object{{"annotations", request}}}};
  const client::PatchOptions options{.uid = model.metadata.uid};
  (void)co_await client_.merge_patch<DynamoModel>(key_, std::move(change), options);
  co_return Step();
}

Task<bool> Publication::restore() {
  if (undo_ == Undo::kNothing) co_return true;
  bool is_ours = false;
  const auto edit = [&](const Found& found) -> Decision {
    is_ours = is_written(found) && (undo_ == Undo::kAlways ||
                                    found->metadata.annotation(kinds::kLastCallAnnotation) == id_);
    if (!is_ours) return Change();
    if (!previous_) return Change{Change::Kind::kDelete};
    return Change{Change::Kind::kStore, with_content(found->spec, *previous_)};
  };
  const std::expected<Found, ApiError> stored = co_await update_object(edit);
  if (!stored || !is_ours) co_return stored.has_value();
  (void)co_await await_catalogue(*stored ? (*stored)->metadata.generation : INT64_MAX);
  const ModelPtr model = served();
  co_return !model || (previous_ && model->version.digest == previous_->digest);
}

Task<bool> Publication::await_catalogue(std::int64_t generation) {
  for (const SteadyTime limit = context_.clock.now() + kCatalogueLimit;;) {
    const ModelPtr model = served();
    if (!model || model->observed_generation >= generation) co_return true;
    if (context_.clock.now() >= limit) co_return false;
    co_await shared_.router.held().wait(context_, call_.name, kStatusPeriod);
  }
}

// Calls are ordered by their start times. Gateways' clocks may differ, so the times are compared
// only if the other call wrote while this one was running.
bool Publication::is_overtaken(const std::optional<DynamoModel>& model) const {
  if (!model || model->metadata.deleting()) return at_begin_.has_value();
  const std::string_view last = model->metadata.annotation(kinds::kLastCallAnnotation);
  const bool is_new =
      !at_begin_ || at_begin_->metadata.annotation(kinds::kLastCallAnnotation) != last;
  return is_new && last > id_ &&
         !(model->spec.source && model->spec.source->has_content_of(*written_.spec.source));
}

// The spec may be that of another call, which has not succeeded yet.
std::optional<kinds::ModelSource> Publication::serving_source(const DynamoModel& model) const {
  const std::optional<kinds::AcceptedVersion>& accepted = model.status.accepted;
  if (!accepted) return std::nullopt;
  const ModelPtr known = served();
  if (!known || known->uri.empty() || known->version.source != accepted->source_hash)
    return model.spec.source;
  return kinds::ModelSource{
      .uri = known->uri.str(), .digest = accepted->digest, .within = accepted->within};
}

bool Publication::is_own(const DynamoModel& model) const {
  return model.metadata.annotation(kinds::kPublisherAnnotation) == call_.publisher() &&
         model.spec.model_name == call_.name;
}

bool Publication::is_written(const std::optional<DynamoModel>& model) const {
  const std::string& uid = written_.metadata.uid;  // "" if the write got no answer
  return model && is_own(*model) && !model->metadata.deleting() &&
         (uid.empty() || model->metadata.uid == uid) && model->spec.source == written_.spec.source;
}

ModelPtr Publication::served() const {
  const std::optional<Target> target = shared_.router.find(call_.name);
  return target && target->model && target->model->object == key_.name ? target->model : nullptr;
}

ApiError Publication::failed(const Error& error) const {
  context_.log.warning("Failed to change a published model",
                       {{"model", key_.text()}, {"error", error.message}});
  return api_server_failed(call_, error);
}

}  // namespace dynamod::gateway
