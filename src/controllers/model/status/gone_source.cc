#include "controllers/model/status/gone_source.h"

#include "kinds/model/folder_model.h"
#include "kinds/model/proposal.h"

namespace dynamod::controllers::model {

std::optional<kinds::GoneSource> gone_source(const ModelWorld& world,
                                             const std::optional<kinds::AcceptedVersion>& accepted,
                                             WallTime now) {
  const std::optional<kinds::GoneSource>& stored = world.status().gone;
  const SourceLook& look = world.source.look;
  if (!accepted || !world.source.interval) return std::nullopt;
  if (!stored && look.state != SourceState::kGone) return std::nullopt;
  const auto seen = kinds::last_seen(*world.model);
  if (!stored) return kinds::GoneSource{.since = now, .revision = seen.revision};
  if (look.state == SourceState::kGone) return stored;
  const kinds::AcceptedVersion before = world.status().accepted.value_or(*accepted);
  const bool is_replaced = before.source_hash != accepted->source_hash ||
                           before.revision != accepted->revision ||
                           (!before.digest.empty() && before.digest != accepted->digest);
  const bool has_files = !look.failure && !look.revision.empty();
  // A read counts at once, because the status that answers a proposal precedes its record in
  // `seen`.
  const auto has_accepted_content = [&](const auto& files) {
    return files.revision == look.revision && !files.digest.empty() &&
           files.digest == accepted->digest;
  };
  const bool is_uploaded_again =
      has_accepted_content(seen) || has_accepted_content(world.source.read);
  const bool is_back = has_files && (look.revision == stored->revision ||
                                     look.revision == accepted->revision || is_uploaded_again);
  return is_replaced || is_back ? std::nullopt : stored;
}

std::string gone_message(const ModelWorld& world) {
  return std::string("Its source is gone, so it is not served until files are there again. ") +
         (kinds::is_folder_model(world.model->metadata)
              ? "The workers keep its copies for a day"
              : "To serve the last version without its source, remove spec.source.interval");
}

}  // namespace dynamod::controllers::model
