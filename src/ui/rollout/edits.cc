// Each function checks what the user would regret, and returns the whole new spec.
#include "ui/rollout/edits.h"

#include <algorithm>

#include <fmt/format.h>

#include "kinds/model/assessment.h"
#include "kinds/model/reasons.h"
#include "protocol/lora/source_prefix.h"
#include "protocol/lora/source_uri.h"
#include "ui/rollout/history.h"
#include "ui/rollout/progress.h"

namespace dynamod::rollout {

namespace {

std::unexpected<Error> refuse(const kinds::DynamoModel& model, std::string_view text) {
  return fail(Error::Kind::kInvalid, fmt::format("{} {}", object_name(model), text));
}

Result<> check_is_lora(const kinds::DynamoModel& model) {
  if (model.metadata.deleting()) return refuse(model, "is being deleted");
  if (model.spec.model_type == kinds::ModelType::kLora && model.spec.source) return {};
  return refuse(model, "is not a lora with a source, so it has no versions");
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
                                   const kinds::PastSource& current,
                                   std::span<const kinds::SourceRevision> history) {
  kinds::ModelSource source = past.data.source;
  source.interval = current.source.interval;
  // The recorded Secret may have been rotated away. A failed edit may have left the Secret out.
  if (has_same_store(source.uri, current.source.uri) &&
      (current.served || current.source.secret_ref))
    source.secret_ref = current.source.secret_ref;
  const auto has_other_files = [&](const kinds::PastSource& later) {
    const std::string& digest = later.digest.empty() ? later.source.digest : later.digest;
    return later.source.uri == source.uri && !digest.empty() && digest != past.data.digest;
  };
  const bool has_moved_on =
      has_other_files(current) || std::ranges::any_of(history, [&](const auto& other) {
        return other.revision > past.revision && has_other_files(other.data);
      });
  if (has_moved_on && source.digest.empty()) source.digest = past.data.digest;
  return source;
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
  CHECK_OK(check_is_lora(model));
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
  canary.weight = change.weight.value_or(canary.weight);
  canary.source.digest = change.digest.value_or(canary.source.digest);
  set_secret(canary.source, change.secret);
  return spec;
}

Result<kinds::DynamoModelSpec> promote_canary(const kinds::DynamoModel& model, Unready unready,
                                              const ui::ShellCommands& commands) {
  CHECK_OK(check_is_lora(model));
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

Result<Undo> plan_undo(const kinds::DynamoModel& model,
                       std::span<const kinds::SourceRevision> history, std::int64_t number,
                       const ui::ShellCommands& commands) {
  CHECK_OK(check_is_lora(model));
  const std::string& name = model.metadata.name;
  if (model.spec.canary && number == 0) {
    return refuse(model,
                  "has a canary. --to-revision rolls back the stable version beside it. To remove "
                  "the canary:\n  " +
                      commands.plugin({"canary", "abort", name}));
  }
  const kinds::PastSource current = current_source(model);
  const kinds::SourceRevision* found = nullptr;
  for (const kinds::SourceRevision& past : history) {
    const bool is_current = is_same_version(past.data, current) ||
                            (!current.digest.empty() && past.data.digest == current.digest);
    const bool matches = number != 0 ? past.revision == number : past.data.served && !is_current;
    if (matches && (found == nullptr || past.revision > found->revision)) found = &past;
  }
  if (found != nullptr) {
    Undo undo{*found, restored_source(*found, current, history)};
    if (undo.source.digest.empty() && !found->data.digest.empty() && undo.source != current.source)
      undo.expectation = fmt::format("{} {}", model.metadata.generation + 1, found->data.digest);
    return undo;
  }
  if (history.empty())
    return refuse(model, "has no earlier source: one is recorded when spec.source changes");
  const std::string cause = number != 0 ? fmt::format("has no revision {}", number)
                                        : "has no other content that has served";
  return refuse(model, fmt::format("{}. Choose one for --to-revision from:\n  {}", cause,
                                   commands.plugin({"rollout", "history", name})));
}

bool needs_pin(const kinds::DynamoModel& model, const kinds::PastSource& past) {
  const kinds::PastSource current = current_source(model);
  if (past.digest.empty() || !current.source.digest.empty()) return false;
  if (current.served) return !current.digest.empty() && current.digest != past.digest;
  const kinds::Assessment found = kinds::assess(model);
  const kinds::ReasonTraits& cause = kinds::find_reason(found.reason);
  // No cache serves a model whose credentials are refused.
  return cause.is_failure() && cause.link >= kinds::Link::kSource &&
         cause.word != kinds::Reason::kSourceDenied &&
         !found.message.starts_with(word_of(kinds::Reason::kSourceDenied));
}

}  // namespace dynamod::rollout
