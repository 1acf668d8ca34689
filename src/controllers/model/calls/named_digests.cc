#include "controllers/model/calls/named_digests.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "base/text/hash.h"
#include "controllers/model/state/applied.h"
#include "controllers/model/state/placement_view.h"
#include "controllers/model/state/record.h"
#include "kinds/model/local_source.h"
#include "kinds/model/proposal.h"
#include "kinds/model/source_history.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::controllers::model {

namespace {

bool has_lost_source(const kinds::DynamoModel& model) {
  return model.status.gone || kinds::gone_checkpoint_since(model.metadata);
}

placement::SourceProbe probe_of(const kinds::DynamoModel& model, const std::string& uri) {
  const kinds::AcceptedVersion& accepted = *model.status.accepted;
  if (accepted.loads_denied || accepted.source_hash != source_hash(uri)) return {};
  placement::SourceProbe probe{.uri = uri, .terms = accepted.terms()};
  if (const kinds::SeenFiles seen = kinds::last_seen(model); seen.digest == accepted.digest)
    probe.revision = seen.revision;
  probe.terms.digest.clear();
  return probe;
}

// A trainer deletes what it has published. A source that cannot be read may have been overwritten.
bool source_may_lack_accepted(const kinds::DynamoModel& model) {
  const kinds::DynamoModelStatus& status = model.status;
  const std::string seen = kinds::last_seen(model).digest;
  return is_published(model) || has_lost_source(model) || !status.source_cause.empty() ||
         kube::is_condition_true(status.conditions, kinds::kFetchFailedCondition) ||
         (!seen.empty() && seen != status.accepted->digest);
}

}  // namespace

std::optional<placement::NamedDigests> named_digests(const kinds::DynamoModel& model) {
  const kinds::DynamoModelStatus& status = model.status;
  if (!status.accepted || status.accepted->digest.empty()) return std::nullopt;
  const std::optional<HistoryRecord> record = history_of(model);
  if (!record || !record->digests) return std::nullopt;

  placement::NamedDigests named{.uid = model.metadata.uid,
                                .is_only_copy = source_may_lack_accepted(model)};
  // Each digest enters only the first list for which it qualifies.
  const auto add = [&named](std::vector<std::string>& list, const std::string& digest) {
    if (lora::is_content_digest(digest) && std::ranges::count(named.all(), digest) == 0)
      list.push_back(digest);
  };
  std::vector<std::string>& serving = has_lost_source(model) ? named.previous : named.serving;
  add(serving, status.accepted->digest);
  if (status.canary && status.canary->accepted) add(serving, status.canary->accepted->digest);

  const std::size_t serving_in_previous = named.previous.size();
  for (const std::string& digest :
       *record->digests | std::views::take(kinds::kSourceRevisionsMax)) {
    if (named.previous.size() == serving_in_previous) add(named.previous, digest);
    // Its steps come every few seconds, often on the disk that the trainer needs.
    if (!is_published(model)) add(named.history, digest);
  }
  named.is_evicted_last = !is_on_demand(model) || !named.previous.empty();

  // An update under way must not displace the way back, because it may stay refused for days.
  if (kinds::has_pending_proposal(model)) add(named.previous, kinds::proposal_of(model).digest);
  if (const auto applied = applied_of(model)) add(named.history, applied->digest);
  if (model.spec.canary) add(named.history, model.spec.canary->source.digest);
  if (model.spec.source) {
    add(named.history, model.spec.source->digest);
    named.source = sha256_hex(model.spec.source->uri);
    named.probe = probe_of(model, model.spec.source->uri);
  }
  return named;
}

}  // namespace dynamod::controllers::model
