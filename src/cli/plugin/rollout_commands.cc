// `kubectl dynamo set`, `delete`, `rollout` and `canary`: arguments, and the wiring of ui/rollout.
#include <algorithm>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/demo_advice.h"
#include "cli/plugin/model_follower.h"
#include "cli/plugin/observe.h"
#include "cli/plugin/session.h"
#include "cli/plugin/source_argument.h"
#include "kinds/model/assessment.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/proposal.h"
#include "kinds/model/weights_pin.h"
#include "protocol/lora/source_uri.h"
#include "ui/rollout/edits.h"
#include "ui/rollout/history.h"
#include "ui/rollout/model_client.h"
#include "ui/terminal_text.h"

namespace dynamod::plugin {

namespace {

using kinds::DynamoModel;
using rollout::Stage;
using ProgressOf = rollout::Progress (*)(const DynamoModel&);

// Whether an update fails because the source has other content than the wanted one.
bool finds_other_files(const DynamoModel& model) {
  const std::string_view reason = kinds::assess(model).reason;
  return reason == kinds::Reason::kDigestMismatch || reason == kinds::Reason::kSourceChanged;
}

void note_waiting(const std::string& text) {
  Session::note("Waiting: " + text);
}

class RolloutCommand {
 public:
  RolloutCommand(Session& session, Arguments arguments)
      : session_(session),
        arguments_(std::move(arguments)),
        client_(session.client(), session.clock()) {}

  // Finds the model that NAME names, and runs one of the methods below on it.
  static Async<> run(std::unique_ptr<RolloutCommand> command, Async<> (RolloutCommand::*method)()) {
    CO_TRY(command->model_,
           co_await command->session_.find_model(command->arguments_.text("NAME")));
    co_return co_await (*command.*method)();
  }

  Async<> status() {
    const Duration limit = arguments_.is_on("--watch") ? timeout() : Duration::zero();
    CO_TRY(const std::string text, co_await wait(rollout::rollout_progress, limit));
    co_return say_done(text);
  }

  Async<> history() {
    CO_TRY(const auto revisions, co_await client_.history(model_));
    if (session_.wants_document())
      co_return session_.print_document(rollout::history_document(model_, revisions));
    co_return Session::print(rollout::history_table(model_, revisions, session_.format()));
  }

  Async<> undo() {
    const std::int64_t number = arguments_.integer("--to-revision");
    // The operator records the replaced source when it sees a change.
    if (number == 0) CO_CHECK(co_await wait(rollout::observed_progress, timeout()));
    CO_TRY(const auto revisions, co_await client_.history(model_));
    CO_TRY(const rollout::Undo undo,
           rollout::plan_undo(model_, revisions, number, session_.commands()));
    is_undoing_ = true;
    const kinds::PastSource& past = undo.past.data;
    kinds::DynamoModelSpec spec = model_.spec;
    spec.source = undo.source;
    if (undo.source.secret_ref != past.source.secret_ref)
      Session::note("spec.source.secretRef stays as it is, although that revision had another.");
    const std::string done = undo.past.revision == 0
                                 ? "keeps its version, which the last update has not replaced"
                                 : fmt::format("rolled back to revision {}, {}", undo.past.revision,
                                               lora::source_text(past.source.uri));
    co_return co_await change(std::move(spec), done, rollout::source_progress, undo.proposal);
  }

