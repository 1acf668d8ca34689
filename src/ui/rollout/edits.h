// The specs that `set`, `canary` and `rollout undo` write. Pure. Errors are kInvalid and name the
// next step.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "kinds/model/dynamo_model.h"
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
// promotion never drops a signature check. It must be pinned if the stable source is.
[[nodiscard]] Result<kinds::DynamoModelSpec> set_canary(const kinds::DynamoModel& model,
                                                        const CanaryChange& change,
                                                        const ui::ShellCommands& commands);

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

struct Undo {
  kinds::SourceRevision past = {};
  kinds::ModelSource source = {};  // the new spec.source
  // The same patch sets kinds::kExpectedDigestAnnotation to this. It is "" if the content is pinned
  // or unknown.
  std::string expectation = {};
};

// Goes to the revision with this number; for 0, to the latest one that served other content than
// the spec. The interval stays, and so does the Secret if it is for the same host or bucket. The
// digest is pinned if the history shows that the URI has had other files since.
[[nodiscard]] Result<Undo> plan_undo(const kinds::DynamoModel& model,
                                     std::span<const kinds::SourceRevision> history,
                                     std::int64_t number, const ui::ShellCommands& commands);

// Whether `model`, after an undo to `past`, shows that the URI does not give the recorded content,
// which a pin lets workers load from their caches.
[[nodiscard]] bool needs_pin(const kinds::DynamoModel& model, const kinds::PastSource& past);

}  // namespace dynamod::rollout
