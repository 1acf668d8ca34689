// The table and the document are made from the same entries.
#include "ui/rollout/history.h"

#include <algorithm>
#include <ranges>

#include "base/text/timestamp.h"
#include "kinds/model/proposal.h"
#include "protocol/lora/source_uri.h"
#include "ui/rollout/progress.h"

namespace dynamod::rollout {

namespace {

struct Entry {
  std::int64_t revision = 0;  // 0 for the current source and the canary
  std::string state = {};
  std::string source = {};
  std::string digest = {};
  std::string replaced = {};
};

std::vector<Entry> entries_of(const kinds::DynamoModel& model,
                              std::span<const kinds::SourceRevision> history) {
  std::vector<Entry> entries;
  for (const kinds::SourceRevision& past : distinct_revisions(model, history)) {
    const auto& replaced = past.metadata.creation_timestamp;
    entries.push_back({.revision = past.revision,
                       .state = past.data.served ? "Served" : "Incomplete",
                       .source = lora::source_text(past.data.source.uri),
                       .digest = past.data.digest,
                       .replaced = replaced ? format_time(*replaced) : ""});
  }
  if (model.spec.source) {
    const kinds::PastSource current = current_source(model);
    const char* unserved = kinds::is_parked(model.metadata) ? "Kept" : "Pending";
    entries.push_back({.state = current.served ? "Current" : unserved,
                       .source = lora::source_text(model.spec.source->uri),
                       .digest = current.digest});
  }
  if (model.spec.canary) {
    entries.push_back({.state = "Canary",
                       .source = lora::source_text(model.spec.canary->source.uri),
                       .digest = canary_digest(model)});
  }
  return entries;
}

}  // namespace

std::vector<kinds::SourceRevision> distinct_revisions(
    const kinds::DynamoModel& model, std::span<const kinds::SourceRevision> history) {
  std::vector<kinds::SourceRevision> kept;
  const kinds::PastSource current = current_source(model);
  for (const kinds::SourceRevision& past : history | std::views::reverse) {
    const kinds::PastSource& next = kept.empty() ? current : kept.back().data;
    const bool adds_served = !kept.empty() && past.data.served && !next.served;
    if (adds_served || !is_same_version(past.data, next)) kept.push_back(past);
  }
  std::ranges::reverse(kept);
  return kept;
}

kinds::PastSource current_source(const kinds::DynamoModel& model) {
  return {.source = model.spec.source.value_or(kinds::ModelSource()),
          .digest = kinds::is_update_pending(model) ? "" : accepted_digest(model),
          .served = source_progress(model).stage == Stage::kDone};
}

bool is_same_version(const kinds::PastSource& earlier, const kinds::PastSource& later) {
  return earlier.source.has_content_of(later.source) &&
         (earlier.digest.empty() || earlier.digest == later.digest ||
          (later.digest.empty() && later.served));
}

std::string history_table(const kinds::DynamoModel& model,
                          std::span<const kinds::SourceRevision> history, ui::OutputFormat format) {
  const bool is_wide = format == ui::OutputFormat::kWide;
  std::vector<ui::TableRow> rows = {{"REVISION", "STATE", "REPLACED", "DIGEST", "SOURCE"}};
  for (const Entry& entry : entries_of(model, history)) {
    rows.push_back({entry.revision == 0 ? "-" : std::to_string(entry.revision), entry.state,
                    ui::or_dash(entry.replaced),
                    ui::or_dash(is_wide ? entry.digest : ui::short_digest(entry.digest)),
                    entry.source});
  }
  return ui::aligned_table(std::move(rows));
}

json::value history_document(const kinds::DynamoModel& model,
                             std::span<const kinds::SourceRevision> history) {
  json::array items;
  for (const Entry& entry : entries_of(model, history)) {
    json::object item = {{"state", entry.state}, {"source", entry.source}};
    if (entry.revision != 0) item["revision"] = entry.revision;
    if (!entry.digest.empty()) item["digest"] = entry.digest;
    if (!entry.replaced.empty()) item["replaced"] = entry.replaced;
    items.push_back(std::move(item));
  }
  return {{"namespace", model.metadata.ns},
          {"name", model.metadata.name},
          {"sources", std::move(items)}};
}

}  // namespace dynamod::rollout
