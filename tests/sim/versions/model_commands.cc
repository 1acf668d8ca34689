#include "sim/versions/model_commands.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/document/json.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/proposal.h"
#include "kinds/model/source_history.h"
#include "sim/pod_reporter.h"
#include "ui/rollout/edits.h"
#include "ui/rollout/model_client.h"
#include "ui/rollout/progress.h"

namespace dynamod::sim {

namespace {

struct PlannedEdit {
  kinds::DynamoModelSpec spec;
  std::optional<kinds::Proposal> proposal = {};
  rollout::Progress (*progress)(const kinds::DynamoModel&) = rollout::source_progress;
};

Result<PlannedEdit> plan_edit(const ModelCommand& command, const kinds::DynamoModel& model,
                              const std::vector<kinds::SourceRevision>& history) {
  PlannedEdit edit{model.spec};
  if (command.verb == "set") {
    TRY(edit.spec, rollout::set_model(model, {.uri = command.uri}));
    edit.proposal = kinds::Proposal{.kind = kinds::Proposal::Kind::kFiles};
    edit.progress = rollout::reread_progress;
  } else if (command.verb == "canary") {
    const rollout::CanaryChange change{.uri = command.uri};
    TRY(edit.spec, rollout::set_canary(model, change, {}));
    edit.proposal = rollout::canary_proposal(model, change, edit.spec);
    edit.progress = rollout::canary_progress;
  } else if (command.verb == "promote") {
    TRY(edit.spec, rollout::promote_canary(model, rollout::Unready::kRefuse, {}));
    edit.proposal = rollout::promotion_proposal(model);
  } else if (command.verb == "abort") {
    edit.spec.canary.reset();
    edit.progress = rollout::canary_progress;
  } else if (command.verb == "undo") {
    TRY(const rollout::Undo undo, rollout::plan_undo(model, history, 0, {}));
    edit.spec.source = undo.source;
    edit.proposal = undo.proposal;
  }
  return edit;
}

}  // namespace

Async<std::string> run_model_command(client::KubeClient& api, Clock& clock, ModelCommand command) {
  rollout::ModelClient models(api, clock);
  const kube::ObjectKey key{kNamespace, command.object};
  CO_TRY(kinds::DynamoModel model, co_await api.get<kinds::DynamoModel>(key));
  if (command.verb == "delete") {
    CO_CHECK(co_await models.remove(model, command.limit));
    co_return "deleted";
  }
  CO_TRY(const auto history, co_await models.history(model));
  if (command.verb == "plan") {
    CO_TRY(const rollout::Undo undo, rollout::plan_undo(model, history, 0, {}));
    co_return undo.past.data.digest;
  }
  CO_TRY(const PlannedEdit edit, plan_edit(command, model, history));
  if (command.verb != "status") {
    const json::object annotations = rollout::edit_annotations(model, edit.proposal, clock.wall());
    CO_TRY(model, co_await models.change_spec(model, edit.spec, annotations));
  }
  const rollout::Wait wait{.progress_of = edit.progress, .limit = command.limit};
  CO_TRY(const rollout::Waited waited, co_await models.wait(model, wait));
  if (waited.progress.stage == rollout::Stage::kDone) co_return waited.progress.text;
  co_return fail(Error::Kind::kInvalid, waited.progress.text);
}

}  // namespace dynamod::sim
