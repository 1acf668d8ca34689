#include "local/serve/remembered_models.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/text/hash.h"
#include "base/text/timestamp.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/following.h"
#include "kinds/model/proposal.h"
#include "kinds/names.h"

namespace dynamod::serve {

namespace {

// Such a model has no version to keep. It was made to report a refusal, or a request makes it
// again.
bool is_placeholder(const kinds::DynamoModel& model) {
  const bool reports_refusal =
      model.spec.suspend && !model.metadata.annotation(kinds::kRefusedCheckpointAnnotation).empty();
  return !model.status.accepted && (reports_refusal || kinds::is_folder_model(model.metadata));
}

bool has_its_folder(const kinds::DynamoModel& model, const RecallFor& start) {
  const kinds::Folder* folder = kinds::find_folder(start.folders, model.spec.model_name);
  return folder != nullptr && model.spec.source &&
         kinds::adapter_uri(*folder, model.spec.model_name) == model.spec.source->uri;
}

// A quiet model costs the start nothing, and its next request has its source read.
void make_quiet(kinds::DynamoModel& model, WallTime now) {
  std::string& used_at = model.metadata.annotations[std::string(kinds::kUsedAtAnnotation)];
  used_at =
      format_time(std::min<WallTime>(parse_time(used_at).value_or(now), now - kinds::kQuietAfter));
}

void fit_to_start(kinds::DynamoModel& model, const RecallFor& start) {
  const bool is_from_folder = kinds::is_folder_model(model.metadata);
  if (!is_from_folder && !is_published(model)) return;
  if (is_from_folder) make_quiet(model, start.now);
  if (is_from_folder ? has_its_folder(model, start) : start.publishes) {
    unpark(model);
  } else {
    park(model, start.now);
  }
}

}  // namespace

Recalled recall(std::vector<RememberedModel> stored, const RecallFor& start) {
  Recalled recalled;
  std::set<std::string> names;
  for (RememberedModel& one : stored) {
    kinds::DynamoModel& model = one.model;
    const bool has_other_base = model.spec.base_model_name != start.base_name ||
                                start.other_base_paths.contains(one.base_path);
    if (model.metadata.deleting() || is_placeholder(model)) {
      recalled.deleted.push_back(model.metadata.uid);
    } else if (start.is_fresh && !has_other_base) {
      recalled.deleted.push_back(model.metadata.uid);
      ++recalled.forgotten;
    } else if (has_other_base || !names.insert(model.metadata.name).second) {
      recalled.of_other_bases.push_back(std::move(one));
    } else {
      fit_to_start(model, start);
      recalled.live.push_back(std::move(one));
    }
  }
  return recalled;
}

void park(kinds::DynamoModel& model, WallTime now) {
  model.metadata.annotations.emplace(kinds::kParkedAnnotation, format_time(now));
}

void unpark(kinds::DynamoModel& model) {
  model.metadata.annotations.erase(std::string(kinds::kParkedAnnotation));
}

bool is_published(const kinds::DynamoModel& model) {
  return !model.metadata.annotation(kinds::kPublisherAnnotation).empty();
}

std::string accepted_digest(const kinds::DynamoModel& model) {
  return model.status.accepted ? model.status.accepted->digest : "";
}

void adopt_first_load(kinds::DynamoModel& model, const adapter::ModelRecord& record) {
  std::optional<kinds::AcceptedVersion>& accepted = model.status.accepted;
  if (!accepted || !accepted->digest.empty() || accepted->revision.empty()) return;
  const auto read = find_read(
      record,
      {.source = accepted->source_hash, .revision = accepted->revision, .had_secret = true});
  if (read) accepted->digest = "sha256:" + read->digest;
}

std::vector<kinds::ModelSource> needed_sources(const kinds::DynamoModel& model,
                                               std::span<const kinds::SourceRevision> history) {
  if (!model.spec.source) return {};
  std::vector<kinds::ModelSource> needed;
  const auto add = [&needed](kinds::ModelSource source, const std::string& digest) {
    if (source.digest.empty()) source.digest = digest;
    const bool is_new = std::ranges::none_of(needed, [&](const kinds::ModelSource& other) {
      return source.digest.empty() ? other.uri == source.uri : other.digest == source.digest;
    });
    if (is_new) needed.push_back(std::move(source));
    return is_new;
  };
  const kinds::ModelSource& source = *model.spec.source;
  const auto& accepted = model.status.accepted;
  const bool is_accepted = accepted && accepted->source_hash == sha256_hex(source.uri);
  add(source, is_accepted ? accepted->digest : "");
  // During an update to another URI, the history has the accepted version too.
  int missing = is_accepted ? 1 : 2;
  for (const kinds::SourceRevision& past : history | std::views::reverse) {
    if (missing > 0 && past.data.served && add(past.data.source, past.data.digest)) --missing;
  }
  if (kinds::has_pending_proposal(model) || kinds::is_update_pending(model))
    add(source, kinds::proposal_of(model).digest);
  if (const auto& canary = model.status.canary; model.spec.canary)
    add(model.spec.canary->source, canary && canary->accepted ? canary->accepted->digest : "");
  return needed;
}

}  // namespace dynamod::serve
