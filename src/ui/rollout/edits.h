// The specs and proposals that `set`, `canary` and `rollout undo` write. Pure. Errors are kInvalid
// and name the next step. A proposal (kinds/model/proposal.h) tells the operator which content is
// meant where the spec does not, as when a directory is reused for the next version.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "base/document/json.h"
#include "base/result.h"
#include "base/system/clock.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/proposal.h"
#include "kinds/model/source_history.h"
#include "ui/shell_command.h"

namespace dynamod::rollout {

// Absent values stay as they are.
struct CanaryChange {
  std::optional<std::string> uri = {};
  std::optional<std::int32_t> weight = {};
  std::optional<std::string> digest = {};
  std::optional<std::string> secret = {};  // "" for the workers' own credentials
};

// A new URI starts with weight 0 and with the stable source's Secret and signers, so that a
// promotion never drops a signature check. It must be pinned if the stable source is. The same URI
// without a pin starts with weight 0 too, because its files may be new.
[[nodiscard]] Result<kinds::DynamoModelSpec> set_canary(const kinds::DynamoModel& model,
                                                        const CanaryChange& change,
                                                        const ui::ShellCommands& commands);

// Returns the proposal for `spec`, which set_canary() has returned. It is needed for a URI that the
// model already has.
[[nodiscard]] std::optional<kinds::Proposal> canary_proposal(const kinds::DynamoModel& model,
                                                             const CanaryChange& change,
                                                             const kinds::DynamoModelSpec& spec);

// Absent values stay as they are.
struct ModelChange {
  std::optional<std::string> uri = {};
  std::optional<std::string> digest = {};
  std::optional<std::string> secret = {};  // "" for the workers' own credentials
  std::optional<std::string> policy = {};  // "All", "Replicas" or "OnDemand"
  std::optional<std::int32_t> replicas = {};
  std::optional<std::int32_t> max_replicas = {};

  friend bool operator==(const ModelChange&, const ModelChange&) = default;
};

// Stored counts that the new policy does not have are dropped. A new URI of a pinned model needs a
// digest.
[[nodiscard]] Result<kinds::DynamoModelSpec> set_model(const kinds::DynamoModel& model,
                                                       const ModelChange& change);

enum class Unready : std::uint8_t { kRefuse, kPromote };

[[nodiscard]] Result<kinds::DynamoModelSpec> promote_canary(const kinds::DynamoModel& model,
                                                            Unready unready,
                                                            const ui::ShellCommands& commands);

// Returns the proposal that makes the promotion of the model's canary one of the tested content.
[[nodiscard]] std::optional<kinds::Proposal> promotion_proposal(const kinds::DynamoModel& model);

struct Undo {
  kinds::SourceRevision past = {};  // Its number is 0 if only a proposal is withdrawn.
  kinds::ModelSource source = {};   // the new spec.source
  // It is absent if the user has pinned the content, or no agent has read it.
  std::optional<kinds::Proposal> proposal = {};
};

// Goes to the revision with this number; for 0, to the latest one that served other content than
// the spec. After a proposal that was refused or is not handled yet, 0 keeps the version that
// serves, so that `set || rollout undo` never goes back too far. The interval stays, and so does
// the Secret if it is for the same host or bucket.
[[nodiscard]] Result<Undo> plan_undo(const kinds::DynamoModel& model,
                                     std::span<const kinds::SourceRevision> history,
                                     std::int64_t number, const ui::ShellCommands& commands);

// Returns the annotations for the merge patch of an edit: the proposal, and the end of parking.
[[nodiscard]] json::object edit_annotations(const kinds::DynamoModel& model,
                                            const std::optional<kinds::Proposal>& proposal,
                                            WallTime now);

// Whether `proposal` would replace one for the other of stable version and canary, which the
// operator has yet to handle.
[[nodiscard]] bool displaces_proposal(const kinds::DynamoModel& model,
                                      const kinds::Proposal& proposal);

}  // namespace dynamod::rollout
