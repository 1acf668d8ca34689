// Each function checks what the user would regret, and returns the whole new spec.
#include "ui/rollout/edits.h"

#include <fmt/format.h>

#include "base/text/timestamp.h"
#include "kinds/model/assessment.h"
#include "protocol/lora/source_prefix.h"
#include "protocol/lora/source_uri.h"
#include "ui/plugin/newer_files.h"
#include "ui/rollout/history.h"
#include "ui/rollout/progress.h"

namespace dynamod::rollout {

namespace {

using ProposalKind = kinds::Proposal::Kind;

std::unexpected<Error> refuse(const kinds::DynamoModel& model, std::string_view text) {
  return fail(Error::Kind::kInvalid, fmt::format("{} {}", object_name(model), text));
}

Result<> check_is_lora(const kinds::DynamoModel& model) {
  if (model.metadata.deleting()) return refuse(model, "is being deleted");
  if (model.spec.model_type == kinds::ModelType::kLora && model.spec.source) return {};
  return refuse(model, "is not a lora with a source, so it has no versions");
}

// Only `set` and `add` end the parking of a model.
Result<> check_is_served(const kinds::DynamoModel& model, const ui::ShellCommands& commands) {
  CHECK_OK(check_is_lora(model));
  if (!kinds::is_parked(model.metadata)) return {};
  return refuse(model, "is kept, but not served. Name it again for `dynamod serve`, or run:\n  " +
                           commands.plugin({"set", model.metadata.name, "URI"}));
}

Result<> check_has_canary(const kinds::DynamoModel& model, const ui::ShellCommands& commands) {
  if (model.spec.canary) return {};
  return refuse(model, "has no canary. To start one:\n  " +
                           commands.plugin({"canary", "set", model.metadata.name, "URI"}));
}

bool has_same_store(const std::string& uri, const std::string& other_uri) {
  const auto one = lora::parse_source_uri(uri);
  const auto other = lora::parse_source_uri(other_uri);
  return one && other && one->scheme == other->scheme && one->authority == other->authority;
}

kinds::ModelSource restored_source(const kinds::SourceRevision& past,
                                   const kinds::PastSource& current) {
  kinds::ModelSource source = past.data.source;
  source.interval = current.source.interval;
  // The recorded Secret may have been rotated away. A failed edit may have left the Secret out.
  if (has_same_store(source.uri, current.source.uri) &&
      (current.served || current.source.secret_ref))
    source.secret_ref = current.source.secret_ref;
  return source;
}

Undo undo_to(const kinds::SourceRevision& past, const kinds::PastSource& current) {
  Undo undo{.past = past, .source = restored_source(past, current)};
  if (undo.source.digest.empty() && !past.data.digest.empty())
    undo.proposal = kinds::Proposal{.kind = ProposalKind::kVersion, .digest = past.data.digest};
  return undo;
}

kinds::Placement changed_placement(kinds::Placement placement, const ModelChange& change) {
  using enum kinds::PlacementPolicy;
  if (change.replicas && placement.policy == kAll) placement.policy = kReplicas;
  if (change.max_replicas || change.policy == "OnDemand") placement.policy = kOnDemand;
  if (change.policy == "Replicas") placement.policy = kReplicas;
  if (change.policy == "All") placement.policy = kAll;
  // No kept copy means "on demand" for OnDemand, but "not served" for Replicas.
  if (placement.policy == kAll || (change.policy == "Replicas" && placement.replicas == 0))
    placement.replicas.reset();
  if (placement.policy != kOnDemand) placement.max_replicas.reset();
  if (change.replicas) placement.replicas = change.replicas;
  if (change.max_replicas) placement.max_replicas = change.max_replicas;
  return placement;
}

// The prefixes are those of a publisher, which do not bind the object's other authors.
void move_source(kinds::ModelSource& source, const std::string& uri) {
  source.uri = uri;
  if (!lora::is_under_any_prefix(uri, source.within)) source.within.clear();
}

void set_secret(kinds::ModelSource& source, const std::optional<std::string>& secret) {
  if (!secret) return;
  source.secret_ref.reset();
  if (!secret->empty()) source.secret_ref = {.name = *secret};
}

}  // namespace

Result<kinds::DynamoModelSpec> set_model(const kinds::DynamoModel& model,
                                         const ModelChange& change) {
  CHECK_OK(check_is_lora(model));
  kinds::DynamoModelSpec spec = model.spec;
  kinds::ModelSource& source = *spec.source;
  if (change.uri.value_or(source.uri) != source.uri && !source.digest.empty() && !change.digest) {
    return refuse(
        model,
        "is pinned to a digest. Add --digest with the one that `dynamod check URI` prints, "
        "or --digest '' for none");
  }
  if (!source.digest.empty() && change == ModelChange{.uri = source.uri}) {
    return refuse(model,
                  "is pinned to a digest, so other files at that URI would not be loaded. Add "
                  "--digest with the one that `dynamod check URI` prints, or --digest '' for none");
  }
  if (change.uri) move_source(source, *change.uri);
  source.digest = change.digest.value_or(source.digest);
  set_secret(source, change.secret);
  if (change.policy || change.replicas || change.max_replicas)
    spec.placement = changed_placement(spec.placement.value_or(kinds::Placement()), change);
  return spec;
}

Result<kinds::DynamoModelSpec> set_canary(const kinds::DynamoModel& model,
                                          const CanaryChange& change,
                                          const ui::ShellCommands& commands) {
  CHECK_OK(check_is_served(model, commands));
  if (!change.uri) CHECK_OK(check_has_canary(model, commands));
  kinds::DynamoModelSpec spec = model.spec;
  const kinds::ModelSource& stable = *spec.source;
  if (change.uri && (!spec.canary || spec.canary->source.uri != *change.uri)) {
    if (!stable.digest.empty() && !change.digest) {
      return refuse(model,
                    "is pinned to a digest, and a promotion would drop the pin. Add --digest with "
                    "the one that `dynamod check URI` prints, or --digest='' for none");
    }
    spec.canary = kinds::Canary{.source = stable};
    move_source(spec.canary->source, *change.uri);
  }
  kinds::Canary& canary = *spec.canary;
  canary.source.digest = change.digest.value_or(canary.source.digest);
  if (change.uri && canary.source.digest.empty()) canary.weight = 0;
  canary.weight = change.weight.value_or(canary.weight);
  set_secret(canary.source, change.secret);
  return spec;
}

std::optional<kinds::Proposal> canary_proposal(const kinds::DynamoModel& model,
                                               const CanaryChange& change,
                                               const kinds::DynamoModelSpec& spec) {
  const bool is_reused = change.uri == model.spec.source->uri ||
                         (model.spec.canary && change.uri == model.spec.canary->source.uri);
  if (!is_reused || !spec.canary->source.digest.empty()) return std::nullopt;
  return kinds::Proposal{.kind = ProposalKind::kCanaryFiles};
}

Result<kinds::DynamoModelSpec> promote_canary(const kinds::DynamoModel& model, Unready unready,
                                              const ui::ShellCommands& commands) {
  CHECK_OK(check_is_served(model, commands));
  CHECK_OK(check_has_canary(model, commands));
  const Progress progress = canary_progress(model);
  if (unready == Unready::kRefuse && progress.stage != Stage::kDone) {
    return refuse(model, fmt::format("has a canary that is not ready: {}\n--force promotes it "
                                     "anyway. To find the cause:\n  {}",
                                     progress.text, commands.plugin({"why", model.metadata.name})));
  }
  kinds::DynamoModelSpec spec = model.spec;
  spec.source = model.spec.canary->source;
  spec.canary.reset();
  return spec;
}

std::optional<kinds::Proposal> promotion_proposal(const kinds::DynamoModel& model) {
  if (!model.spec.canary || !model.spec.canary->source.digest.empty()) return std::nullopt;
  const std::string digest = canary_digest(model);
  // Without a digest, another URI alone already means the revision that the canary has served.
  if (digest.empty() && model.spec.canary->source.uri != model.spec.source->uri)
    return std::nullopt;
  return kinds::Proposal{.kind = digest.empty() ? ProposalKind::kFiles : ProposalKind::kVersion,
                         .digest = digest};
}

Result<Undo> plan_undo(const kinds::DynamoModel& model,
                       std::span<const kinds::SourceRevision> history, std::int64_t number,
                       const ui::ShellCommands& commands) {
  CHECK_OK(check_is_served(model, commands));
  const std::string& name = model.metadata.name;
  if (model.spec.canary && number == 0) {
    return refuse(model,
                  "has a canary. --to-revision rolls back the stable version beside it. To remove "
                  "the canary:\n  " +
                      commands.plugin({"canary", "abort", name}));
  }
  const kinds::PastSource current = current_source(model);
  const bool is_unanswered = kinds::has_pending_proposal(model) &&
                             kinds::proposal_of(model).kind != ProposalKind::kCanaryFiles;
  if (number == 0 && (is_unanswered || has_refused_files(model)) && !current.digest.empty())
    return undo_to({.data = current}, current);
  const kinds::SourceRevision* found = nullptr;
  for (const kinds::SourceRevision& past : history) {
    const bool is_current = is_same_version(past.data, current) ||
                            (!current.digest.empty() && past.data.digest == current.digest);
    const bool matches = number != 0 ? past.revision == number : past.data.served && !is_current;
    if (matches && (found == nullptr || past.revision > found->revision)) found = &past;
  }
  if (found != nullptr) return undo_to(*found, current);
  if (history.empty())
    return refuse(model, "has no earlier source: one is recorded when an update replaces it");
  const std::string cause = number != 0 ? fmt::format("has no revision {}", number)
                                        : "has no other content that has served";
  return refuse(model, fmt::format("{}. Choose one for --to-revision from:\n  {}", cause,
                                   commands.plugin({"rollout", "history", name})));
}

json::object edit_annotations(const kinds::DynamoModel& model,
                              const std::optional<kinds::Proposal>& proposal, WallTime now) {
  std::string token = format_micro_time(now);
  const std::optional<WallTime> refused_at = ui::files_proposed_at(model);
  if (proposal && proposal->kind == ProposalKind::kVersion && has_refused_files(model) &&
      refused_at)
    token += fmt::format(" {}{}", ui::kRefusedTokenWord, format_micro_time(*refused_at));
  json::object annotations;
  if (proposal) annotations[kinds::kReconcileAnnotation] = kinds::encode_proposal(*proposal, token);
  // A version that loads on demand gets no trial if it is the first, or if its lost files have been
  // restored. Only this request then checks its weights.
  if (proposal && proposal->kind == ProposalKind::kFiles &&
      (!model.status.accepted || kinds::is_outage(kinds::assess(model).reason)))
    annotations[kinds::kRetryAnnotation] = token;
  if (kinds::is_parked(model.metadata)) {
    annotations[kinds::kParkedAnnotation] = nullptr;
    // The generation stays the same, so only the answer to a request shows a current status.
    if (!proposal) annotations[kinds::kRetryAnnotation] = token;
  }
  return annotations;
}

bool displaces_proposal(const kinds::DynamoModel& model, const kinds::Proposal& proposal) {
  return kinds::has_pending_proposal(model) &&
         (kinds::proposal_of(model).kind == ProposalKind::kCanaryFiles) !=
             (proposal.kind == ProposalKind::kCanaryFiles);
}

}  // namespace dynamod::rollout