  Async<> set() {
    rollout::ModelChange wanted{.uri = given("URI"),
                                .digest = given("--digest"),
                                .secret = given("--secret"),
                                .policy = given("--placement"),
                                .replicas = given_count("--replicas"),
                                .max_replicas = given_count("--max-replicas")};
    if (wanted == rollout::ModelChange())
      co_return session_.wrong_usage("set needs a URI, or a flag such as --placement");
    if (wanted.uri) {
      CO_TRY(wanted.uri, co_await source_uri_of(session_, *wanted.uri));
    }
    CO_TRY(auto spec, rollout::set_model(model_, wanted));
    const auto& canary = model_.status.canary;
    if ((wanted.uri || wanted.digest) && spec.canary && canary && canary->weight > 0) {
      Session::note(
          fmt::format("Warning: the canary still takes {} % of the requests, which do not get this "
                      "change.\nTo remove it:\n  {}",
                      canary->weight, command({"canary", "abort"})));
    }
    const bool scales_to_zero = spec.placement && spec.placement->kept_copies() == 0 &&
                                spec.placement->policy == kinds::PlacementPolicy::kReplicas;
    std::optional<kinds::Proposal> files;
    if (wanted.uri && spec.source->digest.empty())
      files = kinds::Proposal{.kind = kinds::Proposal::Kind::kFiles};
    ProgressOf progress = files ? rollout::reread_progress : rollout::source_progress;
    if (scales_to_zero) progress = rollout::observed_progress;
    const bool rereads = files && spec.source->has_content_of(*model_.spec.source);
    const auto is_stock = [](const kinds::ModelEndpoint& one) {
      return one.ready && one.digest.empty();
    };
    if (rereads && std::ranges::any_of(model_.status.endpoints, is_stock))
      Session::note(
          "Warning: workers without the agent keep the files that they have. Give new files a new "
          "URI.");
    const std::string done = files && spec == model_.spec ? "reads its source again" : "changed";
    const std::string before = rollout::accepted_digest(model_);
    CO_CHECK(co_await change(std::move(spec), done, progress, files));
    if (rereads && waits() && rollout::source_progress(model_).stage == Stage::kDone &&
        !kinds::has_pending_request(model_) && !before.empty() &&
        before == rollout::accepted_digest(model_))
      co_return say(": its weights are unchanged, because the source has the same files");
    co_return Result<>();
  }

  // The deletion would wait for ever, and cannot be taken back. A workload of a graph that has just
  // been deleted or edited gets a moment to follow.
  Async<> refuse_if_used() {
    constexpr int kTries = 4;
    diagnosis::ClusterReader& reader = make_reader(session_);
    const client::ListQuery query{
        .ns = model_.metadata.ns, .label_selector = "", .field_selector = ""};
    std::string user;
    for (int tries = 0; tries < kTries; ++tries) {
      if (tries > 0) co_await session_.clock().sleep_for(std::chrono::seconds(1));
      user.clear();
      for (const kube::ResourceType& type : kinds::kWeightsUsers) {
        const auto visit = [&](const json::object& workload) {
          if (!kinds::names_weights(workload, model_.metadata.name) ||
              find_in(workload, "metadata.deletionTimestamp") != nullptr)
            return;
          const std::string_view graph =
              text_in(object_at(workload, "metadata.labels"), kinds::kGraphDeploymentLabel);
          user = graph.empty() ? fmt::format("{} {}", type.kind, text_at(workload, "metadata.name"))
                               : fmt::format("graph {}", graph);
        };
        (void)co_await reader.scan(type, query,
                                   visit);  // Without the permission, nothing is known.
      }
      if (user.empty()) co_return Result<>();
    }
    co_return fail(Error::Kind::kConflict,
                   fmt::format("{} is not deleted, because {} starts from it: delete that first, "
                               "or change its annotation dynamod.dev/weights",
                               model_.metadata.name, user));
  }

  Async<> remove() {
    if (arguments_.is_on("--wait") && model_.metadata.has_finalizer(kinds::kWeightsFinalizer))
      CO_CHECK(co_await refuse_if_used());
    if (arguments_.is_on("--dry-run")) co_return say(" deleted (dry run)");
    const Duration limit = arguments_.is_on("--wait") ? timeout() : Duration::zero();
    const auto removed = co_await client_.remove(model_, limit, note_waiting);
    if (removed) {
      for (const std::string& warning : *removed)
        Session::note("Warning: " + ui::terminal_line(warning));
      co_return say(" deleted");
    }
    if (removed.error().kind != Error::Kind::kTimeout) co_return std::unexpected(removed.error());
    co_return fail(Error::Kind::kTimeout, fmt::format("{}\nTo find the cause:\n  {}",
                                                      removed.error().message, command({"why"})));
  }

