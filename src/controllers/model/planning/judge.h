// Judging one endpoint: is the wanted adapter served there, from the wanted source, and what would
// mend it. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

// What is wanted on every endpoint of a model.
struct Wanted {
  std::string name;
  ModelVersion version;
  Applied applied;  // as it is, or will be written before any call: source is that of `version`
  std::size_t update = 0;    // see update_id()
};

enum class Loaded : std::uint8_t {
  kNo,      // the worker does not list the name
  kWanted,  // listed, and of the wanted source, revision and integrity
  kOther,   // listed, of another source or of one that nobody knows
};

struct Verdict {
  bool ready = false;
  bool covered = false;  // CoveredByPeer
  lora::EndpointReason reason = lora::EndpointReason::kLoading;
  std::string message;
  Loaded loaded = Loaded::kNo;
  std::optional<Operation::Kind> step;  // what to do at `not_before`
  std::optional<SteadyTime> not_before;
  // How the last task for the wanted source failed here, by the worker's own word. It stays while
  // the next try runs, of which `reason` tells.
  std::optional<Failure> failure;
};

// `model` gives the endpoints of the last status: with `from` in the annotation they alone say what
// a listed adapter is.
[[nodiscard]] Verdict judge_endpoint(const Wanted& wanted, const EndpointView& endpoint,
                                     const kinds::DynamoModel& model);

// "true" on a model: an adapter that changes no answer of the engine is refused (NoEffect), where
// the worker has our agent.
inline constexpr std::string_view kProbeAnnotation = "dynamod.dev/probe";
[[nodiscard]] bool wants_proof(const kinds::DynamoModel& model);

// For models that load nothing: ready when the pod is.
[[nodiscard]] Verdict judge_tracked(const EndpointView& endpoint);

}  // namespace dynamod::controllers::model
