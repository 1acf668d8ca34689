// How far a model's update or canary has come, by its status. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "kinds/model/dynamo_model.h"

namespace dynamod::rollout {

// kFailed: waiting is unlikely to help, although the operator keeps trying.
enum class Stage : std::uint8_t { kWaiting, kDone, kFailed };

struct Progress {
  Stage stage = Stage::kWaiting;
  std::string text = {};  // one line, without the model's name

  friend bool operator==(const Progress&, const Progress&) = default;
};

// Done when the status describes the current spec.
[[nodiscard]] Progress observed_progress(const kinds::DynamoModel& model);
// Done when the operator has also handled the last proposal and retry, or has a reason not to.
[[nodiscard]] Progress request_progress(const kinds::DynamoModel& model);
// Done when spec.source, or the proposed content, is ready on all its workers and is what gateways
// serve.
[[nodiscard]] Progress source_progress(const kinds::DynamoModel& model);
// The same for a proposal of the source's present files, which fails if they cannot be read.
[[nodiscard]] Progress reread_progress(const kinds::DynamoModel& model);
// Done when gateways are told to do what spec.canary says, also if that is absent.
[[nodiscard]] Progress canary_progress(const kinds::DynamoModel& model);
// The same, but it fails if the canary serves only because its new files were refused.
[[nodiscard]] Progress canary_reread_progress(const kinds::DynamoModel& model);
// The source, and then the canary if there is one.
[[nodiscard]] Progress rollout_progress(const kinds::DynamoModel& model);

// Whether the last proposal was of the stable source's present files, and they were refused. For a
// model with an interval, the status does not tell that from a later failure of its source.
[[nodiscard]] bool has_refused_files(const kinds::DynamoModel& model);

// The content that gateways serve as the stable version, and as spec.canary. It is "" until an
// agent has read it.
[[nodiscard]] std::string accepted_digest(const kinds::DynamoModel& model);
[[nodiscard]] std::string canary_digest(const kinds::DynamoModel& model);

enum class WayBack : std::uint8_t { kNone, kAbort, kUndo };

// The command that would reverse what has failed, if there is one.
[[nodiscard]] WayBack way_back(const kinds::DynamoModel& model);

// "dynamomodel/NAME"
[[nodiscard]] std::string object_name(const kinds::DynamoModel& model);

}  // namespace dynamod::rollout