  Async<> set_canary() {
    rollout::CanaryChange wanted{
        .uri = given("URI"), .digest = given("--digest"), .secret = given("--secret")};
    wanted.weight = given_count("--weight");
    if (wanted.uri) {
      CO_TRY(wanted.uri, co_await source_uri_of(session_, *wanted.uri));
    }
    if (!wanted.uri && !wanted.weight && !wanted.digest && !wanted.secret)
      co_return session_.wrong_usage("canary set needs a URI, or a flag such as --weight");
    CO_TRY(auto spec, rollout::set_canary(model_, wanted, session_.commands()));
    const std::optional<kinds::Proposal> files = rollout::canary_proposal(model_, wanted, spec);
    const std::optional<kinds::Canary> before = model_.spec.canary;
    const std::string tested = rollout::canary_digest(model_);
    const Result<> changed =
        co_await change(std::move(spec), "canary set", rollout::canary_progress, files);
    if (!files || !waits()) co_return changed;
    const kube::Condition* ready =
        kube::find_condition(model_.status.conditions, kinds::kCanaryReadyCondition);
    if (!changed && ready != nullptr && ready->reason == kinds::Reason::kSameSource)
      co_return co_await withdraw_canary();
    if (!changed || !before || tested.empty() || tested != rollout::canary_digest(model_))
      co_return changed;
    const std::int32_t weight = wanted.weight.value_or(before->weight);
    co_return co_await keep_canary(weight);
  }

  Async<> promote() {
    const auto unready =
        arguments_.is_on("--force") ? rollout::Unready::kPromote : rollout::Unready::kRefuse;
    CO_TRY(auto spec, rollout::promote_canary(model_, unready, session_.commands()));
    co_return co_await change(std::move(spec), "canary promoted", rollout::source_progress,
                              rollout::promotion_proposal(model_));
  }

  Async<> abort() {
    kinds::DynamoModelSpec spec = model_.spec;
    if (!spec.canary && model_.status.canary) {
      co_return fail(Error::Kind::kInvalid,
                     fmt::format("the canary of {} is already promoted or removed. To reverse a "
                                 "promotion:\n  {}",
                                 rollout::object_name(model_), command({"rollout", "undo"})));
    }
    if (!spec.canary) co_return say(" has no canary");
    spec.canary.reset();
    co_return co_await change(std::move(spec), "canary removed", rollout::canary_progress);
  }

 private:
  // Only the operator's read can show that a reused URI has no second version.
  Async<> withdraw_canary() {
    kinds::DynamoModelSpec spec = model_.spec;
    spec.canary.reset();
    CO_TRY(model_, co_await client_.change_spec(model_, std::move(spec)));
    const std::string cause =
        rollout::accepted_digest(model_).empty()
            ? "its stable version was never loaded, so the earlier files are not kept. To serve "
              "the present ones:\n  " +
                  session_.commands().plugin({"set", model_.metadata.name, arguments_.text("URI")})
            : "the source's present files are already its stable version";
    co_return fail(Error::Kind::kInvalid, fmt::format("{} gets no canary, because {}",
                                                      rollout::object_name(model_), cause));
  }

  // The source has given no new canary, so the one that serves gets its share back.
  Async<> keep_canary(std::int32_t weight) {
    const rollout::Progress reread = rollout::canary_reread_progress(model_);
    kinds::DynamoModelSpec spec = model_.spec;
    spec.canary->weight = weight;
    if (spec != model_.spec) {
      CO_CHECK(co_await change(std::move(spec), "has the same canary as before",
                               rollout::canary_progress));
    }
    if (reread.stage != Stage::kFailed) co_return Result<>();
    co_return fail(Error::Kind::kInvalid,
                   fmt::format("{} keeps its canary, because the new files are refused: {}",
                               rollout::object_name(model_), reread.text));
  }

  Async<> change(kinds::DynamoModelSpec spec, std::string done, ProgressOf progress_of,
                 std::optional<kinds::Proposal> proposal = std::nullopt) {
    json::object annotations = rollout::edit_annotations(model_, proposal, session_.clock().wall());
    if (spec == model_.spec && annotations.empty()) done = "unchanged";
    if (spec != model_.spec && kinds::is_folder_model(model_.metadata)) {
      Session::note(
          "Warning: a gateway has created this model for --adapters-from, and may delete it with "
          "this change. To keep a change, declare a model of the same name with `add`.");
    }
    if (arguments_.is_on("--dry-run")) {
      CO_CHECK(rollout::validate_change(model_, spec));
      co_return say(fmt::format(" {} (dry run)", done));
    }
    if (proposal && rollout::displaces_proposal(model_, *proposal))
      CO_CHECK(co_await wait(rollout::request_progress, timeout()));
    CO_TRY(model_, co_await client_.change_spec(model_, std::move(spec), std::move(annotations)));
    CO_CHECK(say(" " + done));
    if (!arguments_.is_on("--wait")) co_return Result<>();
    CO_TRY(const std::string text, co_await wait(progress_of, timeout()));
    co_return say_done(text);
  }

