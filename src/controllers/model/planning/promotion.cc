// Compares the stored canary with a source.
#include "controllers/model/planning/promotion.h"

namespace dynamod::controllers::model {

bool has_accepted_canary_of(const kinds::DynamoModel& model, std::string_view uri,
                            const lora::SourceTerms& terms) {
  if (!model.status.canary || !model.status.canary->accepted) return false;
  const kinds::AcceptedVersion& accepted = *model.status.canary->accepted;
  return !accepted.revision.empty() && accepted.source_hash == source_hash(uri) &&
         accepted.integrity == lora::integrity_hash(terms) && accepted.secret_name == terms.secret;
}

const kinds::AcceptedVersion* promoted_version(const ModelWorld& world) {
  const kinds::DynamoModel& model = *world.model;
  if (!model.status.canary || !model.spec.source || world.source.denial) return nullptr;
  const lora::SourceTerms terms = world.source.terms ? *world.source.terms : lora::SourceTerms();
  if (!has_accepted_canary_of(model, model.spec.source->uri, terms)) return nullptr;
  return &*model.status.canary->accepted;
}

}  // namespace dynamod::controllers::model
