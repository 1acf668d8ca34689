// `kubectl dynamo add`: validates a model, creates it, and follows it until it is ready.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/model_follower.h"
#include "cli/plugin/source_argument.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kinds/model/proposal.h"
#include "kinds/model/reasons.h"
#include "kinds/weights_pod.h"
#include "protocol/lora/source_uri.h"
#include "ui/plugin/base_models.h"
#include "ui/plugin/model_lookup.h"
#include "ui/plugin/new_model.h"
#include "ui/rollout/edits.h"
#include "ui/rollout/model_client.h"
#include "ui/terminal_text.h"

namespace dynamod::plugin {

namespace {

using kinds::DynamoModel;

std::unexpected<Error> add_failure(const Session& session, const std::string& name,
                                   std::string_view what, const std::string& cause) {
  const ui::ShellCommands commands = session.commands();
  return fail(Error::Kind::kUnavailable,
              fmt::format("dynamomodel/{} {}.{}\nThe model stays, and the operator keeps trying.\n"
                          "  to find the cause: {}\n  to remove it:      {}",
                          name, what, cause.empty() ? "" : " " + cause,
                          commands.plugin({"why", name}), commands.plugin({"delete", name})));
}

Result<> report_added(const Session& session, const view::Model& model) {
  if (session.wants_document()) {
    note_answer_warnings(model);
    return {};
  }
  if (model.weights) {
    return Session::print(fmt::format("dynamomodel/{} is verified, with the digest {}.\n",
                                      model.name, ui::terminal_line(model.weights->digest)));
  }
  note_answer_warnings(model);
  return Session::print(fmt::format("dynamomodel/{} {}. Try it:\n  {}\n", model.name,
                                    overview::ready_text(model),
                                    session.commands().plugin({"ask", model.name, "Hello"})));
}

// Shows a new model's progress until it is ready or has failed.
Async<> follow_added(Session& session, DynamoModel model, Duration limit) {
  using State = overview::AwaitedModel::State;
  const std::string name = model.metadata.name;
  session.on_interrupt(add_failure(session, name, "was not ready yet", ""));
  const FollowRequest request{.ns = model.metadata.ns,
                              .models = {{.name = name, .uid = model.metadata.uid}},
                              .only_base = model.spec.base_model_name,
                              .limit = limit};
  CO_TRY(const FollowedModels followed, co_await follow_models(session, request));
  const overview::AwaitedModel& added = followed.models.front();
  if (added.state == State::kReady) co_return report_added(session, added.last);
  if (added.state == State::kDeleted)
    co_return fail(Error::Kind::kNotFound, fmt::format("dynamomodel/{} was deleted", name));
  std::string cause = followed.outage.empty() ? overview::cause_text(added) : followed.outage;
  if (followed.outage.empty() && added.last.reason == kinds::Reason::kNoEndpoints &&
      !added.last.weights) {
    const auto declared = co_await ui::declared_base_models(session.client(), request.ns);
    cause += !added.obstacles.empty() || declared.contains(request.only_base)
                 ? "\n  The model becomes ready when a worker of its base model runs."
                 : "\n  If --base is wrong, remove the model and add it again.";
  }
  co_return add_failure(
      session, name,
      added.state == State::kFailed ? "is not ready" : "is not ready within --timeout", cause);
}

ui::NewModel requested_model(const Arguments& arguments) {
  const auto count = [&arguments](const std::string& flag) -> std::optional<std::int32_t> {
    if (!arguments.has(flag)) return std::nullopt;
    return static_cast<std::int32_t>(arguments.integer(flag));
  };
  ui::NewModel model{.name = arguments.text("NAME"),
                     .model_name = arguments.text("--model-name"),
                     .base = arguments.text("--base"),
                     .source = {.uri = arguments.text("URI"),
                                .digest = arguments.text("--digest"),
                                .interval = arguments.text("--interval")},
                     .policy = arguments.text("--placement"),
                     .replicas = count("--replicas"),
                     .max_replicas = count("--max-replicas")};
  if (arguments.has("--secret")) model.source.secret_ref = {{arguments.text("--secret")}};
  model.source.include = arguments.list("--include");
  if (arguments.text("--type") == "base") model.type = kinds::ModelType::kBase;
  return model;
}

// Whether a pod already waits for the base model, so that there is a download to follow.
Task<bool> has_waiting_pods(Session& session, std::string name) {
  const client::ListQuery query{.ns = session.ns(),
                                .label_selector = std::string(weights::kPodLabel)};
  const auto pods = co_await session.client().list<kube::Pod>(query);
  co_return pods&& std::ranges::any_of(*pods, [&name](const kube::Pod& pod) {
    return !kube::terminating(pod) && !kube::ended(pod) && kinds::weights_reference(pod, name);
  });
}

// The webhook's rules, so that a dry run needs no cluster.
Result<> validate_request(Session& session, const ui::NewModel& model) {
  if (ui::object_name_for(model.name).empty())
    return session.wrong_usage("NAME needs a letter or a digit, and at most 253 characters");
  if (model.type == kinds::ModelType::kBase) {
    if (!weights::is_repository_name(model.model_name.empty() ? model.name : model.model_name))
      return session.wrong_usage(
          "--model-name must be the engine's model argument: ORG/NAME or NAME");
    if (const auto uri = lora::parse_model_uri(model.source.uri); !uri)
      return session.wrong_usage("URI " + uri.error().message);
    if (!model.policy.empty() || model.replicas || model.max_replicas ||
        !model.source.interval.empty()) {
      return session.wrong_usage(
          "--placement, --replicas, --max-replicas and --interval are for adapters: remove them");
    }
  } else if (!model.source.include.empty()) {
    return session.wrong_usage("--include needs --type base");
  }
  const kube::Verdict verdict = kinds::validate_model_json(ui::model_manifest(model), nullptr);
  if (!verdict.ok()) return session.wrong_usage(kube::problems_text(verdict.problems));
  for (const std::string& warning : verdict.warnings) Session::note("Warning: " + warning);
  return {};
}

Async<std::string> infer_base(Session& session) {
  const auto bases = co_await ui::find_base_models(session.client(), session.ns());
  if (!bases && bases.error().kind == Error::Kind::kNotFound)
    co_return std::unexpected(ui::missing_crd_error(session.commands()));
  if (!bases && bases.error().kind == Error::Kind::kForbidden)
    co_return session.wrong_usage("--base is required: " + bases.error().message);
  if (!bases) co_return std::unexpected(bases.error());
  const auto base = ui::only_base(*bases, session.ns());
  if (!base) co_return session.wrong_usage(base.error().message);
  co_return base;
}

bool can_revive(const DynamoModel& existing, const kinds::DynamoModelSpec& wanted) {
  return kinds::is_parked(existing.metadata) && !existing.metadata.deleting() &&
         existing.spec.model_name == wanted.model_name &&
         existing.spec.base_model_name == wanted.base_model_name &&
         existing.spec.model_type == wanted.model_type;
}

// A model that `serve` has kept takes the added files as its next version, and keeps its history.
Async<json::value> revive_model(Session& session, DynamoModel kept, kinds::DynamoModelSpec spec) {
  std::optional<kinds::Proposal> files;
  if (spec.source->digest.empty()) files = kinds::Proposal{.kind = kinds::Proposal::Kind::kFiles};
  json::object annotations = rollout::edit_annotations(kept, files, session.clock().wall());
  const kube::ObjectKey key = kept.metadata.key();
  rollout::ModelClient models(session.client(), session.clock());
  CO_CHECK(co_await models.change_spec(std::move(kept), std::move(spec), std::move(annotations)));
  co_return co_await session.client().get(DynamoModel::kType, key);
}

Async<json::value> create_model(Session& session, ui::NewModel model, std::string dry_run) {
  json::object manifest = ui::model_manifest(model);
  if (dry_run == "client") co_return manifest;
  std::vector<kube::Problem> ignored;
  const auto wanted = kube::from_json<DynamoModel>(json::value(manifest), ignored);
  if (dry_run != "server" && model.type == kinds::ModelType::kLora) {
    make_object(manifest, "metadata")["annotations"] =
        ui::added_annotations(wanted, session.clock().wall());
  }
  Result<json::value> created;
  if (dry_run == "server") {
    const client::RawCall call{"POST", DynamoModel::kType.collection_path(model.ns) + "?dryRun=All",
                               encode_json(manifest)};
    created = co_await session.client().call(call);
  } else {
    created = co_await session.client().create(DynamoModel::kType, manifest);
  }
  if (created) co_return created;
  const Error& error = created.error();
  if (error.kind == Error::Kind::kNotFound && !error.message.contains("namespaces \""))
    co_return std::unexpected(ui::missing_crd_error(session.commands()));
  if (error.kind != Error::Kind::kAlreadyExists) co_return created;
  const kube::ObjectKey key{model.ns, ui::object_name_for(model.name)};
  const auto existing = co_await session.client().get<DynamoModel>(key);
  if (!existing) co_return created;
  if (can_revive(*existing, wanted.spec)) {
    if (dry_run == "server") co_return manifest;
    co_return co_await revive_model(session, *existing, wanted.spec);
  }
  co_return fail(error.kind, ui::name_taken_text(model, *existing, session.commands()));
}

Async<> run_add(Session& session, Arguments arguments) {
  const std::string dry_run = arguments.text("--dry-run");
  const bool is_dry = dry_run == "client" || dry_run == "server";
  ui::NewModel model = requested_model(arguments);
  const bool is_base = model.type == kinds::ModelType::kBase;
  if (is_base) ui::complete_base_model(model);
  if (dry_run != "client" || model.base.empty()) CO_CHECK(co_await session.connect());
  CO_TRY(model.source.uri, co_await source_uri_of(session, model.source.uri));
  // A manifest without a namespace can be applied anywhere.
  model.ns = dry_run == "client" ? session.commands().ns : session.ns();
  if (model.base.empty()) {
    CO_TRY(model.base, co_await infer_base(session));
  }
  CO_CHECK(validate_request(session, model));
  CO_TRY(json::value created, co_await create_model(session, model, dry_run));
  const kube::ObjectKey key{model.ns, ui::object_name_for(model.name)};
  if (!session.wants_document()) {
    const std::string dry = dry_run == "server" ? " (server dry run)" : " (dry run)";
    const bool was_kept = find_in(created.as_object(), "status.conditions") != nullptr;
    CO_CHECK(Session::print(fmt::format("dynamomodel.nvidia.com/{} {}{}\n", key.name,
                                        was_kept ? "configured" : "created", is_dry ? dry : "")));
  }
  bool has_workers = true;
  if (is_base && !is_dry) has_workers = co_await has_waiting_pods(session, key.name);
  if (!has_workers && !session.wants_document())
    CO_CHECK(Session::print(ui::weights_usage_text(model, session.commands())));
  if (!is_dry && has_workers && arguments.is_on("--wait")) {
    std::vector<kube::Problem> ignored;
    const auto stored = kube::from_json<DynamoModel>(created, ignored);
    CO_CHECK(co_await follow_added(session, stored, arguments.duration("--timeout")));
    if (session.wants_document()) {
      CO_TRY(created, co_await session.client().get(DynamoModel::kType, key));
    }
  }
  if (!session.wants_document()) co_return Result<>();
  if (auto* metadata = created.as_object()["metadata"].if_object())
    metadata->erase("managedFields");
  co_return session.print_document(created);
}

std::vector<Argument> add_arguments() {
  return {
      {.name = "NAME",
       .help = "the name that clients use; for org/name, the object is called org-name",
       .required = true},
      {.name = "URI",
       .help = "where the files are: s3://, hf://, oci://, gs://, az://, https:// or file://; on "
               "one machine also a path",
       .required = true,
       .completes = Completes::kFiles},
      {.name = "--type",
       .help = "an adapter, or base weights for workloads to name in dynamod.dev/weights",
       .fallback = "lora",
       .choices = {"lora", "base"}},
      {.name = "--include",
       .help = "with --type base: a pattern of further files to fetch; may be repeated",
       .repeats = cli::Repeats::kEachFlag},
      {.name = "--base",
       .help = "the base model; may be left out if the namespace has exactly one",
       .completes = Completes::kBaseModels},
      {.name = "--model-name",
       .help = "the name that clients use, if it is not NAME; of base weights, the engine's model "
               "argument, by default the repository of an hf:// URI"},
      {.name = "--placement",
       .help = "on which workers it is loaded; default: All, or what the next two flags imply",
       .choices = {"All", "Replicas", "OnDemand"}},
      {.name = "--replicas", .help = "copies that are always loaded", .type = ValueType::kInteger},
      {.name = "--max-replicas",
       .help = "the most copies that requests may cause",
       .type = ValueType::kInteger,
       .minimum = 1},
      {.name = "--secret",
       .help = "the Secret with the source's credentials",
       .completes = Completes::kSecrets},
      {.name = "--digest",
       .help = "the only content that may be loaded, as `dynamod check` prints it"},
      {.name = "--interval",
       .help = "how often a moving source is checked for new content",
       .type = ValueType::kDuration},
      {.name = "--dry-run",
       .help = "create nothing; client, the default, needs no cluster if --base is given",
       .choices = {"client", "server", "none"},
       .implied = "client"},
      {.name = "--wait",
       .help = "follow the model until it is ready; --wait=false returns at once",
       .type = ValueType::kSwitch,
       .fallback = "true"},
      {.name = "--timeout",
       .help = "how long to wait",
       .type = ValueType::kDuration,
       .fallback = "15m"}};
}

}  // namespace

SessionCommand add_command() {
  return {.name = "add",
          .help = "create a LoRA or base model and follow it until it is ready",
          .arguments = add_arguments(),
          .outputs = {"json", "yaml"},
          .examples = {"add my-lora s3://my-bucket/loras/my-lora --base Qwen/Qwen3-0.6B",
                       "add support ./support", "add qwen3 hf://Qwen/Qwen3-8B --type base",
                       "add acme/support hf://acme/support --placement OnDemand --dry-run -o yaml"},
          .connects = Connects::kItself,
          .changes = true,
          .run = run_add};
}

}  // namespace dynamod::plugin
