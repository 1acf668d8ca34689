// `dynamod apply`: applies manifests as kubectl does, and waits for their adapters as `add` does.
#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/demo_advice.h"
#include "cli/plugin/model_follower.h"
#include "cli/plugin/namespace_workers.h"
#include "kinds/model/assessment.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kinds/model/proposal.h"
#include "kinds/model/reasons.h"
#include "kube/client/apply_plan.h"
#include "kube/client/manifest_apply.h"
#include "kube/documents.h"
#include "local/up/manifest_input.h"
#include "ui/plugin/new_model.h"
#include "ui/view_text.h"

namespace dynamod::plugin {
namespace {

using overview::AwaitedModel;

struct AppliedModels {
  std::map<std::string, std::vector<AwaitedModel>> awaited = {};  // The key is a namespace.
  std::vector<kube::ObjectKey> unchecked = {};                    // No worker would load these.
  std::vector<kube::ObjectKey> parked = {};
};

// A check downloads and loads the adapter. More models than this are checked at their first
// request.
constexpr std::size_t kCheckedAtOnceMax = 16;
// Most applies change little, and end before their progress would be worth reading.
constexpr Duration kQuietApply = std::chrono::seconds(2);
// A namespace whose turn comes after --timeout gets this long to be read.
constexpr Duration kLastReadLimit = std::chrono::seconds(5);
// A definition that an earlier command has applied gets this long to be served.
constexpr Duration kEarlierDefinitionLimit = std::chrono::seconds(1);

client::DryRun dry_run_of(const Arguments& arguments) {
  const std::string word = arguments.text("--dry-run");
  if (word == "client") return client::DryRun::kClient;
  return word == "server" ? client::DryRun::kServer : client::DryRun::kNone;
}

std::string effect_text(client::ApplyEffect effect, client::DryRun dry_run) {
  if (dry_run == client::DryRun::kNone) return "applied";
  constexpr std::array kEffectWords = {"created", "configured", "unchanged"};
  return fmt::format("{} ({}dry run)", kEffectWords.at(std::to_underlying(effect)),
                     dry_run == client::DryRun::kServer ? "server " : "");
}

// Whether the remaining objects would only meet the same error.
Task<bool> ends_apply(Session& session, Error error) {
  if (error.kind == Error::Kind::kUnauthorized) co_return true;
  if (error.kind != Error::Kind::kUnavailable && !error.is_timeout()) co_return false;
  const client::RawCall call{"GET", "/version"};
  const Result<json::value> version = co_await session.client().call(call);
  co_return !version && version.error().kind != Error::Kind::kForbidden;
}

// A dry run on the client does not reach the webhook, so its rules for models are applied here.
Async<client::AppliedManifest> apply_checked(client::ApplyTarget target, local::Manifest manifest,
                                             std::string ns) {
  CO_TRY(client::AppliedManifest applied,
         co_await client::apply_manifest(target, manifest.file, std::move(manifest.object), ns));
  const auto& [kind, key] = applied.key;
  if (target.dry_run != client::DryRun::kClient || kind != kinds::DynamoModel::kType.kind)
    co_return applied;
  const kube::Verdict verdict = kinds::validate_model_json(applied.stored, nullptr);
  applied.warnings = verdict.warnings;
  if (verdict.ok()) co_return applied;
  co_return fail(Error::Kind::kInvalid, fmt::format("{}: {} {}: {}", manifest.file, kind, key.name,
                                                    kube::problems_text(verdict.problems)));
}

void await_if_adapter(const client::AppliedManifest& applied, AppliedModels& models) {
  const auto& [kind, key] = applied.key;
  if (kind != kinds::DynamoModel::kType.kind) return;
  std::vector<kube::Problem> ignored;
  const auto model = kube::from_json<kinds::DynamoModel>(applied.stored, ignored);
  if (model.spec.model_type != kinds::ModelType::kLora || model.spec.suspend) return;
  models.awaited[key.ns].push_back({.name = key.name, .uid = model.metadata.uid});
  if (kinds::is_parked(model.metadata)) {
    models.parked.push_back(key);
  } else if (ui::awaits_first_load(model) && kinds::assess(model).health != kinds::Health::kIdle) {
    // A manifest that has not changed wakes no workers.
    models.unchecked.push_back(key);
  }
}

// The annotations are no part of the manifests, so that a later apply does not remove them.
Async<> request_loads(Session& session, std::vector<kube::ObjectKey> keys) {
  json::object annotations;
  annotations[kinds::kRetryAnnotation] = format_micro_time(session.clock().wall());
  annotations[kinds::kParkedAnnotation] = nullptr;
  json::object patch;
  make_object(patch, "metadata")["annotations"] = std::move(annotations);
  const json::value body = std::move(patch);
  const client::PatchOptions options;
  for (const kube::ObjectKey& key : keys)
    CO_CHECK(co_await session.client().merge_patch<kinds::DynamoModel>(key, body, options));
  co_return Result<>();
}

// Goes on after a refused object, and fails at the end.
Async<AppliedModels> apply_all(Session& session, std::vector<local::Manifest> manifests,
                               client::DryRun dry_run) {
  const bool has_definitions = std::ranges::any_of(manifests, [](const local::Manifest& each) {
    return text_in(each.object, "kind") == kube::kDefinitions.kind;
  });
  auto lookup =
      has_definitions ? client::KindLookup() : client::KindLookup(kEarlierDefinitionLimit);
  const ui::ShellCommands commands = session.commands();
  const client::ApplyTarget target{.clock = session.clock(),
                                   .transport = session.transport(),
                                   .access = session.access(),
                                   .kinds = lookup,
                                   .creates_namespaces = commands.data_dir.has_value(),
                                   .only_namespace = commands.ns,
                                   .field_manager = std::string(client::kUserApplyManager),
                                   .dry_run = dry_run};
  AppliedModels models;
  std::size_t refused = 0;
  for (std::size_t i = 0; i < manifests.size(); ++i) {
    auto applied = co_await apply_checked(target, std::move(manifests[i]), session.ns());
    if (!applied) {
      const std::size_t left = manifests.size() - i - 1;
      const bool is_final = co_await ends_apply(session, applied.error());
      if (is_final && left > 0)
        applied.error().message += fmt::format("\n{} more were not tried.", left);
      if (is_final || manifests.size() == 1) co_return std::unexpected(applied.error());
      Session::note("Error: " + applied.error().message);
      ++refused;
      continue;
    }
    CO_CHECK(Session::print(fmt::format("{} {}\n", cli::object_name(applied->key, session.ns()),
                                        effect_text(applied->effect, dry_run))));
    for (const std::string& warning : applied->warnings) Session::note("Warning: " + warning);
    await_if_adapter(*applied, models);
  }
  if (refused == 0) co_return models;
  const bool has_applied = dry_run == client::DryRun::kNone && refused < manifests.size();
  co_return fail(Error::Kind::kInvalid,
                 fmt::format("{} of {} objects {} refused{}", refused, manifests.size(),
                             refused == 1 ? "was" : "were",
                             has_applied ? "; the others are applied, and not waited for" : ""));
}

Result<> report_applied(const Session& session, const std::string& ns, const AwaitedModel& model) {
  const std::string object = cli::object_name({"DynamoModel", {ns, model.name}}, session.ns());
  if (model.state == AwaitedModel::State::kReady) {
    CHECK_OK(Session::print(fmt::format("{} {}\n", object, overview::ready_text(model.last))));
    note_answer_warnings(model.last);
  } else if (model.state == AwaitedModel::State::kDeleted) {
    Session::note(object + " was deleted");
  } else {
    Session::note(fmt::format(
        "{} is not ready{}. {}\n  run: {}", object,
        model.state == AwaitedModel::State::kWaiting ? " within --timeout" : "",
        overview::cause_text(model), session.commands().in(ns).plugin({"why", model.name})));
  }
  return {};
}

// Returns whether the models are ready, or only lack the first workers, which may be applied next.
Async<bool> await_applied(Session& session, FollowRequest request) {
  CO_TRY(const FollowedModels followed, co_await follow_models(session, request));
  if (!followed.outage.empty()) {
    co_return fail(Error::Kind::kUnavailable,
                   "the models cannot be followed; --wait=false does not try. " + followed.outage);
  }
  bool has_failure = false;
  bool lacks_workers = false;
  std::string advice;
  for (const AwaitedModel& model : followed.models) {
    CO_CHECK(report_applied(session, request.ns, model));
    if (model.last.canary && advice.empty())
      advice = demo_canary_advice(session, model.last.canary->reason);
    if (model.state == AwaitedModel::State::kReady) continue;
    const bool is_alone = model.state != AwaitedModel::State::kDeleted &&
                          model.last.reason == kinds::Reason::kNoEndpoints;
    (is_alone ? lacks_workers : has_failure) = true;
  }
  if (!advice.empty()) Session::note(advice);
  if (has_failure || !lacks_workers) co_return !has_failure;
  const bool has_workers = co_await has_any_workers(&session.client(), request.ns);
  co_return !has_workers;
}

Async<> run_apply(std::shared_ptr<local::Manifests> manifests, Session& session,
                  Arguments arguments) {
  for (const std::string& warning : manifests->warnings) Session::note("Warning: " + warning);
  const client::DryRun dry_run = dry_run_of(arguments);
  CO_TRY(AppliedModels applied,
         co_await apply_all(session, std::move(manifests->objects), dry_run));
  if (dry_run != client::DryRun::kNone) co_return Result<>();
  CO_CHECK(co_await request_loads(session, applied.parked));
  if (applied.unchecked.size() <= kCheckedAtOnceMax)
    CO_CHECK(co_await request_loads(session, applied.unchecked));
  if (!arguments.is_on("--wait")) co_return Result<>();
  session.on_interrupt(
      fail(Error::Kind::kCancelled, "interrupted; everything is applied, and stays"));
  const Duration timeout = arguments.duration("--timeout");
  const SteadyTime end = session.clock().now() + timeout;
  bool is_success = true;
  for (auto& [ns, models] : applied.awaited) {
    const FollowRequest request{
        .ns = ns,
        .models = std::move(models),
        .limit = std::max<Duration>(end - session.clock().now(), std::min(timeout, kLastReadLimit)),
        .quiet_for = kQuietApply};
    CO_TRY(const bool is_ready, co_await await_applied(session, request));
    is_success = is_success && is_ready;
  }
  if (is_success) co_return Result<>();
  co_return fail(Error::Kind::kInvalid, "everything is applied, but not every model is ready");
}

}  // namespace

SessionCommand apply_command() {
  const auto manifests = std::make_shared<local::Manifests>();
  const auto read = [manifests](const Arguments& arguments) -> Result<> {
    cli::UpOptions files;
    files.manifests = arguments.list("--filename");
    files.recursive = arguments.is_on("--recursive");
    TRY(*manifests, cli::load_manifests(files, "dynamod apply"));
    return {};
  };
  return {
      .name = "apply",
      .help = "apply manifests as kubectl does, and wait for their adapters",
      .arguments = {{.name = "-f,--filename",
                     .help = "a file, a directory, a URL, or - for standard input; may be repeated",
                     .required = true,
                     .completes = Completes::kFiles,
                     .repeats = cli::Repeats::kYes},
                    {.name = "-R,--recursive",
                     .help = "also read the subdirectories of -f",
                     .type = ValueType::kSwitch},
                    {.name = "--dry-run",
                     .help =
                         "change nothing; with server, the API server also validates the objects",
                     .choices = {"client", "server", "none"},
                     .implied = "client"},
                    {.name = "--wait",
                     .help = "--wait=false returns at once",
                     .type = ValueType::kSwitch,
                     .fallback = "true"},
                    {.name = "--timeout",
                     .help = "how long to wait",
                     .type = ValueType::kDuration,
                     .fallback = "15m"}},
      .examples = {"apply -f support.yaml", "apply -f manifests/ --dry-run=server"},
      .changes = true,
      .read_input = read,
      .run = std::bind_front(run_apply, manifests)};
}

}  // namespace dynamod::plugin