  // Returns the text of a progress that is done; any other end is an error.
  Async<std::string> wait(ProgressOf progress_of, Duration limit) {
    const rollout::Wait request{
        .progress_of = progress_of, .limit = limit, .on_waiting = note_waiting};
    CO_TRY(rollout::Waited waited, co_await client_.wait(model_, request));
    model_ = std::move(waited.model);
    if (waited.progress.stage == Stage::kDone) co_return waited.progress.text;
    const bool has_failed = waited.progress.stage == Stage::kFailed;
    if (const std::string advice = demo_canary_advice(session_, model_);
        has_failed && !advice.empty() && progress_of == rollout::canary_progress) {
      co_return fail(
          Error::Kind::kInvalid,
          fmt::format("the canary of {} gets no requests. To remove it:\n  {}\n{}",
                      rollout::object_name(model_), command({"canary", "abort"}), advice));
    }
    if (is_undoing_ && has_failed && finds_other_files(model_))
      waited.progress.text = "no worker has that version's files, and its source has others now";
    std::string message = fmt::format(
        "{} {}: {}\nTo find the cause:\n  {}", rollout::object_name(model_),
        has_failed ? "has failed" : "is not done", waited.progress.text, command({"why"}));
    const rollout::WayBack way = has_failed ? rollout::way_back(model_) : rollout::WayBack::kNone;
    // No other revision helps while the model is suspended.
    if (is_undoing_ && !model_.spec.suspend) {
      message +=
          "\nTo choose another revision for --to-revision:\n  " + command({"rollout", "history"});
    } else if (way == rollout::WayBack::kAbort) {
      message += "\nTo remove the canary:\n  " + command({"canary", "abort"});
    } else if (way == rollout::WayBack::kUndo) {
      message += "\nTo go back to the previous version:\n  " + command({"rollout", "undo"});
    }
    co_return fail(has_failed ? Error::Kind::kInvalid : Error::Kind::kTimeout, std::move(message));
  }

  [[nodiscard]] Result<> say(const std::string& text) const {
    return Session::print(rollout::object_name(model_) + text + "\n");
  }

  [[nodiscard]] Result<> say_done(const std::string& progress) const {
    CHECK_OK(say(": " + progress));
    note_answer_warnings(model_);
    return {};
  }

  [[nodiscard]] std::string command(std::vector<std::string> words) const {
    // The object of a folder's model has a generated name.
    words.push_back(kinds::is_folder_model(model_.metadata) ? arguments_.text("NAME")
                                                            : model_.metadata.name);
    return session_.commands().plugin(words);
  }

  [[nodiscard]] std::optional<std::string> given(const std::string& name) const {
    return arguments_.has(name) ? std::optional(arguments_.text(name)) : std::nullopt;
  }

  [[nodiscard]] std::optional<std::int32_t> given_count(const std::string& name) const {
    if (!arguments_.has(name)) return std::nullopt;
    return static_cast<std::int32_t>(arguments_.integer(name));
  }

  [[nodiscard]] bool waits() const {
    return arguments_.is_on("--wait") && !arguments_.is_on("--dry-run");
  }

  [[nodiscard]] Duration timeout() const { return arguments_.duration("--timeout"); }

