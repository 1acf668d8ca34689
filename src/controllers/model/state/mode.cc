#include "controllers/model/state/mode.h"

namespace dynamod::controllers::model {

Mode mode_of(const ModelWorld& world) {
  if (world.model->metadata.deleting()) return Mode::kDeleting;
  if (world.discovery_failure || !world.problems.empty()) return Mode::kIdle;
  if (!world.is_lora()) return Mode::kTracked;
  if (world.conflict_owner) return Mode::kConflict;
  const auto& accepted = world.status().accepted;
  // After a restart, the stored mark holds until the source has been listed.
  const SourceState state = world.source.look.state;
  const bool is_gone =
      world.source.interval && accepted && accepted->source_hash == world.source.version.source &&
      (state == SourceState::kGone || (state == SourceState::kUnknown && world.status().gone));
  if (is_gone || kinds::is_parked(world.model->metadata)) return Mode::kParked;
  return is_halted(world) ? Mode::kHalted : Mode::kActive;
}

bool is_halted(const ModelWorld& world) {
  const kinds::DynamoModel& model = *world.model;
  return !model.metadata.deleting() &&
         (model.spec.suspend || world.source.denial || kinds::is_parked(model.metadata));
}

}  // namespace dynamod::controllers::model