  Session& session_;
  Arguments arguments_;
  rollout::ModelClient client_;
  DynamoModel model_;
  bool is_undoing_ = false;
};

auto running(Async<> (RolloutCommand::*method)()) {
  return [method](Session& session, Arguments arguments) {
    return RolloutCommand::run(std::make_unique<RolloutCommand>(session, std::move(arguments)),
                               method);
  };
}

Argument switch_argument(std::string name, std::string help, std::string fallback = "") {
  return {.name = std::move(name),
          .help = std::move(help),
          .type = ValueType::kSwitch,
          .fallback = std::move(fallback)};
}

Argument timeout_argument() {
  return {.name = "--timeout",
          .help = "how long to wait",
          .type = ValueType::kDuration,
          .fallback = "10m"};
}

// NAME, `own`, and the flags of every command that changes a model.
std::vector<Argument> change_arguments(std::vector<Argument> own) {
  own.insert(own.begin(), model_argument());
  own.push_back(switch_argument("--wait", "wait until the change has taken effect", "true"));
  own.push_back(timeout_argument());
  own.push_back(switch_argument("--dry-run", "say what would be done, and change nothing"));
  return own;
}

}  // namespace

SessionCommand set_command() {
  return {
      .name = "set",
      .help = "change a model's source or placement",
      .arguments = change_arguments(
          {{.name = "URI",
            .help = "the new source, or the same one to release its present files; leave it out "
                    "to keep the model's",
            .completes = Completes::kFiles},
           {.name = "--digest", .help = "the only content that may be loaded; '' removes the pin"},
           {.name = "--secret",
            .help = "the Secret with the source's credentials; '' for the workers' own",
            .completes = Completes::kSecrets},
           {.name = "--placement",
            .help = "on which workers it is loaded",
            .choices = {"All", "Replicas", "OnDemand"}},
           {.name = "--replicas",
            .help = "copies that are always loaded; on an All model it implies Replicas",
            .type = ValueType::kInteger},
           {.name = "--max-replicas",
            .help = "the most copies that requests may cause; implies OnDemand",
            .type = ValueType::kInteger,
            .minimum = 1}}),
      .examples = {"set support s3://loras/support/v2",
                   "set support --placement OnDemand --replicas 1"},
      .changes = true,
      .run = running(&RolloutCommand::set)};
}

SessionCommand delete_command() {
  return {.name = "delete",
          .help = "delete a model, and the workers' copies of its weights",
          .arguments = change_arguments({}),
          .changes = true,
          .run = running(&RolloutCommand::remove)};
}

std::vector<SessionCommand> rollout_commands() {
  return {
      {.name = "rollout", .help = "follow an update of a model's source, or undo it"},
      {.name = "rollout status",
       .help = "wait until a model's source and canary are served",
       .arguments = {model_argument(), switch_argument("--watch", "wait for the end", "true"),
                     timeout_argument()},
       .run = running(&RolloutCommand::status)},
      {.name = "rollout history",
       .help = "list a model's earlier versions",
       .arguments = {model_argument()},
       .outputs = {"json", "yaml", "wide"},
       .run = running(&RolloutCommand::history)},
      {.name = "rollout undo",
       .help = "go back to the last content that served",
       .arguments = change_arguments({{.name = "--to-revision",
                                       .help = "another revision from `rollout history`",
                                       .type = ValueType::kInteger}}),
       .examples = {"rollout undo support", "rollout undo support --to-revision 2"},
       .changes = true,
       .run = running(&RolloutCommand::undo)},
  };
}

std::vector<SessionCommand> canary_commands() {
  return {
      {.name = "canary", .help = "try a new version of an adapter on a share of its requests"},
      {.name = "canary set",
       .help = "start a canary, or change its share",
       .arguments = change_arguments(
           {{.name = "URI", .help = "the new version's source; leave it out to keep the canary's"},
            {.name = "--weight",
             .help = "its percentage of the requests; new files start at 0",
             .type = ValueType::kInteger,
             .maximum = kinds::kCanaryWeightMax},
            {.name = "--digest", .help = "the only content that may be loaded"},
            {.name = "--secret",
             .help = "the Secret with the source's credentials; default: the stable source's",
             .completes = Completes::kSecrets}}),
       .examples = {"canary set support s3://loras/support/v2 --weight 10",
                    "canary set support --weight 50"},
       .changes = true,
       .run = running(&RolloutCommand::set_canary)},
      {.name = "canary promote",
       .help = "make the canary the stable version",
       .arguments = change_arguments({switch_argument("--force", "even if it is not ready")}),
       .changes = true,
       .run = running(&RolloutCommand::promote)},
      {.name = "canary abort",
       .help = "remove the canary",
       .arguments = change_arguments({}),
       .changes = true,
       .run = running(&RolloutCommand::abort)},
  };
}

}  // namespace dynamod::plugin
